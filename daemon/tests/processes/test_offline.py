"""Real servers lose PostgreSQL, are killed, and start again. The database is then put back, and repaired from their copies."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from postgres import Postgres, running_postgres
from servers import Fleet, Server
from waiting import wait_for

CONFIG = "/v1/applications/app/config"


@pytest.fixture
def own_postgres() -> Iterator[Postgres]:
    with running_postgres() as running:
        yield running


def put(server: Server, name: str, password: str) -> None:
    server.ok("PUT", f"{CONFIG}/{name}", {"properties": {"password": password}})


def read(server: Server, name: str) -> Any:
    return server.call("GET", f"{CONFIG}/{name}?reveal=true")[1]


def copy_of(server: Server) -> Any:
    return server.ok("GET", "/v1/status")["local_copy"]


def ssoctl(server: Server, *arguments: str) -> str:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def test_servers_start_without_the_database_and_bring_back_what_it_has_lost(
    fleet: Callable[..., Fleet], own_postgres: Postgres, tmp_path: Path
) -> None:
    url = own_postgres.url()
    database = url.partition("@/")[2].partition("?")[0]
    m1, m2, s1 = fleet("m1", "m2", "s1", url=url).servers
    put(m1, "db", "old")
    own_postgres.dump(database, tmp_path / "dump")
    assert read(s1, "db")["properties"] == {"password": "old"}
    put(m1, "db", "new")
    put(m1, "made", "later")
    m1.ok("PUT", "/v1/applications/app/unit-credentials/app.service/password", {"config": "made", "field": "password"})
    for server in (m1, m2, s1):
        wait_for(lambda server=server: copy_of(server)["works"] and copy_of(server)["configurations"] == 2, "the copy is current")
    assert "starts, and serves 2 configurations" in ssoctl(s1, "status")

    for server in (m1, m2, s1):
        server.stop(signal.SIGKILL)
    own_postgres.stop()
    for server in (s1, m2):
        server.start()
    for server in (m2, s1):
        answer = wait_for(lambda server=server: (found := read(server, "db")).get("cached_at") and found, f"{server.name} serves")
        assert answer["properties"] == {"password": "new"}
        assert server.call("PUT", f"{CONFIG}/db", {"properties": {"password": "offline"}})[0] == 503
        assert "serving the copy of" in ssoctl(server, "status")
    assert (s1.status()["keyring_borrowed"], s1.status()["can_encrypt"], s1.sealed.exists()) == (True, False, False)

    for server in (m2, s1):
        server.send(signal.SIGSTOP)
    own_postgres.start()
    own_postgres.put_back(database, tmp_path / "dump")
    for server in (m2, s1):
        server.send(signal.SIGCONT)
    m1.remove_local_copy()
    m1.start()
    wait_for(lambda: m1.status()["can_encrypt"] and copy_of(m2)["newer_rows"] == 3, "the standby has noticed the loss")
    assert "docs/runbooks/rolled-back.md" in ssoctl(m2, "check-health")
    printed = ssoctl(m1, "database", "repair", "--newer-rows", "restore")
    assert [line for line in printed.splitlines() if "newer" in line] == [
        f"  wrote back the newer {each}"
        for each in ("configuration app/db", "configuration app/made", "grant app.service/password")
    ]
    assert [read(m1, name)["properties"]["password"] for name in ("db", "made")] == ["new", "later"]
    wait_for(lambda: s1.status()["can_encrypt"] and not copy_of(m2)["newer_rows"], "all is as before")


@pytest.mark.parametrize("options", [["--single-transaction"], []], ids=["one transaction", "step by step"])
def test_restore_that_closes_no_connection_is_reported(
    fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path, options: list[str]
) -> None:
    """The servers have started after the last change, and no request touches the lost row."""
    url = postgres.url()
    database = url.partition("@/")[2].partition("?")[0]
    servers = fleet("m1", "m2", url=url).servers
    postgres.dump(database, tmp_path / "dump")
    put(servers[0], "made", "later")
    for server in reversed(servers):
        server.wait_for_copy_of_a_value()
        server.stop()
        server.start_until_ready()
    for server in servers:
        wait_for(lambda server=server: server.status()["can_encrypt"], f"{server.name} encrypts")

    postgres.restore_into(database, tmp_path / "dump", *options)
    for server in servers:
        wait_for(lambda server=server: copy_of(server)["newer_rows"], f"{server.name} has noticed the loss")
        assert "DATABASE HAS LOST" in ssoctl(server, "status")
    # The module application_config asks this, and must not report that the configuration is absent.
    assert servers[0].refused("DELETE", f"{CONFIG}/made?dry_run=true")["type"] == "database-rolled-back"
    ssoctl(servers[0], "database", "repair", "--newer-rows", "restore")
    assert read(servers[1], "made")["properties"] == {"password": "later"}
