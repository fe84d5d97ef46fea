"""Changes by other processes are found by checking the SQLite file."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import pytest

from ssod.db.change_listener import LineLost, SqliteLine
from ssod.db.changes import Announced, Change
from ssod.db.engine import connect
from ssod.db.environment import Database


def test_check_finds_only_changes_by_other_processes(tmp_path: Path) -> None:
    """The check runs at the same time as the event loop, so this process may write meanwhile."""
    file = tmp_path / "sso.db"
    database = Database(connect(f"sqlite:///{file}"))
    other = sqlite3.connect(file, isolation_level=None)
    line = SqliteLine(database)
    own = Announced()
    own.changes, own.numbers = [Change("role", name="a")], (0, 1)

    line.look()
    other.execute("PRAGMA user_version = 1")  # a write of this process, which announces it
    assert line.own(own) == own.changes
    assert line.hear() == []
    line.look()
    assert line.hear() == []

    other.execute("PRAGMA user_version = 2")
    line.look()
    with pytest.raises(LineLost, match="another process"):
        line.hear()
    line.look()
    assert line.hear() == []
    line.close()
    other.close()
    database.dispose()
