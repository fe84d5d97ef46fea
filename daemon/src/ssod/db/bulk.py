"""Finds, inserts and deletes many rows at once."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cache
from typing import Any, TypeVarTuple

import msgspec
from sqlalchemy import (
    ARRAY,
    BigInteger,
    Boolean,
    Column,
    ColumnElement,
    Connection,
    DateTime,
    Integer,
    LargeBinary,
    Row,
    Select,
    String,
    Table,
    Text,
    TextualSelect,
    bindparam,
    delete,
    func,
    insert,
    literal,
    select,
    text,
    true,
    tuple_,
)

MAX_CLEANED_ROWS = 200
# BigInteger comes before Integer, because it is a subclass.
_POSTGRESQL_TYPES = {
    String: "text",
    LargeBinary: "bytea",
    BigInteger: "bigint",
    Integer: "integer",
    Boolean: "boolean",
    DateTime: "timestamptz",
}
# Selects each pair of the parameter `keys` (`encode_pairs`), as the columns `application` and `name`.
WANTED_PAIRS_SQL = {
    "postgresql": "SELECT pair ->> 0 AS application, pair ->> 1 AS name FROM json_array_elements(CAST(:keys AS json)) AS pair",
    "sqlite": "SELECT json_extract(value, '$[0]') AS application, json_extract(value, '$[1]') AS name FROM json_each(:keys)",
}

Columns = TypeVarTuple("Columns")


def bulk_update_sql(table: str, arrays: Mapping[str, str], condition: str, changes: str, *, skips_locked: bool = False) -> str:
    """For PostgreSQL: update each row `r` that meets the `condition` for a row `n` of the `arrays`, which are parameters by name.

    Outdated statistics can show a large table as empty. PostgreSQL would then compare all its rows with all of `n`. So LATERAL
    searches for each in the index, and the subqueries and the LIMIT make the planner expect only one.
    A row that another transaction changes meanwhile is left out, so the caller must count the rows.
    """
    rows = f"unnest({', '.join(f'(SELECT {each})' for each in arrays.values())}) AS n({', '.join(arrays)})"
    find = f"SELECT r.ctid FROM {table} AS r WHERE {condition} OFFSET 0{' FOR UPDATE SKIP LOCKED' if skips_locked else ''}"  # noqa: S608
    found = f"SELECT found.ctid AS place, n.* FROM {rows}, LATERAL ({find}) AS found LIMIT (SELECT NULL::bigint)"  # noqa: S608
    return f"UPDATE {table} AS r SET {changes} FROM ({found}) AS n WHERE r.ctid = n.place"  # noqa: S608  our own tables


def encode_pairs(pairs: Iterable[Sequence[str]]) -> str:
    return msgspec.json.encode(list(pairs)).decode()


def is_any_pair(
    connection: Connection, first: Column[str], second: Column[str], pairs: Iterable[Sequence[str]]
) -> ColumnElement[bool]:
    """A condition with a single parameter. To find rows of a large table by their keys, use `where_any_pair`."""
    return tuple_(first, second).in_(_wanted_pairs(connection, pairs))


def where_any_pair(
    connection: Connection, query: Select[*Columns], first: Column[str], second: Column[str], pairs: Iterable[Sequence[str]]
) -> Select[*Columns]:
    """Like `where_any_of`, for the first two columns of an index."""
    if connection.dialect.name != "postgresql":
        return query.where(is_any_pair(connection, first, second, pairs))
    wanted = _wanted_pairs(connection, dict.fromkeys((pair[0], pair[1]) for pair in pairs)).subquery()
    found = query.where(first == wanted.c.application, second == wanted.c.name).offset(0).lateral()
    return select(found).select_from(wanted.join(found, true()))


def _wanted_pairs(connection: Connection, pairs: Iterable[Sequence[str]]) -> TextualSelect:
    wanted = text(WANTED_PAIRS_SQL[connection.dialect.name]).bindparams(bindparam("keys", encode_pairs(pairs), unique=True))
    return wanted.columns(application=Text, name=Text)


def postgresql_type(column: Column[Any]) -> str:
    return next(name for kind, name in _POSTGRESQL_TYPES.items() if isinstance(column.type, kind))


def where_any_of(
    connection: Connection, query: Select[*Columns], column: ColumnElement[str], values: Collection[str]
) -> Select[*Columns]:
    """Like `column IN values`, but PostgreSQL searches for each value separately, with the index. While an application is new and
    not analysed yet, PostgreSQL would otherwise compare all of its rows with all values.
    """
    if connection.dialect.name != "postgresql" or len(values) <= 1:
        return query.where(column.in_(list(values)))
    wanted = func.unnest(literal(list(values), ARRAY(Text))).table_valued("value").render_derived()
    found = query.where(column == wanted.c.value).offset(0).lateral()
    return select(found).select_from(wanted.join(found, true()))


def insert_rows(connection: Connection, table: Table, rows: Sequence[Mapping[str, Any]]) -> None:
    """Each row must have all columns of the table, and none may be JSON."""
    if len(rows) > 1 and connection.dialect.name == "postgresql":
        connection.exec_driver_sql(_bulk_insert_sql(table), tuple([row[name] for row in rows] for name in table.c.keys()))  # noqa: SIM118  not a dict
    elif rows:
        connection.execute(insert(table), rows)


@cache
def _bulk_insert_sql(table: Table) -> str:
    # One statement with arrays in binary form (%b) takes a fraction of the time of many short ones.
    arrays = ", ".join(f"%b::{postgresql_type(column)}[]" for column in table.c)
    return f"INSERT INTO {table.name} ({', '.join(table.c.keys())}) SELECT * FROM unnest({arrays})"  # noqa: S608  our own tables


def delete_some(connection: Connection, table: Table, *conditions: Any) -> None:
    """For a clean-up inside another task. It deletes few rows, and waits for no other clean-up, so that it blocks nobody."""
    key = table.primary_key.columns
    some = select(*key).where(*conditions).limit(MAX_CLEANED_ROWS).with_for_update(skip_locked=True, of=table).correlate(None)
    connection.execute(delete(table).where(tuple_(*key).in_(some)))


def delete_and_return(connection: Connection, columns: Sequence[Column[Any]], *conditions: Any) -> Sequence[Row[Any]]:
    """Delete rows of one table, and return these columns of them."""
    removal = delete(columns[0].table).where(*conditions)
    if connection.dialect.name == "postgresql":
        return connection.execute(removal.returning(*columns)).all()
    # SQLite has RETURNING only since 3.35. It has one writer at a time, so both statements see the same rows.
    rows = connection.execute(select(*columns).where(*conditions)).all()
    connection.execute(removal)
    return rows
