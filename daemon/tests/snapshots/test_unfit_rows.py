"""A row that could not be restored is found before its snapshot counts as saved."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from typing import Any

import msgspec
import pytest
from sqlalchemy import CheckConstraint, Table

from ssod.db import schema as t
from ssod.db.copy import TABLES_IN_COPY_ORDER
from ssod.snapshots.content import Rows
from ssod.snapshots.row_check import RowCheck, UnfitRow

Tables = dict[Table, list[dict[str, Any]]]
VALUES = {"str": "a", "bytes": b"a", "int": 1, "float": 1.0, "bool": True, "datetime": "2026-01-01T00:00:00Z", "dict": {}}


def check(change: Callable[[Tables], object]) -> None:
    """Each table begins with one row, and all references fit."""
    tables = {table: [{c.name: VALUES.get(c.type.python_type.__name__) for c in table.c}] for table in TABLES_IN_COPY_ORDER}
    change(tables)
    with closing(RowCheck()) as rows:
        for table, row in ((each, row) for each in tables for row in tables[each]):
            rows.add(Rows(table.name, list(row), 1, msgspec.Raw(msgspec.json.encode([list(row.values())]))))
        rows.finish()


def test_rows_that_only_look_odd_fit() -> None:
    def change(tables: Tables) -> None:
        tables[t.mapping] += [tables[t.mapping][0] | {"principal": name, "exclusive_id": None} for name in ("A", "a ", "ä" * 300)]
        tables[t.application][0] |= {"contact": "a\0", "flags": {"a": "\0"}}

    check(change)


@pytest.mark.parametrize("table", TABLES_IN_COPY_ORDER, ids=str)
def test_key_that_exists_twice_is_found(table: Table) -> None:
    with pytest.raises(UnfitRow) as found:
        check(lambda tables: tables[table].append(tables[table][0]))
    assert found.value.problem.startswith(f"the table {table.name} has two rows")


def test_account_of_two_principals_is_found() -> None:
    with pytest.raises(UnfitRow) as found:
        check(lambda tables: tables[t.mapping].append(tables[t.mapping][0] | {"principal": "b"}))
    assert "the same exclusive_id, application" in found.value.problem


@pytest.mark.parametrize(
    ("table", "column"), [(table, c.name) for table in TABLES_IN_COPY_ORDER for c in table.c if c.foreign_keys], ids=str
)
def test_reference_to_a_missing_row_is_found(table: Table, column: str) -> None:
    with pytest.raises(UnfitRow) as found:
        check(lambda tables: tables[table][0].update({column: tables[table][0][column] * 2}))
    assert "refers to a missing row" in found.value.problem


@pytest.mark.parametrize(("column", "value"), [("contact", None), ("version", "one"), ("signature", 1)])
def test_missing_value_or_wrong_type_is_found(column: str, value: object) -> None:
    with pytest.raises(UnfitRow) as found:
        check(lambda tables: tables[t.application].append(tables[t.application][0] | {"name": "payroll", column: value}))
    assert (f"application has a row whose {column}" in found.value.problem, found.value.key) == (True, "payroll")
    assert "payroll" not in found.value.problem


def test_schema_has_no_check_constraint_that_is_not_checked() -> None:
    owners = [each for table in TABLES_IN_COPY_ORDER for each in (table, *table.c)]
    assert {str(c.sqltext) for each in owners for c in each.constraints if isinstance(c, CheckConstraint)} == {"one = 1"}
    with pytest.raises(UnfitRow):
        check(lambda tables: tables[t.next_key][0].update(one=2))
