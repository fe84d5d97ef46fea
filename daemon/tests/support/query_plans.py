"""Checks the database's plans for its statements. Plans do not depend on how busy the machine is."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import event

from ssod.db.database import Database

# These operations read a whole table or index, or sort what was read.
_FULL_SCAN = re.compile(r"Seq Scan on (\w+)|Bitmap Heap Scan on (\w+)|\bSort\b|^SCAN (\w+)$|TEMP B-TREE", re.MULTILINE)
# These tables have only a few rows, however large the store is.
_SMALL_TABLES = {"environment", "master_key", "next_key", "backup", "role_member"}


class QueryPlans:
    """`growing` contains the statements that take longer with more data, each with the part of the plan that shows it."""

    def __init__(self) -> None:
        self.seen = 0
        self.growing: list[tuple[str, str]] = []


@contextmanager
def record_plans(database: Database) -> Iterator[QueryPlans]:
    """Reads the plan of each statement that searches, just before the statement runs."""
    plans = QueryPlans()
    explain = "EXPLAIN " if database.dialect_name == "postgresql" else "EXPLAIN QUERY PLAN "

    def record_plan(_connection: Any, cursor: Any, statement: str, parameters: Any, _context: Any, is_many: bool) -> None:
        if not statement.lstrip().startswith(("SELECT", "DELETE", "UPDATE", "WITH")) or " FROM " not in statement.replace(
            "\n", " "
        ):
            return
        plans.seen += 1
        with (
            cursor.connection.cursor() if database.dialect_name == "postgresql" else _closing(cursor.connection.cursor()) as another
        ):
            another.execute(explain + statement, parameters[0] if is_many else parameters)
            plan = "\n".join(str(row[-1]) for row in another.fetchall())
        for found in _FULL_SCAN.finditer(plan):
            if not set(found.groups()) & _SMALL_TABLES:
                plans.growing.append((statement, plan))
                break

    event.listen(database.engine, "before_cursor_execute", record_plan)
    try:
        yield plans
    finally:
        event.remove(database.engine, "before_cursor_execute", record_plan)


@contextmanager
def _closing(cursor: Any) -> Iterator[Any]:
    try:
        yield cursor
    finally:
        cursor.close()
