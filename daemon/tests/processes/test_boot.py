"""After a power cut, services get their values although their host boots before the database and the master."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import pytest
from postgres import Postgres, running_postgres
from servers import Fleet, Server
from units import ask
from waiting import LIMIT, wait_for

pytestmark = pytest.mark.needs("root", "control groups")

Load = Callable[[Server], Future[bytes | None]]


@pytest.fixture
def database() -> Iterator[Postgres]:
    with running_postgres() as postgres:
        yield postgres


@pytest.fixture
def powered_off(database: Postgres, fleet: Callable[..., Fleet]) -> Fleet:
    """m1, m2 and s1 after a power cut, without their local copies. job.service may load a password."""
    made = fleet("m1", "m2", "s1", url=database.url())
    made["m1"].ok("PUT", "/v1/applications/app/config/in", {"properties": {"password": "sesame"}})
    made["m1"].ok("PUT", "/v1/applications/app/unit-credentials/job.service/password", {"config": "in", "field": "password"})
    made.stop()
    database.stop()
    for server in made.servers:
        server.remove_local_copy()
    return made


@pytest.fixture
def load() -> Iterator[Load]:
    """Starts job.service on a server, and returns when its request waits."""
    with ThreadPoolExecutor() as pool:

        def begin(server: Server) -> Future[bytes | None]:
            loading = pool.submit(ask, server.credentials_socket, "job.service", "password")
            wait_for(lambda: "a unit waits for a credential" in server.log.read_text(), "the request waits")
            return loading

        yield begin


def test_units_wait_for_the_database_and_on_a_plain_server_for_a_standby(
    powered_off: Fleet, database: Postgres, load: Load
) -> None:
    _, m2, s1 = powered_off.servers
    on_plain = load(s1.start())
    database.start()
    wait_for(lambda: s1.status()["master"] == "m1", "s1 has read the database")
    assert not on_plain.done()
    m2.start()
    assert on_plain.result(LIMIT) == b"sesame"


def test_waiting_unit_gets_an_error_and_no_empty_value_if_ssod_is_killed(powered_off: Fleet, load: Load) -> None:
    loading = load(powered_off["s1"].start())
    powered_off["s1"].stop(signal.SIGKILL)
    with pytest.raises(subprocess.CalledProcessError):
        loading.result(LIMIT)


@pytest.mark.parametrize(
    ("words", "line"),
    [(["exec", "app", "in", "--", "printenv", "PASSWORD"], "sesame"), (["config", "watch", "app", "in"], "watching")],
    ids=["exec", "watch"],
)
def test_commands_of_services_wait_for_the_start(powered_off: Fleet, database: Postgres, words: list[str], line: str) -> None:
    command = [sys.executable, "-m", "ssod.cli", "--socket", powered_off["s1"].start().socket, *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as running:
        try:
            assert running.stdout is not None
            assert running.stderr is not None
            assert "waiting for up to" in running.stderr.readline()
            database.start()
            powered_off["m1"].start()
            assert running.stdout.readline().endswith(f"{line}\n")
        finally:
            running.kill()
