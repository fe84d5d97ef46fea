"""Writes the rows of an import to the SSO database, and finds existing rows with the same names. Values go in and out
encrypted.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Connection, select

from ssod.access.repository import read_role_members, write_role_members
from ssod.applications.config_repository import WriteOptions, write_config
from ssod.applications.plan import describe_data_losses
from ssod.applications.repository import (
    changed_properties,
    count_application_data,
    insert_application,
    lock_and_require_current_key,
    removed_fields,
    replace_definition,
)
from ssod.core.crypto.envelope import ENVELOPE_HEADER_BYTES, read_envelope_key_id
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.mappings import requires_unique_external_ids
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.applications import read_applications
from ssod.db.bulk import insert_rows
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.history import EntryChange, HistoryWriter
from ssod.db.pagination import Key, index_scan_transaction, read_rows_by_keys
from ssod.db.records import Application, ConfigRecord, EncryptedMapping, MappingChange, UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import read_row_with_values
from ssod.db.signing.tables import CONFIGS, MAPPINGS, ROLE_MEMBERS, UNIT_GRANTS, Columns, SignedTable
from ssod.errors import VersionConflict
from ssod.mappings.repository import mapping_from_row, mapping_to_row, write_mappings
from ssod.unit_credentials.repository import grant_from_row, lock_grant_row, write_grant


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

    def names_with_data(self) -> set[str]:
        """The names of the applications that have a configuration or a mapping in these rows."""
        return {config.application for config in self.configs} | {mapping.application for mapping in self.mappings}


class ReplacedRows(NamedTuple):
    """`rows` replace stored ones. Each configuration and mapping has the version that it replaces. `before` is the result of
    `find_existing`. `changed_mapping_fields` says what changes in each mapping, by application and principal.
    """

    rows: StoreRows
    before: StoreRows
    changed_mapping_fields: dict[tuple[str, str], tuple[str, ...]]


class NewVersion(NamedTuple):
    subject: str
    number: int
    fields: Sequence[str]


def _read_with_values(
    connection: SigningConnection, table: SignedTable, keys: Sequence[Key]
) -> Iterator[tuple[Columns, dict[str, bytes]]]:
    """Raises the errors of `RowSigner.require`, because an import must not call a rejected row unchanged."""
    assert table.values is not None  # noqa: S101  for the type checker
    signer = connection.signer
    values: defaultdict[RowId, dict[str, bytes]] = defaultdict(dict)
    for value in read_rows_by_keys(connection, table.values.table, keys):
        values[table.row_id(value._mapping)][value.field] = value.envelope
    for row in read_rows_by_keys(connection, table.table, keys):
        row_id = table.row_id(row._mapping)
        is_doubtful = signer.is_checked and signer.inspect(table, row._mapping, values[row_id]).cause is not None
        # A server may have written the row between the two statements.
        if is_doubtful and (again := read_row_with_values(connection, table, row_id.key)):
            signer.require(table, *again)
        yield row._mapping, values[row_id]


def config_from_row(row: Columns, envelopes: dict[str, bytes]) -> ConfigRecord:
    return ConfigRecord(row["application"], row["name"], row["version"], as_utc(row["updated_at"]), envelopes)


def application_mapping_from_row(row: Columns, envelopes: dict[str, bytes]) -> MappingWithApplication:
    mapping = mapping_from_row(row, {field: each[1:ENVELOPE_HEADER_BYTES] for field, each in envelopes.items()})
    return MappingWithApplication(row["application"], EncryptedMapping(mapping, envelopes))


class ImportRepository(Repository):
    def find_existing(self, imported: StoreRows) -> StoreRows:
        """The existing rows that have the same names as those in `imported`, and their applications."""
        configs = [(config.application, config.name) for config in imported.configs]
        mappings = [(mapping.application, mapping.sealed.mapping.principal) for mapping in imported.mappings]
        units = [(unit.unit, unit.credential) for unit in imported.unit_credentials]
        with index_scan_transaction(self._database) as connection:
            grants = list(read_rows_by_keys(connection, t.unit_credential, units))
            for row in grants:
                connection.signer.require(UNIT_GRANTS, row._mapping)
            return StoreRows(
                read_applications(connection, imported.application_names()),
                read_role_members(connection),
                [config_from_row(*each) for each in _read_with_values(connection, CONFIGS, configs)],
                [application_mapping_from_row(*each) for each in _read_with_values(connection, MAPPINGS, mappings)],
                list(map(grant_from_row, grants)),
            )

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
        replaced = replaced or ReplacedRows(StoreRows.empty(), StoreRows.empty(), {})
        with self._database.transaction() as connection:
            connection.signer.require_keyring()
            connection.signer.skip_unseen()
            lock_and_require_current_key(connection, key_id)
            applications: dict[str, Application] = {}
            for part in (rows, replaced.rows):
                found = read_applications(connection, part.application_names())
                _require_applications_unchanged(part, found, checked_applications)
                applications |= {each.name: each for each in found}
            if _find_data_losses(connection, replaced):
                raise _changed_meanwhile("the data of an application")
            versions = []
            for each in replaced.rows.applications:
                before, applications[each.name] = applications[each.name], replace_definition(connection, each, author)
                versions.append(NewVersion(each.name, applications[each.name].version, changed_properties(before, each)))
            applications |= {each.name: insert_application(connection, each, author) for each in rows.applications}
            members = [{"role": role, "principal": each} for role, names in rows.roles.items() for each in sorted(names)]
            _insert_signed(connection, ROLE_MEMBERS, members)
            for name in sorted(rows.names_with_data() | replaced.rows.names_with_data()):
                history = HistoryWriter(connection, applications[name], author)
                # Replace first, because a new mapping may take the account that a replaced one gives up.
                versions += _replace_data(history, replaced, key_id, now)
                _insert_configs(history, [each for each in rows.configs if each.application == name], key_id, now)
                _insert_mappings(history, [each.sealed for each in rows.mappings if each.application == name], key_id, now)
            _insert_signed(connection, UNIT_GRANTS, [unit._asdict() for unit in rows.unit_credentials])
            _replace_roles_and_grants(connection, replaced)
            announce_changes(connection, *_import_change_events(rows))
            return versions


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


def _replace_data(history: HistoryWriter, replaced: ReplacedRows, key_id: bytes | None, now: datetime) -> list[NewVersion]:
    """Replace the configurations and mappings of one application."""
    name, versions = history.application.name, []
    for config in replaced.rows.configs:
        if config.application == name:
            written = write_config(history, config._replace(updated_at=now), key_id, WriteOptions(if_version=config.version))
            versions.append(NewVersion(f"{name}/{config.name}", written.version, written.changes.names))
    changes = [
        MappingChange(
            mapping._replace(key_ids={field: read_envelope_key_id(each) for field, each in envelopes.items()}),
            envelopes,
            fields=replaced.changed_mapping_fields[name, mapping.principal],
        )
        for application, (mapping, envelopes) in replaced.rows.mappings
        if application == name
    ]
    if changes:
        numbers = write_mappings(history, changes, now)
        versions += [NewVersion(f"{name}/{c.mapping.principal}", n, c.fields) for c, n in zip(changes, numbers, strict=True)]
    return versions


def _replace_roles_and_grants(connection: SigningConnection, replaced: ReplacedRows) -> None:
    for role, members in replaced.rows.roles.items():
        if write_role_members(connection, role, members) != replaced.before.roles[role]:
            raise _changed_meanwhile(f"role {role}")
    for grant in replaced.rows.unit_credentials:
        row = lock_grant_row(connection, grant)
        if row is None or grant_from_row(row) not in replaced.before.unit_credentials:
            raise _changed_meanwhile(f"credential {grant.credential} of unit {grant.unit}")
        write_grant(connection, grant, row)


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


def _insert_signed(connection: SigningConnection, table: SignedTable, rows: list[dict[str, Any]]) -> None:
    insert_rows(connection, table.table, [connection.signer.sign(table, row) for row in rows])


def _insert_configs(history: HistoryWriter, configs: Sequence[ConfigRecord], key_id: bytes | None, now: datetime) -> None:
    connection, sign = history.connection, history.connection.signer.sign
    versions = history.record("config", [EntryChange(c.name, "create", fields=sorted(c.envelopes)) for c in configs])
    rows = [
        sign(CONFIGS, {"application": c.application, "name": c.name, "version": version, "updated_at": now}, None, c.envelopes)
        for c, version in zip(configs, versions, strict=True)
    ]
    values = [
        {"application": c.application, "name": c.name, "field": field, "key_id": key_id, "envelope": envelope}
        for c in configs
        for field, envelope in c.envelopes.items()
    ]
    insert_rows(connection, t.config, rows)
    insert_rows(connection, t.config_value, values)


def _insert_mappings(history: HistoryWriter, mappings: Sequence[EncryptedMapping], key_id: bytes | None, now: datetime) -> None:
    connection, sign, application = history.connection, history.connection.signer.sign, history.application.name
    exclusive = requires_unique_external_ids(history.application.type)
    versions = history.record("mapping", [EntryChange(m.mapping.principal, "create", fields=sorted(m.envelopes)) for m in mappings])
    rows = [
        sign(MAPPINGS, mapping_to_row(application, sealed.mapping, version, now, exclusive=exclusive), values=sealed.envelopes)
        for sealed, version in zip(mappings, versions, strict=True)
    ]
    values = [
        {"application": application, "principal": sealed.mapping.principal, "field": field, "key_id": key_id, "envelope": envelope}
        for sealed in mappings
        for field, envelope in sealed.envelopes.items()
    ]
    insert_rows(connection, t.mapping, rows)
    insert_rows(connection, t.mapping_value, values)


def _import_change_events(rows: StoreRows) -> Iterator[Change]:
    yield from (Change("role", name=role) for role in rows.roles)
    yield from (Change("config", config.application, config.name) for config in rows.configs)
    yield from (Change("mapping", owned.application, owned.sealed.mapping.principal) for owned in rows.mappings)
    yield from (Change("unit-credential", unit.application, f"{unit.unit}/{unit.credential}") for unit in rows.unit_credentials)
