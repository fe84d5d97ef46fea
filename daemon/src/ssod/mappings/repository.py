"""Reads and writes credential mappings in the SSO database. Values go in and out encrypted."""

from collections.abc import Collection, Container, Iterable, Sequence
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, Select, bindparam, delete, select, update

from ssod.applications.repository import lock_and_require_current_key, read_live_application
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.mappings import mapping_problem, requires_unique_external_ids
from ssod.db import schema as t
from ssod.db.bulk import insert_rows, where_any_of
from ssod.db.changes import MAX_ANNOUNCED_CHANGES, Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.entries import StoredEntry, decrypt_entry, read_entries
from ssod.db.environment import lock_environment
from ssod.db.history import EntryChange, HistoryWriter, write_action
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import Application, EncryptedMapping, Mapping, MappingChange
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import MAPPINGS, Columns
from ssod.errors import ExternalIdTaken, InvalidValue, MappingNotFound, VersionConflict

_m, _v = t.mapping.c, t.mapping_value.c
_MAPPING_VALUE_JOIN = (_v.application == _m.application) & (_v.principal == _m.principal)


def mapping_from_row(row: Columns, key_ids: dict[str, bytes]) -> Mapping:
    return Mapping(
        row["principal"],
        row["external_id"],
        row["position"],
        row["disabled_by_user"],
        row["disabled_by_administrator"],
        row["version"],
        as_utc(row["updated_at"]),
        key_ids,
    )


def mapping_to_row(application: str, mapping: Mapping, version: int, now: datetime, *, exclusive: bool) -> dict[str, Any]:
    """The values for the row of a mapping. With `exclusive`, no other principal can have the same account."""
    return {
        "application": application,
        "principal": mapping.principal,
        "external_id": mapping.external_id,
        "exclusive_id": mapping.external_id if exclusive else None,
        "position": mapping.position,
        "disabled_by_user": mapping.disabled_by_user,
        "disabled_by_administrator": mapping.disabled_by_administrator,
        "version": version,
        "updated_at": now,
    }


def _sealed_mappings_from_rows(
    rows: Iterable[Any], application: str, principals: Collection[str]
) -> dict[str, tuple[Columns, EncryptedMapping]]:
    """Convert rows to mappings, by principal, each with its columns. There is one row for each value of a mapping."""
    found: dict[str, tuple[Columns, EncryptedMapping]] = {}
    wanted = set(principals)
    for row in rows:
        # Whoever runs the database can answer with the mapping of somebody else, which has a valid signature.
        if row.application != application or row.principal not in wanted:
            continue
        if row.principal not in found:
            found[row.principal] = row._mapping, EncryptedMapping(mapping_from_row(row._mapping, {}), {})
        if row.field is not None:
            sealed = found[row.principal][1]
            sealed.mapping.key_ids[row.field] = row.key_id
            sealed.envelopes[row.field] = row.envelope
    return found


def _read_for_change(
    connection: SigningConnection, application: str, principals: Collection[str]
) -> dict[str, tuple[Columns, EncryptedMapping]]:
    """A rejected mapping is disabled, and has no account and no credentials. So a change cannot take over what was forged."""
    signer = connection.signer
    if len(principals) > MAX_ANNOUNCED_CHANGES:
        signer.skip_unseen()
    rows = connection.execute(_select_mappings_with_values(connection, application, principals))
    found = _sealed_mappings_from_rows(rows, application, principals)
    for principal, (row, sealed) in found.items():
        if cause := signer.check_to_replace(MAPPINGS, row, sealed.envelopes):
            blank = Mapping(principal, "", 0, False, True, sealed.mapping.version, sealed.mapping.updated_at, {}, cause)
            found[principal] = row, EncryptedMapping(blank, {})
    return found


_MAPPINGS_WITH_VALUES_QUERY = select(t.mapping, _v.field, _v.key_id, _v.envelope).select_from(
    t.mapping.outerjoin(t.mapping_value, _MAPPING_VALUE_JOIN)
)


def _select_mappings_with_values(connection: Connection, application: str, principals: Collection[str]) -> Select[Any]:
    return where_any_of(connection, _MAPPINGS_WITH_VALUES_QUERY.where(_m.application == application), _m.principal, principals)


def read_account_owners(connection: Connection, application: str, accounts: Collection[str]) -> dict[str, str]:
    """The principal of each of these accounts, in an application in which an account belongs to only one."""
    query = select(_m.exclusive_id, _m.principal).where(_m.application == application)
    return dict(connection.execute(where_any_of(connection, query, _m.exclusive_id, accounts)).all())


def write_mappings(history: HistoryWriter, changes: Sequence[MappingChange], now: datetime) -> list[int]:
    """Store the changes, and return their versions. The transaction must have locked the environment.

    Raises VersionConflict, ExternalIdTaken, InvalidValue. Each text in the error's `conditions` begins with the principal of the
    mapping.
    """
    connection, application = history.connection, history.application.name
    _require_fit_with_application(history.application, changes)
    exclusive = requires_unique_external_ids(history.application.type)
    stored = _read_for_change(connection, application, [change.mapping.principal for change in changes])
    _require_expected_versions(application, changes, {name: row["version"] for name, (row, _) in stored.items()})
    if exclusive:
        _reject_taken_accounts(connection, application, changes)
    versions = history.record("mapping", [_history_change(history, each, stored.get(each.mapping.principal)) for each in changes])
    rows, replaced = [], []
    for (mapping, envelopes, *_), version in zip(changes, versions, strict=True):
        old, kept = stored.get(mapping.principal, (None, EncryptedMapping(mapping, {})))
        row = mapping_to_row(application, mapping, version, now, exclusive=exclusive)
        rows.append(connection.signer.sign(MAPPINGS, row, old, kept.envelopes if envelopes is None else envelopes))
        if old is not None and (envelopes is not None or kept.mapping.rejected):
            replaced.append(mapping.principal)
    _upsert_rows(connection, application, rows, stored)
    _replace_credentials(connection, application, changes, replaced)
    announce_changes(connection, *(Change("mapping", application, change.mapping.principal) for change in changes))
    return versions


def _history_change(history: HistoryWriter, change: MappingChange, stored: tuple[Columns, EncryptedMapping] | None) -> EntryChange:
    name, version, content = change.mapping.principal, change.mapping.version, None
    if stored is not None and not stored[1].mapping.rejected:
        content = decrypt_entry(history.connection, "mapping", history.application, StoredEntry(stored[0], stored[1].envelopes))
    action = write_action(version, change.restored, undelete=change.is_undelete)
    return EntryChange(name, action, version, content, change.fields, change.restored)


def _require_fit_with_application(application: Application, changes: Sequence[MappingChange]) -> None:
    fields = {field.name for field in application.fields}
    problems = [
        (c.mapping.principal, mapping_problem(application.type, fields, c.mapping.principal, c.envelopes or ())) for c in changes
    ]
    conditions = [f"{principal}: {problem}" for principal, problem in problems if problem]
    if conditions:
        raise InvalidValue(f"application {application.name} cannot keep this: {conditions[0]}", conditions=conditions)


def _require_expected_versions(application: str, changes: Sequence[MappingChange], found: dict[str, int]) -> None:
    conditions = [
        f"{c.mapping.principal}: it is at version {found.get(c.mapping.principal, 0)}, and {c.mapping.version} was expected"
        for c in changes
        if found.get(c.mapping.principal, 0) != c.mapping.version
    ]
    if conditions:
        raise VersionConflict(
            f"a mapping of application {application} was written meanwhile: {conditions[0]}",
            next_step="read it again and repeat the change",
            conditions=conditions,
        )


def _reject_taken_accounts(connection: Connection, application: str, changes: Sequence[MappingChange]) -> None:
    wanted = {change.mapping.external_id: change.mapping.principal for change in changes}
    changed_principals = {change.mapping.principal for change in changes}
    present = read_account_owners(connection, application, wanted)
    # Ignore the old accounts of mappings that are changed now, because two principals may exchange their accounts.
    owners = {account: owner for account, owner in present.items() if owner not in changed_principals}
    conditions = [f"{wanted[account]}: {account} is the account of {owner}" for account, owner in sorted(owners.items())]
    conditions += [
        f"{change.mapping.principal}: {change.mapping.external_id} is given to {wanted[change.mapping.external_id]} too"
        for change in changes
        if wanted[change.mapping.external_id] != change.mapping.principal
    ]
    if conditions:
        raise ExternalIdTaken(
            f"in application {application} an external account belongs to one principal: {conditions[0]}",
            next_step="change or delete the other mapping first",
            conditions=conditions,
        )


def _upsert_rows(connection: Connection, application: str, rows: Sequence[dict[str, Any]], stored: Container[str]) -> None:
    created = [row for row in rows if row["principal"] not in stored]
    changed = [{f"new_{name}": value for name, value in row.items()} for row in rows if row["principal"] in stored]
    if changed:
        selection = [row["new_principal"] for row in changed]
        # First remove the old accounts. Otherwise, two principals could not exchange their accounts.
        condition = (_m.application == application) & _m.principal.in_(selection)
        connection.execute(update(t.mapping).where(condition).values(exclusive_id=None))
        columns = [name for name in rows[0] if name not in {"application", "principal"}]
        connection.execute(
            update(t.mapping)
            .where(_m.application == bindparam("new_application"), _m.principal == bindparam("new_principal"))
            .values({name: bindparam(f"new_{name}") for name in columns}),
            changed,
        )
    insert_rows(connection, t.mapping, created)


def _replace_credentials(connection: Connection, application: str, changes: Sequence[MappingChange], replaced: list[str]) -> None:
    if replaced:
        connection.execute(delete(t.mapping_value).where(_v.application == application, _v.principal.in_(replaced)))
    values = [
        {
            "application": application,
            "principal": mapping.principal,
            "field": field,
            "key_id": mapping.key_ids[field],
            "envelope": envelope,
        }
        for mapping, envelopes, *_ in changes
        for field, envelope in (envelopes or {}).items()
    ]
    insert_rows(connection, t.mapping_value, values)


class MappingRepository(Repository):
    def list_page(
        self, application: str, after: str, limit: int, external_id: str | None = None, *, exclusive: bool = False
    ) -> list[Mapping]:
        """Up to `limit` mappings, beginning after the principal `after`. With `external_id`, return only the mappings to this
        account.
        """
        wanted = select(t.mapping).where(_m.application == application, _m.principal > after).order_by(_m.principal).limit(limit)
        if external_id is not None:
            # If an account may belong to only one principal, search in `exclusive_id`, because this column has an index.
            # `external_id` has none.
            wanted = wanted.where((_m.exclusive_id if exclusive else _m.external_id) == external_id)
        with index_scan_transaction(self._database) if external_id is None else self._database.read_only_connection() as connection:
            found = {row.principal: mapping_from_row(row._mapping, {}) for row in connection.execute(wanted)}
            condition = (_v.application == application) & _v.principal.in_(list(found))
            for principal, field, key_id in connection.execute(select(_v.principal, _v.field, _v.key_id).where(condition)):
                found[principal].key_ids[field] = key_id
        return list(found.values())

    def find_by_principals(self, application: str, principals: Collection[str]) -> dict[str, EncryptedMapping]:
        with self._database.read_only_connection() as connection:
            return {principal: sealed for principal, (_, sealed) in _read_for_change(connection, application, principals).items()}

    def find_first_by_position(self, application: str, principals: Collection[str]) -> EncryptedMapping | None:
        """Sort the mappings of these principals by `position`, then by principal, and return the first one. Returns None if there
        are none. This sends a single request to the database. Raises the errors of `RowSigner.require`.
        """
        signer = RowSigner(self._database.rights)
        first_principal = (
            select(_m.principal)
            .where(_m.application == application, _m.principal.in_(list(principals)))
            .order_by(_m.position, _m.principal)
            .limit(1)
            .scalar_subquery()
        )
        query = _MAPPINGS_WITH_VALUES_QUERY.where(_m.application == application, _m.principal == first_principal)
        for row, sealed in _sealed_mappings_from_rows(self._database.fetch_all(query), application, principals).values():
            signer.require(MAPPINGS, row, sealed.envelopes)
            return sealed
        return None

    def put(
        self,
        application: str,
        changes: Sequence[MappingChange],
        key_id: bytes | None,
        now: datetime,
        author: Author = UNKNOWN_AUTHOR,
    ) -> list[int]:
        """Make all changes, or none. `key_id` is the secret that has encrypted the new values. It is None if there are no new
        values. The same transaction checks that this secret is the current one (promise 6 in docs/internals/architecture.md).

        Raises StaleMasterSecret, and the errors of `write_mappings`.
        """
        with self._database.transaction() as connection:
            # Lock the environment. So nobody can change or delete the application in the meantime, and no other request writes
            # mappings.
            lock_and_require_current_key(connection, key_id)
            return write_mappings(HistoryWriter(connection, read_live_application(connection, application), author), changes, now)

    def reject_taken_accounts(self, application: str, mappings: Sequence[Mapping]) -> None:
        """Raises ExternalIdTaken if an account already belongs to another principal, and the application does not allow that."""
        with self._database.read_only_connection() as connection:
            _reject_taken_accounts(connection, application, [MappingChange(mapping, None) for mapping in mappings])

    def delete(self, application: str, principal: str, version: int, author: Author = UNKNOWN_AUTHOR) -> None:
        """Delete a mapping. Raises MappingNotFound, and VersionConflict if the version has changed."""
        with self._database.transaction() as connection:
            lock_environment(connection)
            found = read_entries(connection, "mapping", application, [principal], lock=True)
            if not found:
                raise MappingNotFound(
                    f"application {application} has no mapping of {principal}",
                    next_step=f"list those that exist with `ssoctl mapping list {application}`",
                )
            if found[principal].version != version:
                raise VersionConflict(f"the mapping of {principal} was written meanwhile", next_step="read it again and repeat it")
            HistoryWriter(connection, read_live_application(connection, application), author).delete_entries("mapping", found)
