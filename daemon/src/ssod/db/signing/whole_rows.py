"""Reads, encodes, checks and re-encrypts signed rows together with their values."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from datetime import datetime
from typing import Any

import msgspec
from sqlalchemy import JSON, Connection, Select, select

from ssod.core.crypto.envelope import CiphertextPlace, cut_key_id
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.crypto.signature import signature_place
from ssod.core.rights import RowId, Verdict
from ssod.core.row_states import RowState, SignedRow
from ssod.db.bulk import encode_pairs, where_any_pair
from ssod.db.clock import as_utc
from ssod.db.entries import entries_from_rows, entries_query
from ssod.db.signing import tables
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import SIGNED_TABLES, Columns, SignedTable
from ssod.errors import MSGSPEC_DECODE_ERRORS

_decode_content = msgspec.msgpack.Decoder(SignedRow).decode


def group_by_table(rows: Iterable[RowId]) -> list[tuple[SignedTable, list[RowId]]]:
    """In the order of COPIED_TABLES."""
    groups = defaultdict(list)
    for row in rows:
        groups[row.table].append(row)
    return [(table, sorted(groups[table.name])) for table in tables.COPIED_TABLES if table.name in groups]


def where_any_key(connection: Connection, query: Select[Any], table: SignedTable, rows: Collection[RowId]) -> Select[Any]:
    first, *others = table.table.primary_key.columns
    if others:
        return where_any_pair(connection, query, first, others[0], [row.key for row in rows])
    return query if table is tables.SSO_SWITCH else query.where(first.in_([row.key[0] for row in rows]))


def with_utc_times(columns: Columns) -> dict[str, Any]:
    return {str(name): as_utc(each) if isinstance(each, datetime) else each for name, each in columns.items()}


def read_signed_rows(connection: Connection, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, SignedRow]:
    """Leaves out the rows that do not exist. One statement reads a row with its values, so that they belong together."""
    if table.values is None:
        result = connection.execute(where_any_key(connection, select(table.table), table, rows))
        found = [SignedRow(with_utc_times(each), {}) for each in result.mappings()]
    else:
        kind: Any = table.name
        result = connection.execute(entries_query(connection.dialect.name, kind), {"keys": encode_pairs(row.key for row in rows)})
        found = [SignedRow(with_utc_times(each.row), each.envelopes) for each in entries_from_rows(kind, result.all()).values()]
    wanted = set(rows)
    return {row: each for each in found if (row := table.row_id(each.columns)) in wanted}


def encode_row(row: SignedRow | None) -> bytes | None:
    return row and msgspec.msgpack.encode(row)


def decode_row(table: SignedTable, content: bytes | None) -> SignedRow | None:
    """None if the content is damaged. Another version of ssod may know other columns."""
    try:
        return fit_row(table, *_decode_content(content)) if content else None
    except MSGSPEC_DECODE_ERRORS:
        return None


def fit_row(table: SignedTable, given: Mapping[str, Any], values: dict[str, bytes]) -> SignedRow:
    """Give each column its type. Raises one of MSGSPEC_DECODE_ERRORS."""
    columns = {}
    for column in table.table.c:
        kind: Any = Any if isinstance(column.type, JSON) else column.type.python_type
        columns[column.name] = msgspec.convert(given.get(column.name), kind | None if column.nullable else kind)
    return SignedRow(with_utc_times(columns), values)


def check_row(signer: RowSigner, table: SignedTable, row: SignedRow) -> Verdict:
    """Nobody can check a row under a pruned secret, ever."""
    pruned = signer.state.host.pruned_key_ids
    return Verdict("unsigned") if pruned and not key_ids_of(row).isdisjoint(pruned) else signer.inspect(table, *row)


def keep_valid_row(signer: RowSigner, row: RowId, state: RowState) -> RowState:
    """The state without its row, unless a server has signed exactly this row at the time that the state says."""
    table = SIGNED_TABLES[row.table]
    if state.row is None:
        return state
    signature = check_row(signer, table, state.row).signature if table.row_id(state.row.columns) == row else None
    is_valid = signature is not None and signature.signed_at == state.stamp and len(state.row.values) >= state.value_count
    return state._replace(effect=table.effect_of(state.row.columns, state.effect)) if is_valid else state._replace(row=None)


def check_known(signer: RowSigner, row: RowId, state: RowState) -> RowState | None:
    """A state from the local copy, or None if its row was edited there or is under a pruned secret."""
    if state.row is None or state.row.columns.get("disabled_at") is not None:  # `sso disable` needs no signature
        return state
    is_unchecked = signer.keyring is None or signer.lacks_secret_of([state.row.columns["signature"], *state.row.values.values()])
    is_pruned = not key_ids_of(state.row).isdisjoint(signer.state.host.pruned_key_ids)
    return state if (is_unchecked and not is_pruned) or keep_valid_row(signer, row, state).row is not None else None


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
