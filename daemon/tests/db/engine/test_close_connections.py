"""One thread closes connections while others open new ones. Both happen at the same time when the database has moved."""

from __future__ import annotations

import select
import sys
import threading
import time
from collections.abc import Iterator

import pytest
from db_connect import connect_with_long_timeouts
from postgres import Postgres
from waiting import LIMIT, wait_for

from ssod.db.change_listener import ChangesMissed, PostgresChangeListener
from ssod.db.changes import CHANGE_NOTIFY_CHANNEL
from ssod.db.database import ConnectionLost, Database
from ssod.db.engine import create_database_engine

# ALIVE connections are closed while MADE others are opened. That takes a while. PostgreSQL allows only 100 connections.
ALIVE, MADE = 60, 40


@pytest.fixture
def database(postgres: Postgres) -> Iterator[Database]:
    """Threads switch as often as possible."""
    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-6)
    made = Database(connect_with_long_timeouts(postgres.scratch_url()))
    yield made
    made.dispose()
    sys.setswitchinterval(interval)


@pytest.fixture
def listeners(database: Database) -> Iterator[list[PostgresChangeListener]]:
    """Each has its own connection."""
    made = [PostgresChangeListener(database) for _ in range(ALIVE)]
    yield made
    for line in made:
        line.close()


def test_connections_can_be_opened_while_older_ones_are_closed(database: Database, listeners: list[PostgresChangeListener]) -> None:
    """Neither thread fails. All older connections are closed, and no new one."""
    failed: list[Exception] = []

    def make() -> None:
        try:
            for _ in range(MADE):
                PostgresChangeListener(database).close()
        except Exception as error:
            failed.append(error)

    before = time.monotonic()
    maker = threading.Thread(target=make)
    maker.start()
    try:
        while maker.is_alive():
            database.close_connections(before)
    finally:
        maker.join()
    assert failed == []
    database.close_connections(before)
    for line in listeners:
        with pytest.raises(ChangesMissed):
            line.receive()


def test_reader_notices_a_lost_connection_with_the_last_message(postgres: Postgres) -> None:
    """An event loop may report a broken connection only once. If the reader then read only the last message, it would never notice
    the loss.
    """
    database = Database(create_database_engine(postgres.scratch_url()))
    line = PostgresChangeListener(database)
    end_those_who_listen = """
        SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE query LIKE 'LISTEN%%' AND datname = current_database()
    """
    with database.transaction() as connection:
        connection.exec_driver_sql(end_those_who_listen)
    ended = select.poll()
    ended.register(line.descriptor(), select.POLLHUP)
    assert ended.poll(10_000)
    with pytest.raises(ChangesMissed):
        line.receive()
    line.close()
    database.dispose()


def test_closing_older_connections_does_not_lead_to_closing_newer_ones(postgres: Postgres) -> None:
    """With slow commits, some transaction always ran during a closing. Its failure then caused the next closing."""
    database = Database(create_database_engine(postgres.scratch_url()))
    with pytest.raises(ConnectionLost), database.transaction() as closed:
        before, newer = time.monotonic(), PostgresChangeListener(database)
        database.close_connections(before)
        closed.exec_driver_sql("SELECT 1")
    with database.transaction() as latest:
        latest.exec_driver_sql("SELECT 1")
    assert newer.receive() == []
    newer.close()
    database.dispose()


def test_heartbeat_hides_no_notification_and_must_be_answered(postgres: Postgres) -> None:
    database = Database(create_database_engine(postgres.scratch_url()))
    listener = PostgresChangeListener(database)
    listener.send_heartbeat()
    assert select.select([listener.descriptor()], [], [], LIMIT)[0]
    with database.transaction() as connection:
        connection.exec_driver_sql(f"NOTIFY {CHANGE_NOTIFY_CHANNEL}, 'from a later version'")
    with pytest.raises(ChangesMissed, match="unknown to this version"):
        wait_for(listener.receive, "the notification has arrived")
    listener.send_heartbeat()
    with pytest.raises(ChangesMissed, match="does not answer"):
        listener.send_heartbeat()
    listener.close()
    database.dispose()
