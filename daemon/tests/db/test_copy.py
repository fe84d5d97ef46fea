"""A copy of an SQLite database in PostgreSQL has the same rows, with the same types."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from postgres import Postgres
from sqlalchemy import Column, Engine, Table, delete, insert, inspect, select, text, update

from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.copy import COPY_BATCH_ROWS, copy_database
from ssod.db.engine import create_database_engine
from ssod.db.migrations import upgrade
from ssod.db.schema_version import read_stored_schema_version
from ssod.errors import DatabaseSchemaRefused, RestoreRefused

BEGAN = datetime(2026, 7, 1, 12, 30, 15, 123456, tzinfo=UTC)


def value(column: Column[Any], number: int) -> object:
    """A value of the column's type. The same number gives the same value, so that references fit."""
    if column.name == "one":
        return 1
    if column.nullable and number % 2:
        return None
    values: dict[str, object] = {
        "INTEGER": number,
        "BIGINT": 2**40 + number,
        "DOUBLE": number + 0.1,
        "BOOLEAN": number % 3 == 0,
        "DATETIME": BEGAN + timedelta(days=number),
        "JSON": {"ключ": [None, True, number, "'\"\\"]},
        "BLOB": number.to_bytes(16, "big"),
        "TEXT": f"é\n{number}",
    }
    return values.get(str(column.type), f"ü {number}")


def fill(engine: Engine) -> None:
    with engine.begin() as connection:
        for table in t.metadata.sorted_tables:
            connection.execute(delete(table))
            numbers = range(1 if "one" in table.c else 2 * COPY_BATCH_ROWS + 1)
            connection.execute(insert(table), [{each.name: value(each, number) for each in table.c} for number in numbers])
        connection.execute(update(t.environment).values(roster="of the old database"))


def rows(engine: Engine, table: Table) -> list[tuple[object, ...]]:
    with engine.connect() as connection:
        found = connection.execute(select(table)).all()
    return sorted((tuple(as_utc(each) if isinstance(each, datetime) else each for each in row) for row in found), key=repr)


@pytest.fixture
def old(tmp_path: Path) -> Iterator[Engine]:
    engine = create_database_engine(f"sqlite:///{tmp_path}/sso.db")
    yield engine
    engine.dispose()


@pytest.fixture
def new(postgres: Postgres) -> Iterator[Engine]:
    """The target database. Like many hosts, it has a time zone other than UTC."""
    engine = create_database_engine(f"{postgres.scratch_url()}&options=-c%20timezone%3DAsia/Tokyo", no_timeouts=True)
    yield engine
    engine.dispose()


def test_copy_has_the_same_rows_in_every_table(old: Engine, new: Engine) -> None:
    upgrade(old)
    fill(old)
    copy_database(old, new)
    for table in t.metadata.sorted_tables:
        if table not in (t.tolerance, t.snapshot_place):
            assert rows(new, table) == rows(old, table), table.name
    with new.connect() as connection:
        assert read_stored_schema_version(connection).revision == t.REVISION
    assert inspect(new).get_sequence_names() == [], "a copy would have to set the next number of a sequence"


def test_copy_migrates_an_older_database(old: Engine, new: Engine) -> None:
    upgrade(old, "0002")
    with old.connect() as connection:
        environment = connection.execute(text("SELECT id FROM environment")).scalar()
    copy_database(old, new)
    assert [row[1] for row in rows(new, t.environment)] == [environment]


def test_copy_refuses_a_database_that_has_tables(old: Engine, new: Engine) -> None:
    upgrade(old)
    upgrade(new)
    before = rows(new, t.environment)
    with pytest.raises(RestoreRefused, match="already"):
        copy_database(old, new)
    assert rows(new, t.environment) == before


def test_copy_refuses_other_files_and_newer_schemas(old: Engine, new: Engine) -> None:
    with pytest.raises(DatabaseSchemaRefused, match="not an SSO database"):
        copy_database(old, new)
    upgrade(old)
    with old.begin() as connection:
        connection.execute(text("UPDATE alembic_version SET version_num = '9999'"))
        connection.execute(text("UPDATE tolerance SET version = '99.1'"))
    with pytest.raises(DatabaseSchemaRefused, match="schema 9999") as refused:
        copy_database(old, new)
    assert refused.value.next_step == "use the ssoctl of ssod 99.1"


def test_copy_names_the_entry_that_postgresql_cannot_store(old: Engine, new: Engine) -> None:
    upgrade(old)
    with old.begin() as connection:
        row = {column.name: value(column, 0) for column in t.application.c}
        connection.execute(insert(t.application), row | {"name": "payroll", "contact": "a\0b"})
    with pytest.raises(RestoreRefused, match="application payroll contains a NUL"):
        copy_database(old, new)


def test_failed_copy_leaves_the_new_database_empty(old: Engine, new: Engine) -> None:
    """PostgreSQL refuses a value that is longer than its column. SQLite does not."""
    upgrade(old)
    with old.begin() as connection:
        connection.execute(insert(t.role_member), {"role": "r" * 41, "principal": "group:a"})
    with pytest.raises(Exception, match="too long"):
        copy_database(old, new)
    assert inspect(new).get_table_names() == []
