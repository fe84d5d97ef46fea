"""Reads and writes credential mappings in the SSO database. Values go in and out encrypted."""

from collections.abc import Collection, Iterable, Sequence
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, Select, select, update

from ssod.core.crypto.envelope import cut_key_id
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.lost_rows import Loss, lost_row_error
from ssod.core.rights import RowId
from ssod.core.row_states import RowState, SignedRow
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.bulk import bulk_update_sql, is_any_pair, where_any_of
from ssod.db.changes import MAX_ANNOUNCED_CHANGES
from ssod.db.clock import as_utc
from ssod.db.database import Database, DuplicateRow, Repository
from ssod.db.entries import entry_not_found_error, read_entries
from ssod.db.entry_deletion import delete_entries
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, draft_entries, write_entries
from ssod.db.history import EntryKey
from ssod.db.lost_changes import read_found, write_losses
from ssod.db.lost_reads import LostRow, ReadRows, find_lost, require_nothing_lost
from ssod.db.pagination import index_scan_read
from ssod.db.records import EncryptedMapping, Mapping, MappingChange
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import MAPPINGS, Columns
from ssod.errors import ExternalIdTaken, VersionConflict

_m, _v = t.mapping.c, t.mapping_value.c
_RELEASE_ACCOUNTS_SQL = bulk_update_sql(
    t.mapping.name,
    {"application": "%b::text[]", "principal": "%b::text[]"},
    "r.application = n.application AND r.principal = n.principal",
    "exclusive_id = NULL",
)
_MAPPING_VALUE_JOIN = (_v.application == _m.application) & (_v.principal == _m.principal)

_FoundMappings = dict[str, tuple[Columns, EncryptedMapping]]


def mapping_from_row(row: Columns, key_ids: dict[str, bytes]) -> Mapping:
    return Mapping(
        principal=row["principal"],
        **{name: row[name] for name in MAPPINGS.signed_columns},
        version=row["version"],
        updated_at=as_utc(row["updated_at"]),
        key_ids=key_ids,
    )


def _sealed_mappings_from_rows(rows: Iterable[Any], application: str, principals: Collection[str]) -> _FoundMappings:
    """Convert rows to mappings, by principal, each with its columns. There is one row for each value of a mapping."""
    found: _FoundMappings = {}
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


def _read_for_change(connection: SigningConnection, application: str, principals: Collection[str]) -> dict[str, EncryptedMapping]:
    """A rejected mapping is disabled, and has no account and no credentials. So a change cannot take over what was forged."""
    signer = connection.signer
    if len(principals) > MAX_ANNOUNCED_CHANGES:
        signer.skip_unseen()
    rows = connection.execute(_select_mappings_with_values(connection, application, principals))
    found = _sealed_mappings_from_rows(rows, application, principals)
    lost = find_lost(connection, MAPPINGS, _list_read(application, principals, found))
    result = {row.key[1]: _describe_lost(row, each, found) for row, each in lost.items()}
    for principal, (row, sealed) in found.items():
        if principal in result:
            continue
        if cause := signer.check_to_replace(MAPPINGS, row, sealed.envelopes):
            blank = Mapping(principal, "", 0, False, True, sealed.mapping.version, sealed.mapping.updated_at, {}, cause)
            result[principal] = EncryptedMapping(blank, {})
        else:
            result[principal] = _omit_removed_fields(signer, row, sealed)
    return result


def _list_read(application: str, principals: Iterable[str], found: _FoundMappings) -> ReadRows:
    return {
        RowId(MAPPINGS.name, (application, each)): (found[each][0], found[each][1].envelopes) if each in found else None
        for each in principals
    }


def _describe_lost(row: RowId, lost: LostRow, found: _FoundMappings) -> EncryptedMapping:
    """An administrator sees its account, and can disable it. Raises RowNotTrusted if nobody knows the account."""
    stored = found[row.key[1]][1].mapping if row.key[1] in found else None
    mapping = mapping_from_row(lost.newest.row.columns, {}) if lost.newest.row is not None else stored
    if mapping is None:
        raise lost_row_error(row)
    mapping = mapping._replace(disabled_by_administrator=True) if lost.stays_disabled else mapping
    return EncryptedMapping(mapping._replace(version=stored.version if stored else 0, key_ids={}, rejected="outdated"), {})


def _open_mapping(signer: RowSigner, row: Columns, sealed: EncryptedMapping, identity: int | None) -> EncryptedMapping:
    """Check a mapping before a reader gets it. Raises the errors of `RowSigner.require`."""
    stamp, decisions = signer.require(MAPPINGS, row, sealed.envelopes).signed_at, signer.decisions
    state = RowState(stamp, "whole", identity=identity, row=SignedRow({"updated_at": sealed.mapping.updated_at}, sealed.envelopes))
    if decisions.has_destroyed(MAPPINGS.row_id(row), state, decisions.generation):
        raise lost_row_error(MAPPINGS.row_id(row))
    return _omit_removed_fields(signer, row, sealed)


def open_first_copied(signer: RowSigner, states: dict[RowId, RowState]) -> EncryptedMapping:
    """Like `MappingRepository.find_first_by_position`, for the mappings in a local copy. Raises ValueError if there are none."""
    rows = [(each.row, each.identity) for each in states.values() if each.row is not None]
    (columns, values), identity = min(rows, key=lambda each: (each[0].columns["position"], each[0].columns["principal"]))
    mapping = mapping_from_row(columns, {field: cut_key_id(each) for field, each in values.items()})
    return _open_mapping(signer, columns, EncryptedMapping(mapping, values), identity)


def _omit_removed_fields(signer: RowSigner, row: Columns, sealed: EncryptedMapping) -> EncryptedMapping:
    envelopes = signer.omit_removed_fields(MAPPINGS, row, sealed.envelopes)
    return EncryptedMapping(
        sealed.mapping._replace(key_ids={field: sealed.mapping.key_ids[field] for field in envelopes}), envelopes
    )


_MAPPINGS_WITH_VALUES_QUERY = select(t.mapping, _v.field, _v.key_id, _v.envelope).select_from(
    t.mapping.outerjoin(t.mapping_value, _MAPPING_VALUE_JOIN)
)


def _select_mappings_with_values(connection: Connection, application: str, principals: Collection[str]) -> Select[Any]:
    return where_any_of(connection, _MAPPINGS_WITH_VALUES_QUERY.where(_m.application == application), _m.principal, principals)


def read_account_owners(connection: Connection, application: str, accounts: Collection[str]) -> dict[str, str]:
    """The principal of each of these accounts, in an application in which an account belongs to only one."""
    query = select(_m.exclusive_id, _m.principal).where(_m.application == application)
    return dict(connection.execute(where_any_of(connection, query, _m.exclusive_id, accounts)).all())


def attributes_of(mapping: Mapping) -> dict[str, Any]:
    return {name: getattr(mapping, name) for name in MAPPINGS.signed_columns}


def release_accounts(connection: Connection, keys: Collection[EntryKey]) -> None:
    """Call this for mappings that are about to be replaced. Otherwise, two principals could not exchange their accounts."""
    if keys and connection.dialect.name == "postgresql":
        connection.exec_driver_sql(_RELEASE_ACCOUNTS_SQL, ([key[0] for key in keys], [key[1] for key in keys]))
    elif keys:
        connection.execute(
            update(t.mapping).where(is_any_pair(connection, _m.application, _m.principal, keys)).values(exclusive_id=None)
        )


def _reject_taken_accounts(connection: Connection, application: str, mappings: Sequence[Mapping]) -> None:
    wanted = {each.external_id: each.principal for each in mappings}
    changed_principals = {each.principal for each in mappings}
    present = read_account_owners(connection, application, wanted)
    # Ignore the old accounts of mappings that are changed now, because two principals may exchange their accounts.
    owners = {account: owner for account, owner in present.items() if owner not in changed_principals}
    conditions = [f"{wanted[account]}: {account} is the account of {owner}" for account, owner in sorted(owners.items())]
    conditions += [
        f"{each.principal}: {each.external_id} is given to {wanted[each.external_id]} too"
        for each in mappings
        if wanted[each.external_id] != each.principal
    ]
    if conditions:
        raise ExternalIdTaken(
            f"in application {application} an external account belongs to one principal: {conditions[0]}",
            next_step="change or delete the other mapping first",
            conditions=conditions,
        )


class MappingRepository(Repository):
    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self._applications = ApplicationCache()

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
        with index_scan_read(self._database) if external_id is None else self._database.read_only_connection() as connection:
            found = {row.principal: mapping_from_row(row._mapping, {}) for row in connection.execute(wanted)}
            condition = (_v.application == application) & _v.principal.in_(list(found))
            for principal, field, key_id in connection.execute(select(_v.principal, _v.field, _v.key_id).where(condition)):
                found[principal].key_ids[field] = key_id
        return list(found.values())

    def find_by_principals(self, application: str, principals: Collection[str]) -> dict[str, EncryptedMapping]:
        with self._database.read_only_connection() as connection:
            return _read_for_change(connection, application, principals)

    def find_first_by_position(
        self, application: str, principals: Collection[str], identity: int | None = None
    ) -> EncryptedMapping | None:
        """Sort the mappings of these principals by `position`, then by principal, and return the first one. Returns None if there
        are none. This sends a single request to the database. Raises the errors of `RowSigner.require`.
        """
        signer = self._database.new_signer()
        query = _MAPPINGS_WITH_VALUES_QUERY.where(_m.application == application, _m.principal.in_(list(principals)))
        found = _sealed_mappings_from_rows(
            self._database.fetch_all(query.order_by(_m.position, _m.principal)), application, principals
        )
        require_nothing_lost(self._database, MAPPINGS, _list_read(application, principals, found))  # any of them may be the first
        return next((_open_mapping(signer, row, sealed, identity) for row, sealed in found.values()), None)

    def disable_lost(self, application: str, principal: str, author: Author) -> None:
        """Add a lost change that makes any repair leave this mapping disabled."""
        row = RowId(MAPPINGS.name, (application, principal))
        with self._database.write_transaction() as connection:
            connection.signer.may_change_held, found = True, read_found(connection, MAPPINGS, [row])[row]
            if not any(each.is_disable_request and each.status == "open" for each in found.losses):
                write_losses(connection, {row: [Loss(RowState(len(found.losses) + 1, "disabled", application, author=author))]})

    def put(
        self,
        application: str,
        changes: Sequence[MappingChange],
        key_id: bytes | None,
        now: datetime,
        author: Author = UNKNOWN_AUTHOR,
    ) -> list[int]:
        """Make all changes, or none, and return their versions. `key_id` is the secret that has encrypted the new values, or None
        if there are none.

        Raises ExternalIdTaken, and the errors of `write_entries`. Each of an error's `conditions` begins with a principal.
        """
        context = WriteContext(key_id=key_id, author=author, now=now)
        writes = [
            EntryWrite(
                application=application,
                name=mapping.principal,
                envelopes=envelopes or {},
                options=WriteOptions(if_version=mapping.version, merge=envelopes is None and mapping.rejected is None),
                context=context,
                attributes=attributes_of(mapping),
                plaintexts=plaintexts or {},
            )
            for mapping, envelopes, plaintexts in changes
        ]
        draft = draft_entries(self._database, "mapping", writes, self._applications)
        try:
            with self._database.write_transaction() as connection:
                connection.signer.may_change_held = all(not each.mapping.enabled and each.envelopes is None for each in changes)
                if len(writes) > 1:
                    release_accounts(connection, [(application, each.name) for each in writes if each.options.if_version])
                written = write_entries(connection, "mapping", writes, self._applications, draft)
        except DuplicateRow:
            self.reject_taken_accounts(application, [each.mapping for each in changes])
            raise
        return [each.version for each in written]

    def reject_taken_accounts(self, application: str, mappings: Sequence[Mapping]) -> None:
        """Raises ExternalIdTaken if an account already belongs to another principal, and the application does not allow that."""
        with self._database.read_only_connection() as connection:
            _reject_taken_accounts(connection, application, mappings)

    def delete(self, application: str, principal: str, version: int, author: Author = UNKNOWN_AUTHOR) -> None:
        """Delete a mapping. Raises MappingNotFound, and VersionConflict if the version has changed."""
        with self._database.write_transaction() as connection:
            if delete_entries(connection, "mapping", read_live_application(connection, application), {principal: version}, author):
                return
            if not read_entries(connection, "mapping", application, [principal]):
                raise entry_not_found_error("mapping", application, principal)
        raise VersionConflict(f"the mapping of {principal} was written meanwhile", next_step="read it again and repeat it")
