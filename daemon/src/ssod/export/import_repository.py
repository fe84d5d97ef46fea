"""Writes the rows of an import to the SSO database, and finds existing rows with the same names. Values go in and out
encrypted.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from datetime import datetime
from functools import partial
from typing import NamedTuple

from sqlalchemy import ColumnElement, Connection, exists, func, or_, select

from ssod.access.repository import read_role_members, write_role_members
from ssod.applications.config_repository import config_from_row
from ssod.applications.definition_writer import changed_properties, find_used_names, insert_applications, replace_definitions
from ssod.applications.plan import describe_data_losses
from ssod.applications.repository import count_application_data, removed_fields
from ssod.core.crypto.envelope import cut_key_id
from ssod.core.history import UNKNOWN_AUTHOR, Author, EntryKind
from ssod.core.pending import PENDING_SUFFIX, TARGET_CHANGE
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_applications
from ssod.db.bulk import is_any_pair, where_any_pair
from ssod.db.changes import Change
from ssod.db.database import Repository
from ssod.db.entries import ENTRY_TABLES, read_entries_by_keys, value_table
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, draft_entries, write_entries
from ssod.db.grant_writer import add_grant, grant_from_row
from ssod.db.history import NEWEST_TIME_SQL, EntryKey, HistoryWriter, split_fields
from ssod.db.pagination import Key, index_scan_read, read_rows_by_keys
from ssod.db.records import Application, ConfigRecord, EncryptedMapping, UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import ROLE_MEMBERS, UNIT_GRANTS, Columns
from ssod.errors import VersionConflict
from ssod.mappings.repository import attributes_of, mapping_from_row, release_accounts

_H = t.history.c
_ENTRY_KINDS: tuple[EntryKind, ...] = ("config", "mapping")


class MappingWithApplication(NamedTuple):
    application: str
    sealed: EncryptedMapping


class StoreRows(NamedTuple):
    """The rows of an export or import, or a part of them. `roles` has the members of the environment-wide roles, by the name of the
    role.
    """

    applications: list[Application]
    roles: dict[str, frozenset[str]]
    configs: list[ConfigRecord]
    mappings: list[MappingWithApplication]
    unit_credentials: list[UnitCredential]

    @classmethod
    def empty(cls) -> StoreRows:
        return cls([], {}, [], [], [])

    def application_names(self) -> set[str]:
        """The names of all applications in these rows, and of the applications to which other rows belong."""
        names = {each.name for each in self.applications}
        for owned in (self.configs, self.mappings, self.unit_credentials):
            names |= {each.application for each in owned}
        return names

    def mapping_keys(self) -> set[Key]:
        return {(each.application, each.sealed.mapping.principal) for each in self.mappings}

    def names_with_data(self) -> set[str]:
        """The names of the applications that have a configuration or a mapping in these rows."""
        return {config.application for config in self.configs} | {mapping.application for mapping in self.mappings}


class ReplacedRows(NamedTuple):
    """`rows` replace stored ones. Each configuration and mapping has the version that it replaces. `before` is the result of
    `find_existing`.
    """

    rows: StoreRows
    before: StoreRows


class RetiredEntries(NamedTuple):
    """The entries for which a file may have a password that must not come back. A version was destroyed, the password was changed
    in its target or by the mapping's own user, or it was a pending value.
    """

    configs: Collection[Key] = ()
    mappings: Collection[Key] = ()


class NewVersion(NamedTuple):
    subject: str
    number: int
    fields: Sequence[str]


def _read_with_values(
    connection: SigningConnection, kind: EntryKind, keys: Sequence[EntryKey]
) -> Iterator[tuple[Columns, dict[str, bytes]]]:
    """Raises the errors of `RowSigner.require`, because an import must not call a rejected row unchanged."""
    signer, table = connection.signer, ENTRY_TABLES[kind]
    for row, values in read_entries_by_keys(connection, kind, set(keys)).values() if keys else ():
        if signer.inspect(table, row, values).cause is not None:
            signer.require(table, row, values)
        yield row, signer.omit_removed_fields(table, row, values)


def application_mapping_from_row(row: Columns, envelopes: dict[str, bytes]) -> MappingWithApplication:
    mapping = mapping_from_row(row, {field: cut_key_id(each) for field, each in envelopes.items()})
    return MappingWithApplication(row["application"], EncryptedMapping(mapping, envelopes))


class ImportRepository(Repository):
    def find_existing(self, imported: StoreRows) -> StoreRows:
        """The existing rows that have the same names as those in `imported`, and their applications."""
        configs = [(config.application, config.name) for config in imported.configs]
        mappings = [(mapping.application, mapping.sealed.mapping.principal) for mapping in imported.mappings]
        units = [(unit.unit, unit.credential) for unit in imported.unit_credentials]
        with index_scan_read(self._database) as connection:
            grants = list(read_rows_by_keys(connection, t.unit_credential, units))
            for row in grants:
                connection.signer.require(UNIT_GRANTS, row._mapping)
            return StoreRows(
                read_applications(connection, imported.application_names()),
                read_role_members(connection),
                [config_from_row(*each) for each in _read_with_values(connection, "config", configs)],
                [application_mapping_from_row(*each) for each in _read_with_values(connection, "mapping", mappings)],
                [grant_from_row(row._mapping) for row in grants],
            )

    def find_applications(self, names: Collection[str]) -> tuple[list[Application], set[str]]:
        """The stored applications with these names, and the names that only deleted applications had."""
        if not names:
            return [], set()
        with self._database.read_only_connection() as connection:
            stored = read_applications(connection, names)
            return stored, find_used_names(connection, set(names) - {each.name for each in stored})

    def find_deleted_mappings(self, imported: StoreRows, existing: StoreRows) -> set[Key]:
        """The mappings of the import that somebody has deleted."""
        return self._find_in_history("mapping", imported.mapping_keys() - existing.mapping_keys(), _H.action == "delete")

    def find_retired(self, imported: StoreRows, existing: StoreRows) -> RetiredEntries:
        is_destroyed, is_own = _H.action == "destroy", func.lower(_H.caller) == func.lower(_H.name)
        has_ended = (_H.action == "delete") & _H.name.endswith(PENDING_SUFFIX)
        configs: set[Key] = {(each.application, each.name) for each in imported.configs}
        return RetiredEntries(
            self._find_in_history("config", configs, is_destroyed | has_ended | _H.fields.endswith(TARGET_CHANGE)),
            self._find_in_history("mapping", imported.mapping_keys(), is_destroyed)
            | self._find_in_history("mapping", imported.mapping_keys() & existing.mapping_keys(), is_own),
        )

    def _find_in_history(self, kind: EntryKind, keys: set[Key], condition: ColumnElement[bool]) -> set[Key]:
        if not keys:
            return set()
        query = select(_H.application, _H.name).where(_H.kind == kind, condition)
        with index_scan_read(self._database) as connection:
            return set(map(tuple, connection.execute(where_any_pair(connection, query, _H.application, _H.name, keys))))

    def account_owners(self, application: str, external_ids: Sequence[str]) -> dict[str, str]:
        """The principal to which each of these accounts belongs. Use this only if an account may belong to only one principal."""
        with self._database.read_only_connection() as connection:
            return {
                row.exclusive_id: row.principal
                for row in connection.execute(
                    select(t.mapping.c.exclusive_id, t.mapping.c.principal).where(
                        t.mapping.c.application == application, t.mapping.c.exclusive_id.in_(list(external_ids))
                    )
                )
            }

    def find_data_losses(self, replaced: ReplacedRows) -> list[str]:
        """A sentence for each kind of data that the new definitions of applications would destroy."""
        with self._database.read_only_connection() as connection:
            return _find_data_losses(connection, replaced)

    def write_rows(
        self,
        rows: StoreRows,
        key_id: bytes | None,
        now: datetime,
        checked_applications: Sequence[Application],
        author: Author = UNKNOWN_AUTHOR,
        replaced: ReplacedRows | None = None,
    ) -> list[NewVersion]:
        """Add `rows` and store `replaced`: all, or none. Returns the versions that have replaced others. `key_id` is the secret
        that has encrypted all values, or None if there are no values.

        `checked_applications` are the applications as they were when the caller checked the rows. The same transaction checks that
        the secret is the current one (promise 6 in docs/internals/architecture.md). Raises StaleMasterSecret. Raises
        VersionConflict if a new row exists now, or if an application or a row to replace has changed.
        """
        replaced = replaced or ReplacedRows(StoreRows.empty(), StoreRows.empty())
        context = WriteContext(key_id=key_id, author=author, now=now)
        replacements = {kind: _entry_writes(kind, replaced.rows, context, is_new=False) for kind in _ENTRY_KINDS}
        writes = {kind: replacements[kind] + _entry_writes(kind, rows, context, is_new=True) for kind in _ENTRY_KINDS}
        drafts = {kind: draft_entries(self._database, kind, writes[kind], ApplicationCache()) for kind in _ENTRY_KINDS}
        checked_at = self._require_no_values_in_removed_fields(replaced)
        with self._database.write_transaction() as connection:
            connection.signer.require_keyring()
            connection.signer.skip_unseen()
            for part in (rows, replaced.rows):
                _require_applications_unchanged(part, read_applications(connection, part.application_names()), checked_applications)
            if _would_lose_data(connection, replaced, checked_at):
                raise _changed_meanwhile("the data of an application")
            before = {each.name: each for each in replaced.before.applications}
            versions = [
                NewVersion(each.name, each.version, changed_properties(before[each.name], each))
                for each in replace_definitions(connection, replaced.rows.applications, author)
            ]
            insert_applications(connection, rows.applications, author)
            release_accounts(connection, [(each.application, each.sealed.mapping.principal) for each in replaced.rows.mappings])
            for kind in _ENTRY_KINDS:
                written = write_entries(connection, kind, writes[kind], ApplicationCache(), drafts[kind])
                versions += [
                    NewVersion(f"{write.application}/{write.name}", each.version, each.changed_names)
                    for write, each in zip(replacements[kind], written, strict=False)
                ]
            _write_roles_and_grants(connection, rows, replaced, author)
            return versions

    def _require_no_values_in_removed_fields(self, replaced: ReplacedRows) -> int:
        """This reads all values of an application, so it takes no lock. Returns the time of the last change that it has seen."""
        if not (removed := _removed_fields(replaced)):
            return 0
        with self._database.read_only_connection() as connection:
            checked_at: int = connection.exec_driver_sql(NEWEST_TIME_SQL).scalar_one()
            for each in map(value_table, _ENTRY_KINDS):
                if connection.scalar(select(exists().where(is_any_pair(connection, each.c.application, each.c.field, removed)))):
                    raise _changed_meanwhile("the data of an application")
        return checked_at


def _changed_meanwhile(subject: str) -> VersionConflict:
    return VersionConflict(f"{subject} was changed meanwhile", next_step="run it again")


def _find_data_losses(connection: Connection, replaced: ReplacedRows) -> list[str]:
    stored = {each.name: each for each in replaced.before.applications}
    sentences = []
    for desired in replaced.rows.applications:
        before, losses = stored[desired.name], []
        if (removed := removed_fields(before, desired)) or before.type != desired.type:
            losses = describe_data_losses(before, desired, count_application_data(connection, desired.name, removed))
        # Refuse this even if there are no old versions yet, because the import may be about to make some.
        if desired.history.at_least(before.history) != desired.history:
            losses.append("the limits of its history are lowered")
        sentences += [f"replacing application {desired.name} would lose data: {loss}" for loss in losses]
    return sentences


def _removed_fields(replaced: ReplacedRows) -> list[tuple[str, str]]:
    stored = {each.name: each for each in replaced.before.applications}
    return [(each.name, field) for each in replaced.rows.applications for field in removed_fields(stored[each.name], each)]


def _would_lose_data(connection: Connection, replaced: ReplacedRows, checked_at: int) -> bool:
    """Like `_find_data_losses`, but quick. It looks for values of removed fields only among the changes after `checked_at`."""
    stored = {each.name: each for each in replaced.before.applications}
    pairs = [(stored[each.name], each) for each in replaced.rows.applications]
    if any(desired.history.at_least(before.history) != desired.history for before, desired in pairs):
        return True
    retyped = [before.name for before, desired in pairs if before.type != desired.type]
    found = [exists().where(each.c.application.in_(retyped)) for each in (t.config, t.mapping, t.unit_credential) if retyped]
    if removed := _removed_fields(replaced):
        grants, history = t.unit_credential.c, t.history.c
        found.append(exists().where(is_any_pair(connection, grants.application, grants.field, removed)))
        changes = select(history.application, history.fields).where(history.at > checked_at, history.kind.in_(_ENTRY_KINDS))
        if any(
            (application, field) in removed for application, fields in connection.execute(changes) for field in split_fields(fields)
        ):
            return True
    return bool(found and connection.scalar(select(or_(*found))))


def _entry_writes(kind: EntryKind, rows: StoreRows, context: WriteContext, *, is_new: bool) -> list[EntryWrite]:
    def options(version: int) -> WriteOptions:
        return WriteOptions(if_version=0 if is_new else version)

    write = partial(EntryWrite, context=context)
    if kind == "config":
        return [
            write(
                application=each.application,
                name=each.name,
                envelopes=each.envelopes,
                options=options(each.version)._replace(dates=each.notes.dates),
            )
            for each in rows.configs
        ]
    return [
        write(
            application=owner, name=each.principal, envelopes=values, options=options(each.version), attributes=attributes_of(each)
        )
        for owner, (each, values) in rows.mappings
    ]


def _write_roles_and_grants(connection: SigningConnection, new: StoreRows, replaced: ReplacedRows, author: Author) -> None:
    for role, members in replaced.rows.roles.items():
        if write_role_members(connection, role, members) != replaced.before.roles[role]:
            raise _changed_meanwhile(f"role {role}")
    history, grants = HistoryWriter(connection, author), replaced.rows.unit_credentials
    for role, members in new.roles.items():
        for each in sorted(members):
            history.rows.insert(t.role_member, connection.signer.sign(ROLE_MEMBERS, {"role": role, "principal": each}))
        history.rows.announce(Change("role", name=role))
    for grant in new.unit_credentials:
        add_grant(history, grant, None)
    rows = read_rows_by_keys(connection, t.unit_credential, [(each.unit, each.credential) for each in grants])
    stored, expected = {(row.unit, row.credential): row._mapping for row in rows}, set(replaced.before.unit_credentials)
    for grant in grants:
        row = stored.get((grant.unit, grant.credential))
        if row is None or grant_from_row(row) not in expected:
            raise _changed_meanwhile(f"credential {grant.credential} of unit {grant.unit}")
        add_grant(history, grant, row)
    history.rows.send(connection)


def _require_applications_unchanged(
    rows: StoreRows, applications: Sequence[Application], checked_applications: Sequence[Application]
) -> None:
    """Raises VersionConflict if the applications of these rows now differ from `checked_applications`, or if one is being
    deleted.
    """
    owners = rows.application_names()
    if applications != [each for each in checked_applications if each.name in owners]:
        raise _changed_meanwhile("an application")
    with_data = rows.names_with_data()
    deleted = [each.name for each in applications if each.visible_to_callers is None and each.name in with_data]
    if deleted:
        raise VersionConflict(
            f"application {deleted[0]} is being deleted",
            next_step=f"complete that first: `ssoctl application delete {deleted[0]} --with-data`",
        )
