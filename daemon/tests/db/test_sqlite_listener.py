"""Changes by other processes are found by checking the SQLite file."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import pytest

from ssod.db.change_listener import ChangesMissed, SqliteChangeListener
from ssod.db.changes import Change, TransactionChanges
from ssod.db.database import Database
from ssod.db.engine import create_database_engine


def test_check_finds_only_changes_by_other_processes(tmp_path: Path) -> None:
    """The check runs at the same time as the event loop, so this process may write meanwhile."""
    file = tmp_path / "sso.db"
    database = Database(create_database_engine(f"sqlite:///{file}"))
    other = sqlite3.connect(file, isolation_level=None)
    line = SqliteChangeListener(database)
    own = TransactionChanges()
    own.changes, own.counters = [Change("role", name="a")], (0, 1)

    line.poll()
    other.execute("PRAGMA user_version = 1")  # a write of this process, which announces it
    assert line.on_local_commit(own) == own.changes
    assert line.receive() == []
    line.poll()
    assert line.receive() == []

    other.execute("PRAGMA user_version = 2")
    line.poll()
    with pytest.raises(ChangesMissed, match="another process"):
        line.receive()
    line.poll()
    assert line.receive() == []
    line.close()
    other.close()
    database.dispose()
