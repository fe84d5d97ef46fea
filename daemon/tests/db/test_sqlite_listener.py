"""Changes by other processes are found by checking the SQLite file."""

from __future__ import annotations

import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from waiting import LIMIT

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


def test_listener_can_be_closed_during_a_poll(tmp_path: Path) -> None:
    """ssod does this when it stops. Closing a connection that another thread uses crashes the process."""
    database = Database(create_database_engine(f"sqlite:///{tmp_path}/sso.db"))

    def poll_until_closed(listener: SqliteChangeListener, polling: threading.Event) -> None:
        while True:
            listener.poll()
            polling.set()

    with ThreadPoolExecutor(1) as thread:
        for _ in range(200):
            listener, polling = SqliteChangeListener(database), threading.Event()
            polls = thread.submit(poll_until_closed, listener, polling)
            assert polling.wait(LIMIT)
            listener.close()
            with pytest.raises(sqlite3.ProgrammingError, match="closed database"):
                polls.result(LIMIT)
    database.dispose()
