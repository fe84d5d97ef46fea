"""A change whose caller has got a timeout does not overwrite the caller's next change."""

import asyncio
import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest
from databases import create_schema
from postgres import Postgres
from sqlalchemy import text
from waiting import LIMIT

from ssod.common.executor import BlockingExecutor, database_timeout_error
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.environment import EnvironmentRepository
from ssod.errors import DatabaseUnavailable, SsodError

LATE_CHANGE = text("UPDATE environment SET epoch = 9")


def open_database(url: str) -> Iterator[Database]:
    create_schema(url)
    database = Database(create_database_engine(url))
    yield database
    database.dispose()


@pytest.fixture
def database(postgres: Postgres) -> Iterator[Database]:
    yield from open_database(postgres.scratch_url())


@pytest.fixture
def sqlite(tmp_path: Path) -> Iterator[Database]:
    yield from open_database(f"sqlite:///{tmp_path}/sso.db")


def time_out(write: Callable[[], None], wake: Callable[[], None]) -> None:
    """Call `wake` when `write` has timed out. Returns when `write` has ended."""
    started, ended = threading.Event(), threading.Event()

    def run() -> None:
        started.set()
        try:
            write()
        finally:
            ended.set()

    def on_timeout(seconds: float) -> SsodError | OSError:
        wake()
        return database_timeout_error(seconds)

    async def call(executor: BlockingExecutor) -> None:
        waiting = asyncio.create_task(executor(run))
        await asyncio.sleep(0)
        assert started.wait(LIMIT)  # block the event loop, so that the call cannot time out in the queue
        await waiting

    with closing(BlockingExecutor(1, 0.3, on_timeout)) as executor, pytest.raises(DatabaseUnavailable, match="has not answered"):
        asyncio.run(call(executor))
    assert ended.wait(LIMIT)


@pytest.mark.parametrize("begin", [Database.write_transaction, Database.transaction])
def test_change_on_a_frozen_connection_is_not_repeated(database: Database, begin: Callable) -> None:
    """Both ways to begin take a new connection if theirs is closed."""

    def write() -> None:
        with begin(database) as connection:
            connection.execute(LATE_CHANGE)

    frozen = database.fetch_all(text("SELECT pg_backend_pid()"))[0][0]
    os.kill(frozen, signal.SIGSTOP)
    try:
        time_out(write, database.close_connections)
    finally:
        os.kill(frozen, signal.SIGCONT)
    assert EnvironmentRepository(database).read().epoch == 0


def test_transaction_that_has_begun_is_rolled_back(database: Database) -> None:
    woken = threading.Event()

    def write() -> None:
        with database.transaction() as connection:
            woken.wait(LIMIT)
            connection.execute(LATE_CHANGE)

    time_out(write, woken.set)
    assert EnvironmentRepository(database).read().epoch == 0


def test_no_transaction_begins_in_sqlite(sqlite: Database) -> None:
    woken = threading.Event()

    def write() -> None:
        woken.wait(LIMIT)
        with sqlite.write_transaction() as connection:
            connection.execute(LATE_CHANGE)

    time_out(write, woken.set)
    assert EnvironmentRepository(sqlite).read().epoch == 0
