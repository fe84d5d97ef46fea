"""Inserts many rows at once."""

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

from sqlalchemy import BigInteger, Boolean, Connection, DateTime, Integer, LargeBinary, String, Table, insert

# BigInteger comes before Integer, because it is a subclass.
_POSTGRESQL_TYPES = {
    String: "text",
    LargeBinary: "bytea",
    BigInteger: "bigint",
    Integer: "integer",
    Boolean: "boolean",
    DateTime: "timestamptz",
}


def insert_rows(connection: Connection, table: Table, rows: Sequence[Mapping[str, Any]]) -> None:
    """Each row must have all columns of the table, and none may be JSON."""
    if len(rows) > 1 and connection.dialect.name == "postgresql":
        connection.exec_driver_sql(_bulk_insert_sql(table), tuple([row[name] for row in rows] for name in table.c.keys()))  # noqa: SIM118  not a dict
    elif rows:
        connection.execute(insert(table), rows)


@cache
def _bulk_insert_sql(table: Table) -> str:
    # One statement with arrays in binary form (%b) takes a fraction of the time of many short ones.
    types = [next(name for kind, name in _POSTGRESQL_TYPES.items() if isinstance(column.type, kind)) for column in table.c]
    arrays = ", ".join(f"%b::{name}[]" for name in types)
    return f"INSERT INTO {table.name} ({', '.join(table.c.keys())}) SELECT * FROM unnest({arrays})"  # noqa: S608  our own tables
