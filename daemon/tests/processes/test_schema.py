"""Real servers with a database of another version. They work if the schema supports them. Otherwise they stop and say what to
do.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import forked
import pytest
from pki import Authority
from servers import Fleet, Server
from sqlalchemy import text
from waiting import LIMIT, wait_for

from ssod import __version__
from ssod.db.engine import create_database_engine
from ssod.db.migrations import upgrade
from ssod.db.schema import REVISION

FleetFactory = Callable[..., Fleet]


@pytest.fixture(params=["sqlite", "postgresql"])
def empty_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    if request.param == "postgresql":
        return str(request.getfixturevalue("postgres").url())
    return f"sqlite:///{tmp_path}/sso.db"


def upgrade_to_future_schema(url: str, revision: str, oldest: str) -> None:
    """Change the database as a newer ssod (99.1) would. It has an additional column that this version does not use."""
    engine = create_database_engine(url)
    try:
        with engine.begin() as connection:
            connection.execute(text("ALTER TABLE environment ADD COLUMN of_a_newer_version VARCHAR(20)"))
            connection.execute(text("UPDATE alembic_version SET version_num = :to"), {"to": revision})
            connection.execute(text("UPDATE tolerance SET oldest = :oldest, version = '99.1'"), {"oldest": oldest})
    finally:
        engine.dispose()


def start_and_wait(server: Server) -> None:
    server.stop()
    server.start()
    wait_for(lambda: server.status()["can_encrypt"], f"{server.name} can encrypt")


def test_servers_work_with_a_newer_compatible_schema(fleet: FleetFactory, empty_url: str) -> None:
    """Existing ciphertexts can be decrypted, master and standby restart, and each can decrypt what the other has encrypted."""
    servers = fleet("m1", "s1", url=empty_url)
    m1, s1 = servers["m1"], servers["s1"]
    before = m1.encrypt(b"before")
    upgrade_to_future_schema(empty_url, "9999", REVISION)
    assert s1.decrypt(m1.encrypt(b"while they run")) == b"while they run"
    start_and_wait(s1)
    assert s1.decrypt(before) == b"before"
    start_and_wait(m1)
    wait_for(lambda: s1.status()["can_encrypt"], "s1 has its master again")
    assert m1.decrypt(s1.encrypt(b"after")) == b"after"


def test_status_says_when_an_older_schema_was_restored_under_a_running_server(fleet: FleetFactory, empty_url: str) -> None:
    """site.yml migrates only if the status does not say that the schema fits."""
    m1 = fleet("m1", url=empty_url)["m1"]
    assert m1.ok("GET", "/v1/status")["database"]["schema_fits"] is True
    engine = create_database_engine(empty_url)
    with engine.begin() as connection:
        connection.execute(text("UPDATE alembic_version SET version_num = '0010'"))
    engine.dispose()
    assert m1.ok("GET", "/v1/status")["database"]["schema_fits"] is False


def last_message(server: Server) -> str:
    """The last message of a server that stops during its start."""
    assert server.process is not None
    assert server.process.wait(LIMIT) == 2
    server.process = None
    return server.log.read_text()


def test_start_fails_with_a_newer_incompatible_schema(fleet: FleetFactory, empty_url: str) -> None:
    """The message names both versions, and says what to install."""
    m1 = fleet("m1", url=empty_url)["m1"]
    m1.stop()
    upgrade_to_future_schema(empty_url, "9999", "9998")
    m1.start(wait=False)
    words = last_message(m1)
    assert "by ssod 99.1" in words
    assert f"this is ssod {__version__}" in words
    assert "install ssod 99.1" in words
    assert not Path(m1.socket).exists()


def test_server_checks_the_schema_when_the_database_comes_back(fleet: FleetFactory, tmp_path: Path) -> None:
    """A server starts without the database, because it may have cached values. If the database later turns out to be incompatible,
    the server stops.
    """
    url = f"sqlite:///{tmp_path}/sso.db"
    m1 = fleet("m1", url=url)["m1"]
    m1.stop()
    upgrade_to_future_schema(url, "9999", "9998")
    there, away = tmp_path / "sso.db", tmp_path / "away.db"
    there.rename(away)
    there.mkdir()
    m1.start()
    there.rmdir()
    away.rename(there)
    assert "install ssod 99.1" in last_message(m1)


@pytest.fixture
def unstarted_servers(tmp_path: Path, authority: Authority, empty_url: str) -> Iterator[list[Server]]:
    """Three servers of a new environment with an empty database."""
    servers = [Server(tmp_path, authority, name, empty_url) for name in ("m1", "m2", "m3")]
    yield servers
    for server in servers:
        server.stop()


@pytest.mark.parametrize("before", [None, f"{int(REVISION) - 1:04}"])
def test_simultaneous_migrations_change_the_schema_once(
    unstarted_servers: list[Server], empty_url: str, before: str | None
) -> None:
    """Each runs `ssoctl database migrate` before it starts, as the role does. One of them changes the database, and all start."""
    if before is not None:
        engine = create_database_engine(empty_url)
        try:
            upgrade(engine, before)
        finally:
            engine.dispose()
    command = [sys.executable, "-m", "ssod.cli", "database", "migrate", "--config"]
    running = [forked.Popen([*command, str(server.config)], stdout=subprocess.PIPE, text=True) for server in unstarted_servers]
    words = []
    for process in running:
        out, _ = process.communicate(timeout=60)
        assert process.returncode == 0
        words.append(out.split()[-1])
    assert sorted(words) == ["changed", "unchanged", "unchanged"]
    for server in unstarted_servers:
        server.start(wait=False)
    for server in unstarted_servers:
        server.wait_until_it_answers()
