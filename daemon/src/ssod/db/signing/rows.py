"""Reads and writes many signed rows at once, whatever their table."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, select, update

from ssod.core.rights import Verdict
from ssod.db.bulk import bulk_update_sql, delete_and_return
from ssod.db.pagination import Key, KeyedRow, attach_field_values
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SERVERS, SSO_SWITCH, Columns, Envelopes, SignedTable


class InspectedRow(NamedTuple):
    row: Columns
    values: Envelopes
    verdict: Verdict


class NewSignature(NamedTuple):
    """`row` has the primary key, and the signature to replace."""

    row: Columns
    signature: bytes | None


def key_of(table: SignedTable, row: Columns) -> dict[str, Any]:
    return {name: row[name] for name in table.key_columns}


def read_row_with_values(connection: Connection, table: SignedTable, key: Key) -> tuple[Columns, Envelopes] | None:
    """Read a configuration or mapping with one statement, so that its values belong to the same version."""
    assert table.values is not None  # noqa: S101  for the type checker
    values = table.values.table
    statement = select(table.table).filter_by(**dict(zip(table.key_columns, key, strict=True)))
    rows = connection.execute(statement.add_columns(values.c.field, values.c.envelope).outerjoin(values)).all()
    return (rows[0]._mapping, {row.field: row.envelope for row in rows if row.field is not None}) if rows else None


def inspect_rows(connection: SigningConnection, table: SignedTable, rows: Sequence[KeyedRow]) -> Iterator[InspectedRow]:
    """Judge rows that follow each other in their table, together with their values. Values are read when they are needed."""
    signer = connection.signer
    signer.skip_unseen()
    if table.values is None:
        yield from (InspectedRow(row._mapping, {}, signer.inspect(table, row._mapping)) for _unused, row in rows)
        return
    for key, columns, values in attach_field_values(connection, rows, table.values.table, table.key_columns):
        row = dict(zip(table.column_names, columns, strict=True))  # much faster to read than SQLAlchemy's mapping
        verdict = signer.inspect(table, row, values)
        if verdict.cause != "altered":
            yield InspectedRow(row, values, verdict)
        elif again := read_row_with_values(connection, table, key):  # a server may have written it between the two statements
            yield InspectedRow(*again, signer.inspect(table, *again))


def store_signatures(connection: Connection, table: SignedTable, signatures: Sequence[NewSignature]) -> None:
    """Replace signatures. If a row has another signature by now, it keeps that one."""
    if not signatures:
        return
    names = [*table.key_columns, "signature"]
    rows = [(*(row[name] for name in names), signature) for row, signature in signatures]
    if connection.dialect.name == "postgresql" and table is not SSO_SWITCH:
        updated = connection.exec_driver_sql(_bulk_update_sql(table), tuple(map(list, zip(*rows, strict=True))))
        if updated.rowcount == len(rows):  # it misses a row in which another transaction is changing any column
            return
    columns, labels = table.table.c, [f"given_{name}" for name in (*names, "new")]
    same_key = [columns[name] == bindparam(f"given_{name}") for name in table.key_columns]
    statement = update(table.table).where(*same_key, columns.signature.is_not_distinct_from(bindparam("given_signature")))
    touched = {name: columns[name] for name in _touched_columns(table)}
    connection.execute(
        statement.values(signature=bindparam("given_new"), **touched), [dict(zip(labels, row, strict=True)) for row in rows]
    )


def _touched_columns(table: SignedTable) -> list[str]:
    """Setting the address of a server makes a trigger change the roster, so that all servers read the list again."""
    return ["address"] if table is SERVERS else []


def _bulk_update_sql(table: SignedTable) -> str:
    # One statement with arrays in binary form (%b) takes a fraction of the time of many short ones.
    keys = table.key_columns
    return bulk_update_sql(
        table.name,
        dict.fromkeys(keys, "%b::text[]") | {"old": "%b::bytea[]", "new": "%b::bytea[]"},
        "".join(f"r.{key} = n.{key} AND " for key in keys) + "r.signature IS NOT DISTINCT FROM n.old",
        "signature = n.new" + "".join(f", {name} = r.{name}" for name in _touched_columns(table)),
    )


def sign_rows_as_they_are(connection: SigningConnection, table: SignedTable, rows: Sequence[Columns]) -> None:
    """Use this only for rows that this transaction has written, and for those from before the first secret."""
    signer = connection.signer
    if signer.can_sign:
        store_signatures(connection, table, [NewSignature(row, signer.sign(table, row)["signature"]) for row in rows])


def delete_signed_rows(connection: SigningConnection, table: SignedTable, *conditions: Any) -> int:
    """Delete rows, and withdraw their rights. Returns their number."""
    rows = delete_and_return(connection, list(table.table.columns), *conditions)
    for row in rows:
        connection.signer.delete(table, row._mapping)
    return len(rows)
