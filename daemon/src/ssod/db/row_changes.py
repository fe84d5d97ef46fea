"""Collects changes of rows in several tables, and sends them to PostgreSQL as one statement."""

import json
from collections import defaultdict
from collections.abc import Mapping
from functools import cache
from typing import Any, Literal, NamedTuple

import msgspec
from sqlalchemy import JSON, Column, Executable, LargeBinary, Table, bindparam, delete, insert
from sqlalchemy.dialects import sqlite

from ssod.db.bulk import postgresql_type
from ssod.db.change_records import list_unsent_records
from ssod.db.changes import NOTIFY_SQL, Change, announce_changes, prepare_notifications
from ssod.db.signing.connection import SigningConnection


class _Operation(NamedTuple):
    """`columns` are those that each of its rows names."""

    verb: Literal["insert", "put", "delete"]
    table: Table
    columns: tuple[str, ...]


class RowChanges:
    """Change each row at most once before `send`, because PostgreSQL makes these changes at the same time. SQLite makes them in the
    order in which each kind first occurs, so add a row before the rows that refer to it, and delete it after them.
    """

    def __init__(self) -> None:
        self._rows: defaultdict[_Operation, list[Mapping[str, Any]]] = defaultdict(list)
        self._changes: list[Change] = []
        self._encoded: dict[_Operation, str] = {}

    def __bool__(self) -> bool:
        return bool(self._rows or self._changes)

    def insert(self, table: Table, row: Mapping[str, Any]) -> None:
        self._rows[_Operation("insert", table, tuple(row))].append(row)

    def put(self, table: Table, row: Mapping[str, Any]) -> None:
        """Insert the row, or replace the one with its primary key."""
        self._rows[_Operation("put", table, tuple(row))].append(row)

    def delete(self, table: Table, where: Mapping[str, Any]) -> None:
        """Delete the rows with these values. `COLUMN_from` and `COLUMN_to` are the ends of a range."""
        self._rows[_Operation("delete", table, tuple(where))].append(where)

    def encode_ahead(self) -> None:
        """Spare `send` most of its work for PostgreSQL. Until then, add no row to a table that has some."""
        self._encoded = {operation: _encode(operation, rows) for operation, rows in self._rows.items()}

    def add_to_column(self, table: Table, column: str, amount: int) -> None:
        """Change a number in all rows for this table."""
        for operation, rows in self._rows.items():
            if operation.table is table:
                rows[:] = [{**row, column: row[column] + amount} for row in rows]
                self._encoded.pop(operation, None)

    def announce(self, *changes: Change) -> None:
        self._changes += changes

    def send(self, connection: SigningConnection) -> None:
        """This also records the rows that the transaction has signed or deleted. Raises DatabaseRolledBack."""
        for table, record in list_unsent_records(connection):
            self.put(table, record)
        rows, changes, self._rows, self._changes = self._rows, self._changes, defaultdict(list), []
        if connection.dialect.name != "postgresql":
            for operation, each in rows.items():
                connection.execute(_sqlite_statement(operation), each)
            if changes:
                announce_changes(connection, *changes)
        elif rows or changes:
            # The driver needs far less time for one JSON text than for an array of each column.
            parameters = [self._encoded.pop(operation, "") or _encode(operation, each) for operation, each in rows.items()]
            connection.exec_driver_sql(
                _postgresql_statement(tuple(rows)), (*parameters, prepare_notifications(connection, changes))
            )


@cache
def _json_columns(table: Table) -> list[str]:
    return [column.name for column in table.c if isinstance(column.type, JSON)]


def _encode(operation: _Operation, rows: list[Mapping[str, Any]]) -> str:
    if nested := _json_columns(operation.table):  # as ASCII, which every encoding of a database has
        rows = [{**row, **{name: json.dumps(row[name]) for name in nested if name in row}} for row in rows]
    return msgspec.json.encode(rows).decode()


def _column_and_comparison(table: Table, name: str) -> tuple[Column[Any], str]:
    for suffix, comparison in (("_from", ">="), ("_to", "<=")):
        if name not in table.c and name.endswith(suffix):
            return table.c[name.removesuffix(suffix)], comparison
    return table.c[name], "="


@cache
def _sqlite_statement(operation: _Operation) -> Executable:
    verb, table, names = operation
    if verb == "insert":
        return insert(table)
    if verb == "put":
        statement = sqlite.insert(table)
        changed = {name: statement.excluded[name] for name in names if not table.c[name].primary_key}
        return statement.on_conflict_do_update(index_elements=list(table.primary_key), set_=changed)
    compared = {name: _column_and_comparison(table, name) for name in names}
    return delete(table).where(*(column.bool_op(how)(bindparam(name)) for name, (column, how) in compared.items()))


@cache
def _postgresql_statement(operations: tuple[_Operation, ...]) -> str:
    parts = ", ".join(f"part{number} AS ({_postgresql_part(each)})" for number, each in enumerate(operations))
    return f"WITH {parts} {NOTIFY_SQL}" if parts else NOTIFY_SQL


def _postgresql_part(operation: _Operation) -> str:
    verb, table, names = operation
    declared, values, conditions = [], [], []
    for name in names:
        column, comparison = _column_and_comparison(table, name)
        as_text = {LargeBinary: f"decode(n.{name}, 'base64')", JSON: f"n.{name}::json"}.get(type(column.type))
        declared.append(f"{name} {'text' if as_text else postgresql_type(column)}")
        values.append(as_text or f"n.{name}")
        conditions.append(f"r.{column.name} {comparison} {values[-1]}")
    source = f"json_to_recordset(%s::json) AS n({', '.join(declared)})"
    if verb == "delete":
        return f"DELETE FROM {table.name} AS r USING {source} WHERE {' AND '.join(conditions)}"  # noqa: S608  our own tables
    sql = f"INSERT INTO {table.name} ({', '.join(names)}) SELECT {', '.join(values)} FROM {source}"  # noqa: S608
    if verb == "put":
        changed = ", ".join(f"{name} = excluded.{name}" for name in names if not table.c[name].primary_key)
        sql += f" ON CONFLICT ({', '.join(table.primary_key.columns.keys())}) DO UPDATE SET {changed}"
    return sql
