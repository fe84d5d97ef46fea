"""If PostgreSQL is lost, there is an error instead of a wait. When it is back, the same objects work again."""

from __future__ import annotations

import os
import signal
import threading
import time
from collections.abc import Iterator
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from typing import Any

import pytest
from databases import create_schema
from postgres import Postgres
from sqlalchemy import event, text
from waiting import LIMIT, report_seconds

from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.daemon.pollers import DB_POLL_INTERVAL_MASTER
from ssod.db.change_listener import open_change_listener
from ssod.db.database import Database
from ssod.db.engine import connections, create_database_engine
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.servers import ServerRepository
from ssod.errors import DatabaseUnavailable, ServerTooSlow


@pytest.fixture
def url(postgres: Postgres) -> str:
    return postgres.scratch_url()


@pytest.fixture
def database(url: str) -> Iterator[Database]:
    create_schema(url)
    database = Database(create_database_engine(url.replace("ssod@", "ssod:canary-password@")))
    yield database
    database.dispose()


def test_stopped_database_causes_an_error_until_it_is_back(postgres: Postgres, database: Database) -> None:
    """Every repository reports the lost database at once, without the SQL statement and the password. Afterwards everything works
    again.
    """
    environment, servers = EnvironmentRepository(database), ServerRepository(database)
    before = environment.read()
    postgres.stop()
    try:
        began = time.monotonic()
        for use in (environment.read, servers.all, MastershipRepository(database).is_writable, database.read_schema_version):
            with pytest.raises(DatabaseUnavailable) as refusal:
                use()
            assert "SELECT" not in refusal.value.detail
            assert "canary" not in refusal.value.detail
            assert refusal.value.next_step
        report_seconds("all repositories refuse", time.monotonic() - began, target=3)
    finally:
        postgres.start()
    assert environment.read() == before


def test_dropped_connections_are_replaced(postgres: Postgres, database: Database) -> None:
    """If the database restarts between two requests, there is no error."""
    environment = EnvironmentRepository(database)
    before = environment.read()
    postgres.stop()
    postgres.start()
    assert environment.read() == before


def test_refused_connection_ends_no_other_one(postgres: Postgres) -> None:
    postgres.execute("CREATE ROLE limited LOGIN CONNECTION LIMIT 1 IN ROLE ssod")
    database = Database(create_database_engine(postgres.scratch_url().replace("ssod@", "limited@")))
    with database.transaction() as earlier:
        with pytest.raises(DatabaseUnavailable, match="too many connections"):
            database.fetch_all(text("SELECT 1"))
        postgres.execute("ALTER ROLE limited CONNECTION LIMIT 2")
        database.fetch_all(text("SELECT 1"))
        assert earlier.scalar(text("SELECT 1")) == 1
    database.dispose()


def test_unfinished_transaction_is_lost_with_the_database(postgres: Postgres, database: Database) -> None:
    """A change whose commit did not arrive was never made."""
    with pytest.raises(DatabaseUnavailable), database.transaction() as connection:
        connection.execute(text("UPDATE environment SET epoch = 9"))
        postgres.stop()
    postgres.start()
    assert EnvironmentRepository(database).read().epoch == 0


def test_error_names_every_host_that_failed() -> None:
    database = Database(create_database_engine("postgresql+psycopg://ssod@/sso?host=/nowhere/db1,/nowhere/db2"))
    with pytest.raises(DatabaseUnavailable, match=r"/nowhere/db1.*/nowhere/db2"):
        database.read_schema_version()


def test_read_only_database_is_recognized_before_a_change(postgres: Postgres) -> None:
    """A PostgreSQL standby can be read, and reports that it refuses writes."""
    url = postgres.url()
    create_schema(url)
    standby = Database(create_database_engine(url))
    try:
        postgres.execute(f"ALTER DATABASE {standby.engine.url.database} SET default_transaction_read_only = on")
        assert not MastershipRepository(standby).is_writable()
        with pytest.raises(DatabaseUnavailable, match="read-only"):
            MastershipRepository(standby).activate_master("m1", 0, None)
    finally:
        standby.dispose()


@pytest.mark.slow
def test_waiting_for_a_locked_row_times_out(url: str, database: Database) -> None:
    """A session that has locked the environment's row can delay a server only until the lock's time limit."""
    other = Database(create_database_engine(url))
    try:
        with other.transaction() as connection:
            connection.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))  # keep the lock on a slow machine too
            connection.execute(text("UPDATE environment SET epoch = 9"))
            began = time.monotonic()
            with pytest.raises(DatabaseUnavailable, match="lock timeout"):
                MastershipRepository(database).activate_master("m1", 0, None)
            report_seconds("the wait for the lock ends", time.monotonic() - began, target=7)
    finally:
        other.dispose()


def test_error_for_a_missing_database_contains_no_password(postgres: Postgres) -> None:
    """The message contains the driver's first line, but no secrets from the URL."""
    database = Database(create_database_engine(f"postgresql+psycopg://ssod:canary-password@/nothing?host={postgres.directory}"))
    try:
        with pytest.raises(DatabaseUnavailable) as refusal:
            EnvironmentRepository(database).read()
    finally:
        database.dispose()
    assert "nothing" in refusal.value.detail
    assert "canary-password" not in refusal.value.detail


@pytest.mark.slow
def test_write_succeeds_while_a_frozen_server_holds_the_lock(url: str, database: Database) -> None:
    """The database ends the frozen server's transaction before the other server stops waiting."""
    frozen = Database(create_database_engine(url))
    try:
        other = frozen.engine.connect()
        with pytest.raises(ServerTooSlow), frozen.transaction() as connection:
            connection.execute(text("UPDATE environment SET epoch = 9"))
            assert MastershipRepository(database).activate_master("m1", 0, None) == 1
        frozen.fetch_all(text("SELECT 1"))
        with other:
            assert other.scalar(text("SELECT 1")) == 1  # the database was never lost, so this connection stays
    finally:
        frozen.dispose()
    assert EnvironmentRepository(database).read().epoch == 1


def test_lock_of_a_frozen_server_ends_before_the_lease_of_the_master(database: Database) -> None:
    """The master needs the lock to renew its lease."""
    with database.read_only_connection() as connection:
        limit = connection.scalar(text("SELECT setting::int FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'"))
    assert DB_POLL_INTERVAL_MASTER + limit / 1000 < MASTER_LEASE_SECONDS


def test_frozen_session_does_not_keep_the_listeners_thread(database: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """The listener has only one thread. TCP cannot notice a frozen backend, nor a proxy that forwards nothing."""
    frozen: list[int] = []

    def freeze(connection: Any, *_: object) -> None:
        frozen.append(connection.info.backend_pid)
        os.kill(frozen[-1], signal.SIGSTOP)

    event.listen(database.engine, "connect", freeze, insert=True, once=True)
    with ThreadPoolExecutor(1) as thread:
        try:
            with monkeypatch.context() as patch:
                patch.setattr(connections, "SETUP_TIMEOUT", 1.0)
                assert isinstance(thread.submit(open_change_listener, database).exception(LIMIT), DatabaseUnavailable)
            thread.submit(open_change_listener, database).result(LIMIT).close()
        finally:
            os.kill(frozen[0], signal.SIGCONT)


def test_slow_first_connection_does_not_break_the_next_one(database: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """SQLAlchemy learns about the database on its first connection. An error may replace the connections meanwhile."""
    dialect, began, may_end = database.engine.dialect, threading.Event(), threading.Event()
    initialize = dialect.initialize

    def initialize_slowly(connection: Any) -> None:
        began.set()
        may_end.wait(LIMIT)
        initialize(connection)

    monkeypatch.setattr(dialect, "initialize", initialize_slowly)
    with ThreadPoolExecutor(2) as threads:
        reads = [threads.submit(database.read_schema_version)]
        assert began.wait(LIMIT)
        database.replace_connections()
        reads.append(threads.submit(database.read_schema_version))
        wait(reads, timeout=0.5, return_when=FIRST_COMPLETED)  # the second read must not end before the first one
        may_end.set()
        assert reads[0].result(LIMIT) == reads[1].result(LIMIT)
