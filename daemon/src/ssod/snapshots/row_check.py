"""Checks that the rows of a snapshot fit into a new database.

A database with a damaged index, or one that somebody has changed by hand, can have rows that break its own rules.
"""

import sqlite3
from collections.abc import Iterable
from functools import cache
from typing import Annotated, Any

import msgspec
from sqlalchemy import JSON, Column, PrimaryKeyConstraint, Table, UniqueConstraint

from ssod.db.copy import TABLES_IN_COPY_ORDER
from ssod.snapshots.content import Rows, Start

# The keys stay in memory up to this size, and then go to a temporary file (KiB).
_CACHE_KIB = 16 << 10
_TABLES = {str(table.name): table for table in TABLES_IN_COPY_ORDER}


class UnfitRow(Exception):
    """Anybody may read `problem` in the status, so only `key` names the row."""

    def __init__(self, table: Table, problem: str, key: Iterable[object]) -> None:
        self.problem = f"the table {table.name} {problem}"
        self.key = "/".join(each.hex() if isinstance(each, bytes) else str(each) for each in key)


class RowCheck:
    """Pass each line to `add`, and then call `finish`. Both raise UnfitRow, and sqlite3.Error if the keys cannot be stored."""

    def __init__(self) -> None:
        self._keys = sqlite3.connect("")  # SQLite removes this file by itself
        self._keys.execute(f"PRAGMA cache_size = -{_CACHE_KIB}")
        self._keys.execute("PRAGMA journal_mode = OFF")
        for table in _TABLES.values():
            self._keys.execute(f'CREATE TABLE "{table.name}" ({_quote(_key_columns(table))})')

    def close(self) -> None:
        self._keys.close()

    def add(self, line: Start | Rows) -> None:
        if isinstance(line, Start):
            return
        table = _TABLES[line.table]
        try:
            rows = _decoder(table).decode(line.rows)
        except msgspec.ValidationError:
            raise _find_unfit_value(table, line) from None
        indexes = [line.columns.index(column.name) for column in _key_columns(table)]
        statement = f'INSERT INTO "{table.name}" VALUES ({", ".join("?" * len(indexes))})'  # noqa: S608  our own tables
        self._keys.executemany(statement, ([row[index] for index in indexes] for row in rows))

    def finish(self) -> None:
        for table in _TABLES.values():
            for columns in _unique_keys(table):
                if key := self._first(f"{_select(table, columns)} GROUP BY {_quote(columns)} HAVING count(*) > 1"):
                    raise UnfitRow(table, f"has two rows with the same {', '.join(each.name for each in columns)}", key)
            for reference in table.foreign_key_constraints:
                parent, targets = reference.referred_table, [each.column for each in reference.elements]
                if key := self._first(
                    f"{_select(table, [each.parent for each in reference.elements])} EXCEPT {_select(parent, targets)}"
                ):
                    raise UnfitRow(table, f"has a row that refers to a missing row of {parent.name}", key)

    def _first(self, query: str) -> tuple[object, ...] | None:
        row: tuple[object, ...] | None = self._keys.execute(f"{query} LIMIT 1").fetchone()
        return row


def _unique_keys(table: Table) -> list[list[Column[Any]]]:
    keys = [each for each in table.constraints if isinstance(each, PrimaryKeyConstraint | UniqueConstraint)]
    return [list(each.columns) for each in (*keys, *(index for index in table.indexes if index.unique))]


def _key_columns(table: Table) -> list[Column[Any]]:
    unique = {column.name for key in _unique_keys(table) for column in key}
    return [column for column in table.columns if column.name in unique or column.foreign_keys]


def _quote(columns: Iterable[Column[Any]]) -> str:
    return ", ".join(f'"{column.name}"' for column in columns)


def _select(table: Table, columns: list[Column[Any]]) -> str:
    """A key with a NULL equals no other key, and refers to nothing."""
    condition = " AND ".join(f'"{column.name}" IS NOT NULL' for column in columns)
    return f'SELECT {_quote(columns)} FROM "{table.name}" WHERE {condition}'  # noqa: S608  our own tables


@cache
def _decoder(table: Table) -> msgspec.json.Decoder[Any]:
    row_type: Any = tuple[*map(_value_type, table.columns)]  # type: ignore[misc]
    return msgspec.json.Decoder(list[row_type])


def _value_type(column: Column[Any]) -> Any:
    """Sizes and characters are not checked: a row that only SQLite can store comes from SQLite, and can be restored there."""
    if isinstance(column.type, JSON):
        return Any
    kind: Any = column.type.python_type
    if column.name == "one":  # the schema's only kind of CHECK constraint
        kind = Annotated[int, msgspec.Meta(ge=1, le=1)]
    return kind | None if column.nullable else kind


def _find_unfit_value(table: Table, line: Rows) -> UnfitRow:
    for row in msgspec.json.decode(line.rows):
        values = dict(zip(line.columns, row, strict=True))
        key = [values[column.name] for column in table.primary_key]
        for column in table.columns:
            try:
                msgspec.convert(values[column.name], _value_type(column))
            except msgspec.ValidationError:
                return UnfitRow(table, f"has a row whose {column.name} is missing or of the wrong type", key)
    return UnfitRow(table, "has a row that does not fit the schema", ())
