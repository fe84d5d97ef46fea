"""A slow database gets one login at a time, and none stays open. Otherwise, the attempts of many servers would fill it up."""

from __future__ import annotations

import gc
import os
import select as readiness
import signal
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from postgres import Postgres
from sqlalchemy import select
from waiting import wait_for

from ssod.db.database import Database
from ssod.db.engine import create_database_engine, port_probe, primary
from ssod.db.engine.silence import SilenceLimit
from ssod.errors import DatabaseUnavailable
from ssod.system.backoff import Backoff

pytestmark = pytest.mark.medium


@pytest.fixture
def no_garbage_collection() -> Iterator[None]:
    """An idle ssod rarely collects its garbage."""
    gc.disable()
    yield
    gc.enable()


def is_closed_by_client(connection: socket.socket) -> bool:
    connection.settimeout(5)
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    return True


@pytest.mark.usefixtures("no_garbage_collection")
def test_a_login_that_times_out_closes_its_connection() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        database = Database(
            create_database_engine(f"postgresql+psycopg://ssod@127.0.0.1:{silent.getsockname()[1]}/sso?connect_timeout=2")
        )
        with pytest.raises(DatabaseUnavailable, match="no answer to the login within 2 s"):
            database.fetch_all(select(1))
        with silent.accept()[0] as port_probe, silent.accept()[0] as login:
            assert (is_closed_by_client(port_probe), is_closed_by_client(login)) == (True, True)


def count_waiting_connections(server: socket.socket) -> int:
    count = 0
    while readiness.select([server], [], [], 0)[0]:
        server.accept()[0].close()
        count += 1
    return count


def read_error(database: Database) -> str:
    with pytest.raises(DatabaseUnavailable) as refusal:
        database.fetch_all(select(1))
    return refusal.value.detail


def test_callers_share_one_login_and_pause_after_its_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(primary, "LOGIN_BACKOFF", Backoff(600, 600))
    monkeypatch.setattr(port_probe, "PROBE_BACKOFF", Backoff(600, 600))
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(8) as threads:
        url = f"postgresql+psycopg://ssod@127.0.0.1:{silent.getsockname()[1]}/sso?connect_timeout=3"
        database = Database(create_database_engine(url, login_wait=0.05))
        assert "this server keeps waiting for it" in read_error(database)
        wait_for(lambda: all("within 3 s" in each for each in threads.map(read_error, [database] * 8)), "the login has timed out")
        assert "within 3 s" in read_error(database)
        assert count_waiting_connections(silent) == 2  # the probe of the port, and the login


def test_other_hosts_are_asked_while_one_is_silent(postgres: Postgres) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        hosts = f"host=127.0.0.1,{postgres.directory}&port={silent.getsockname()[1]},{postgres.port}"
        database = Database(create_database_engine(f"postgresql+psycopg://ssod@/postgres?{hosts}&connect_timeout=600"))
        assert database.fetch_all(select(1)) == [(1,)]
        database.dispose()


def test_long_work_ends_if_its_backend_freezes(postgres: Postgres) -> None:
    """The statements together take longer than the limit."""
    engine = create_database_engine(postgres.scratch_url())
    with (
        pytest.raises(DatabaseUnavailable, match="has not answered for 2 s"),
        SilenceLimit(engine, 2).enforced(),
        engine.connect() as connection,
    ):
        for _ in range(12):
            backend = connection.exec_driver_sql("SELECT pg_backend_pid(), pg_sleep(0.2)").scalar_one()
        os.kill(backend, signal.SIGSTOP)
        try:
            connection.exec_driver_sql("SELECT 1")
        finally:
            os.kill(backend, signal.SIGCONT)
            has_frozen = True
    assert has_frozen
    engine.dispose()
