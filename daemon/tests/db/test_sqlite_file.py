"""A SQLite file that is deleted or replaced while ssod uses it, for example by an older copy."""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest
from databases import create_schema

from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.servers import ServerRepository
from ssod.errors import DatabaseUnavailable

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


@pytest.fixture
def file(tmp_path: Path) -> Path:
    create_schema(f"sqlite:///{tmp_path}/sso.db")
    return tmp_path / "sso.db"


@pytest.fixture
def servers(file: Path) -> Iterator[ServerRepository]:
    database = Database(create_database_engine(f"sqlite:///{file}"))
    yield ServerRepository(database)
    database.dispose()


def test_database_is_refused_when_older_copy_replaces_its_file(file: Path, servers: ServerRepository) -> None:
    copy = file.with_name("copy")
    with closing(sqlite3.connect(file)) as now, closing(sqlite3.connect(copy)) as then:
        now.backup(then)
    servers.enrol("s1", "s1:1", False, NOW)
    os.replace(copy, file)
    for _ in range(2):
        with pytest.raises(DatabaseUnavailable, match="replaced while in use: put it back, or restart ssod"):
            servers.enrol("s2", "s2:1", False, NOW)
    with closing(sqlite3.connect(file)) as restored:  # what was written since then is not mixed into the copy
        assert restored.execute("SELECT name FROM server").fetchall() == []


def test_database_is_refused_while_its_file_is_away(file: Path, servers: ServerRepository) -> None:
    servers.enrol("s1", "s1:1", False, NOW)
    away = file.rename(file.with_name("away"))
    for _ in range(2):
        with pytest.raises(DatabaseUnavailable, match="deleted"):
            servers.all()
    assert not file.exists()
    away.rename(file)
    assert [each.name for each in servers.all()] == ["s1"]
