"""Reads from the SSO database what a local copy needs. It locks nothing, and reads in parts of a limited size."""

import hashlib
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

import msgspec
from sqlalchemy import Connection, func, select, tuple_

from ssod.core.history import Author, ChangeRecord, Origin
from ssod.core.newest import Found, Known, Record, RowState, SignedRow
from ssod.core.rights import RowId, Verdict
from ssod.db import schema as t
from ssod.db.bulk import where_any_pair
from ssod.db.database import FORCE_INDEX_SCAN_SQL, Repository
from ssod.db.history import read_periods
from ssod.db.pagination import index_scan_transaction
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import Columns, SignedTable
from ssod.local_copy.evidence import HISTORY_TABLES, find_evidence, read_deletions, read_records
from ssod.local_copy.rows import first_batch, key_ids_of, read_signed_rows, where_any_key
from ssod.schemas.applications import Flags

# For more entries than this, ask for their sizes first.
MAX_UNMEASURED_ENTRIES = 4

_FINGERPRINT_COLUMNS = ("signature", "version", "notes", "disabled_at")


class ReadRow(NamedTuple):
    """`fingerprint` is None if the database has no row. `is_unchecked`: this server lacks the secret to check it. `is_forbidden`:
    its application forbids caching.
    """

    found: Found
    fingerprint: bytes | None
    is_unchecked: bool = False
    is_forbidden: bool = False


def fingerprint(columns: Columns) -> bytes:
    """It changes with each write of a row. Removing a field changes only the version, and `sso disable` may have no signature."""
    parts = columns["signature"], columns.get("version"), columns.get("notes"), columns.get("disabled_at") is None
    return hashlib.sha256(repr(parts).encode()).digest()[:16]


def check_row(signer: RowSigner, table: SignedTable, row: SignedRow) -> Verdict:
    """Nobody can check a row under a pruned secret, ever."""
    pruned = signer.state.host.pruned_key_ids
    return Verdict("unsigned") if pruned and not key_ids_of(row).isdisjoint(pruned) else signer.inspect(table, *row)


def is_valid_state(signer: RowSigner, table: SignedTable, row: RowId, state: RowState) -> bool:
    """Whether a server has signed this row, at the time that the state says."""
    if state.row is None:
        return True
    signature = check_row(signer, table, state.row).signature if table.row_id(state.row.columns) == row else None
    return signature is not None and signature.signed_at == state.stamp


def read_found(connection: SigningConnection, table: SignedTable, known: Mapping[RowId, Known]) -> dict[RowId, ReadRow]:
    """What the database has of these rows. Load `known` before the transaction reads, so that it has nothing from later."""
    signer, settled = connection.signer, connection.signer.decisions.settled
    stored = read_signed_rows(connection, table, known)
    if table is tables.SERVERS:  # its `version` is that of ssod, which is not signed
        stored = {row: each._replace(columns=each.columns | {"version": None}) for row, each in stored.items()}
    owners = _read_owners(connection, table, {row: _application_of(table, row, stored.get(row)) for row in known})
    records, deletions = {}, {}
    if table in HISTORY_TABLES:
        records = read_records(connection, table, [(row, each.columns["version"]) for row, each in stored.items()])
        deletions = read_deletions(connection, table, [row for row in known if row not in stored])
    applications = {row.key[0] for row in deletions if table.values is not None and row in owners}
    periods = {name: read_periods(connection, name) for name in applications}
    result = {}
    for row in known:
        (owner, is_cached), current, verdict = owners.get(row, (None, True)), None, Verdict()
        if (each := stored.get(row)) is not None:
            verdict = check_row(signer, table, each)
            if verdict.signature is not None or each.columns.get("disabled_at") is not None:  # that counts without a signature
                stamp, version = verdict.signature.signed_at if verdict.signature else 0, each.columns.get("version") or 0
                writes = [one for one in records.get((row, version), ()) if one.action != "delete"]
                written = max(writes, key=lambda one: one.at, default=None)
                current = _add_record(RowState(stamp, max(stamp, settled), owner, Record(version), each), written)
        elif (deletion := deletions.get(row)) is not None:
            is_own = row.key[0] in periods and periods[row.key[0]].include(deletion.at)
            current = _add_record(
                RowState(deletion.at, max(deletion.at, settled), owner if is_own else None, Record(), None), deletion
            )
        is_unchecked = current is None and verdict.cause == "unchecked"
        is_forbidden = table is tables.MAPPINGS and not is_cached
        result[row] = ReadRow(Found(current, owner=owner), each and fingerprint(each.columns), is_unchecked, is_forbidden)
    if table in HISTORY_TABLES:
        evidence = find_evidence(connection, table, known, {row: each.found for row, each in result.items()})
        result |= {row: result[row]._replace(found=found) for row, found in evidence.items()}
    return result


def _add_record(state: RowState, record: ChangeRecord | None) -> RowState:
    if record is None:
        return state
    author = Author(record.caller, record.server, Origin(record.first_version, record.made_at))
    return state._replace(record=Record(record.version, record.at), author=author)


def _application_of(table: SignedTable, row: RowId, stored: SignedRow | None) -> str | None:
    if table is tables.UNIT_GRANTS:
        return stored.columns["application"] if stored is not None else None
    return row.key[0] if table in HISTORY_TABLES else None


def _read_owners(connection: Connection, table: SignedTable, names: Mapping[RowId, str | None]) -> dict[RowId, tuple[int, bool]]:
    """The identity of each row's application, and whether that allows caching."""
    if not (wanted := set(names.values()) - {None}):
        return {}
    query = select(t.application.c.name, t.application.c.created_at, t.application.c.flags).where(t.application.c.name.in_(wanted))
    found = {
        name: (at or 0, table is not tables.MAPPINGS or caches_credentials(flags)) for name, at, flags in connection.execute(query)
    }
    return {row: found[name] for row, name in names.items() if name in found}


def caches_credentials(flags: object) -> bool:
    try:
        return msgspec.convert(flags, Flags).credential_cache
    except msgspec.ValidationError:  # no server has written this
        return False


class CopySource(Repository):
    def list_keys(self, table: SignedTable, prefix: str, after: RowId | None, limit: int) -> list[RowId]:
        """In the database's order. With `prefix`, only the keys whose first part is that."""
        key = table.table.primary_key.columns
        query = select(*key).order_by(*key).limit(limit)
        if prefix:
            query = query.where(key[0] == prefix)
        if after is not None:
            query = query.where(tuple_(*key) > tuple_(*after.key))
        with index_scan_transaction(self._database) as connection:
            return [RowId(table.name, tuple(map(str, each))) for each in connection.execute(query)]

    def read_fingerprints(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, bytes]:
        names = [name for name in table.column_names if name in {*table.key_columns, *_FINGERPRINT_COLUMNS}]
        if table is tables.SERVERS:
            names.remove("version")
        with index_scan_transaction(self._database) as connection:
            query = where_any_key(connection, select(*(table.table.c[name] for name in names)), table, rows)
            found = [dict(zip(names, each, strict=True)) for each in connection.execute(query)]
        return {table.row_id(each): fingerprint(each) for each in found}

    def read_rows(self, table: SignedTable, known: Mapping[RowId, Known]) -> dict[RowId, ReadRow]:
        """Reads the first rows, and all unless they are large. A row, its application and its history are from one moment."""
        with self._database.repeatable_read() as connection:
            if connection.dialect.name == "postgresql":
                connection.exec_driver_sql(FORCE_INDEX_SCAN_SQL)
            if table.values is not None and len(known) > MAX_UNMEASURED_ENTRIES:
                known = {row: known[row] for row in first_batch(_read_sizes(connection, table, list(known)))}
            return read_found(connection, table, known)


def _read_sizes(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, int]:
    assert table.values is not None  # noqa: S101  for the type checker
    first, second, _unused = table.values.table.primary_key.columns
    query = select(first, second, func.sum(func.length(table.values.table.c.envelope))).group_by(first, second)
    found = connection.execute(where_any_pair(connection, query, first, second, [row.key for row in rows]))
    sizes = {(application, name): size for application, name, size in found}
    return {row: sizes.get((row.key[0], row.key[1]), 0) for row in rows}
