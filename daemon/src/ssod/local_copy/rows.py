"""Reads, encodes and re-encrypts signed rows with their values, in the same way for the SSO database and for a copy."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from datetime import datetime
from typing import Any

import msgspec
from sqlalchemy import Connection, DateTime, LargeBinary, Select, select

from ssod.core.crypto.envelope import CiphertextPlace, cut_key_id
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.crypto.signature import signature_place
from ssod.core.newest import SignedRow
from ssod.core.rights import RowId
from ssod.db.bulk import encode_pairs, where_any_pair
from ssod.db.clock import as_utc
from ssod.db.entries import entries_from_rows, entries_query, take_batch
from ssod.db.signing import tables
from ssod.db.signing.tables import SIGNED_TABLES, SignedTable

# An application comes before its data. Revocations are not here, because the ledger has them.
RIGHTS_TABLES = (tables.SSO_SWITCH, tables.SERVERS, tables.ROLE_MEMBERS, tables.APPLICATIONS, tables.UNIT_GRANTS)
COPIED_TABLES = (*RIGHTS_TABLES, *tables.LARGE_TABLES)
# The tables that a repair can write back, in the order in which it does.
RESTORED_TABLES = (tables.ROLE_MEMBERS, tables.APPLICATIONS, tables.CONFIGS, tables.UNIT_GRANTS)
# A repair only names the mappings that the database has lost.
COMPARED_TABLES = (*RESTORED_TABLES, tables.MAPPINGS)


def first_batch(sizes: Mapping[RowId, int]) -> list[RowId]:
    """Like `take_batch`, but at least two rows, so that NAME.next is read together with NAME."""
    return list(sizes)[: max(2, len(take_batch(sizes)))]


def group_by_table(rows: Iterable[RowId]) -> list[tuple[SignedTable, list[RowId]]]:
    """In the order of COPIED_TABLES."""
    groups = defaultdict(list)
    for row in rows:
        groups[row.table].append(row)
    return [(table, groups[table.name]) for table in COPIED_TABLES if table.name in groups]


def where_any_key(connection: Connection, query: Select[Any], table: SignedTable, rows: Collection[RowId]) -> Select[Any]:
    first, *others = table.table.primary_key.columns
    if others:
        return where_any_pair(connection, query, first, others[0], [row.key for row in rows])
    return query if table is tables.SSO_SWITCH else query.where(first.in_([row.key[0] for row in rows]))


def read_signed_rows(connection: Connection, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, SignedRow]:
    """Leaves out the rows that do not exist. One statement reads a row with its values, so that they belong together."""
    if table.values is None:
        result = connection.execute(where_any_key(connection, select(table.table), table, rows))
        found = [SignedRow(dict(zip(table.column_names, each, strict=True)), {}) for each in result]
    else:
        kind: Any = table.name
        result = connection.execute(entries_query(connection.dialect.name, kind), {"keys": encode_pairs(row.key for row in rows)})
        found = [SignedRow(dict(each.row), each.envelopes) for each in entries_from_rows(kind, result.all()).values()]
    wanted = set(rows)
    return {row: each for each in found if (row := table.row_id(each.columns)) in wanted}


def encode_row(row: SignedRow) -> bytes:
    columns = {name: as_utc(each) if isinstance(each, datetime) else each for name, each in row.columns.items()}
    return msgspec.json.encode((columns, row.values))


def decode_row(table: SignedTable, encoded: bytes) -> SignedRow:
    """Raises one of MSGSPEC_DECODE_ERRORS. Another version of ssod may know other columns."""
    given, values = msgspec.json.decode(encoded, type=tuple[dict[str, Any], dict[str, bytes]])
    types: dict[type, Any] = {LargeBinary: bytes | None, DateTime: datetime | None}
    columns = {str(each.name): msgspec.convert(given.get(each.name), types.get(type(each.type), Any)) for each in table.table.c}
    return SignedRow(columns, values)


def re_encrypt_row(row_id: RowId, row: SignedRow, keyring: Keyring, random: RandomBytesSource) -> SignedRow:
    """Like a rotation, this keeps the row valid. Call it only for a row whose signature is valid."""

    def renew(place: CiphertextPlace, envelope: bytes) -> bytes:
        is_current = cut_key_id(envelope) == keyring.current.id
        return envelope if is_current else keyring.encrypt(place, keyring.decrypt(place, envelope), random)

    owner = SIGNED_TABLES[row_id.table].values
    values = {field: renew(owner.place(row_id.key[0], row_id.key[1], field), each) for field, each in row.values.items() if owner}
    return SignedRow(row.columns | {"signature": renew(signature_place(row_id), row.columns["signature"])}, values)


def key_ids_of(row: SignedRow) -> set[bytes]:
    return {cut_key_id(each) for each in (row.columns["signature"], *row.values.values()) if each is not None}
