"""Certificates are renewed and the CA is replaced with reloads. No process restarts, and no handshake fails."""

from __future__ import annotations

import signal
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path

import pytest
from databases import create_schema
from pki import Authority
from postgres import Postgres
from servers import Fleet, Server, client_context
from waiting import LIMIT, wait_for


@pytest.fixture
def fleet(tmp_path: Path, authority: Authority, postgres: Postgres) -> Iterator[Fleet]:
    url = postgres.url()
    create_schema(url)
    made = Fleet(tmp_path, authority, url)
    made.add("m1", "m2", "s1", refresh=1)
    try:
        made.make_ready()
        yield made
    finally:
        made.stop()


def replace_file(content: bytes, target: Path) -> None:
    """Replace the file atomically, as the role does. Readers find either the old or the new content."""
    new = target.with_name(f"{target.name}.new")
    new.write_bytes(content)
    new.replace(target)


def install(server: Server, authority: Authority, scratch: Path, *, days: float = 1.0) -> None:
    """Replace the server's certificate by one from this CA."""
    scratch.mkdir(exist_ok=True)
    for old, new in zip(server.files, authority.issue(scratch, server.name, days=days), strict=True):
        replace_file(new.read_bytes(), old)


def trust(server: Server, *authorities: Authority) -> None:
    files = [authority.write(server.root / "one.pem").read_bytes() for authority in authorities]
    replace_file(b"".join(files), server.ca)


@contextmanager
def handshakes(servers: list[Server]) -> Iterator[list[str]]:
    """Each server repeatedly connects to each other one with its current certificate files."""
    failed: list[str] = []
    over = threading.Event()
    counted = 0

    def knock() -> None:
        nonlocal counted
        while not over.is_set():
            for client in servers:
                for server in servers:
                    try:
                        # The client uses its own list of trusted CAs, and not that of the other server.
                        status = server.exchange("GET", "/v1/health", files=client.files, ca=client.ca)[0].status
                        if status != 200:
                            failed.append(f"{client.name} to {server.name}: {status}")
                    except OSError as error:
                        failed.append(f"{client.name} to {server.name}: {error}")
                    counted += 1

    thread = threading.Thread(target=knock)
    thread.start()
    try:
        yield failed
        before = counted
        wait_for(lambda: counted > before + len(servers) ** 2, "everybody has knocked once more")
    finally:
        over.set()
        thread.join()


def reload(server: Server) -> None:
    said = server.log.read_text().count("event='reloaded'")
    server.send(signal.SIGHUP)
    wait_for(lambda: server.log.read_text().count("event='reloaded'") > said, f"{server.name} has reloaded")


def ask_health(connection: HTTPConnection) -> tuple[int, str | None]:
    connection.request("GET", "/v1/health")
    response = connection.getresponse()
    response.read()
    return response.status, response.getheader("Connection")


def test_reload_ends_an_idle_connection_without_warning_only_if_its_ca_is_removed(fleet: Fleet, tmp_path: Path) -> None:
    """A client does not repeat a request that it has sent on a connection that was closed."""
    server, other = fleet["s1"], Authority("another CA")
    trust(server, fleet.authority, other)
    reload(server)
    ours, theirs = server.connection(server.files), server.connection(other.issue(tmp_path, "program", ssod=False))
    assert [ask_health(ours), ask_health(theirs)] == [(200, None)] * 2
    reload(server)
    assert [ask_health(ours), ask_health(theirs)] == [(200, "close")] * 2
    assert [ask_health(ours), ask_health(theirs)] == [(200, None)] * 2  # on new connections
    trust(server, fleet.authority)
    reload(server)
    assert ask_health(ours) == (200, "close")
    assert theirs.sock.recv(1) == b""
    theirs.close()


def test_handshake_that_ends_after_a_reload_does_not_keep_the_old_cas(fleet: Fleet) -> None:
    server = fleet["s1"]
    with socket.create_connection(("127.0.0.1", server.port), LIMIT) as plain:
        server.exchange("GET", "/v1/health", files=server.files)  # ssod has accepted the earlier connection too
        reload(server)
        connection = server.connection(server.files)
        connection.sock = client_context(server.ca, server.files).wrap_socket(plain, server_hostname=server.name)
        assert ask_health(connection) == (200, "close")


def test_ca_is_replaced_without_a_failed_handshake(fleet: Fleet, tmp_path: Path) -> None:
    """First both CAs are trusted, then all servers use certificates from the new one, and then the old one is removed."""
    old, new = fleet.authority, Authority("the next CA")
    servers = fleet.servers
    pids = [server.process.pid for server in servers if server.process is not None]
    first = {server.name: server.status()["certificate"] for server in servers}
    assert all(each["authorities"] == [each["issuer"]] for each in first.values())
    with handshakes(servers) as failed:
        for server in servers:
            trust(server, old, new)
            reload(server)
        assert all(len(server.status()["certificate"]["authorities"]) == 2 for server in servers)
        for server in servers:
            # A host's two files are not replaced at the same moment. A client that reads them in between tries again.
            install(server, new, tmp_path / "new")
            reload(server)
        for server in servers:
            trust(server, new)
            reload(server)
    shown = [server.status()["certificate"] for server in servers]
    assert all(each["authorities"] == [each["issuer"]] for each in shown)
    assert {each["issuer"] for each in shown}.isdisjoint(each["issuer"] for each in first.values())
    assert [each for each in failed if "KEY_VALUES_MISMATCH" not in each] == []
    assert pids == [server.process.pid for server in servers if server.process is not None]
    assert all(server.status()["can_encrypt"] for server in servers)
    stale = old.issue(tmp_path, "m2")
    # TLS 1.3 refuses a client only after the handshake, so the alert may be lost with the connection.
    with pytest.raises(OSError, match=r"alert|certificate|closed|reset by peer|Broken pipe|EOF occurred"):
        fleet["m1"].exchange("GET", "/v1/health", files=stale)


def test_expiring_certificate_is_reported_until_it_is_renewed(fleet: Fleet, tmp_path: Path) -> None:
    """The status, its text and the metrics report it. The renewed certificate takes effect with a reload."""
    s1 = fleet["s1"]

    def metric(name: str) -> float:
        lines = s1.exchange("GET", "/metrics")[1].decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))

    assert (s1.status()["certificate"]["days_left"], metric("ssod_certificate_expires_soon")) == (0, 1.0)
    assert "its certificate expires in 0 days" in s1.status()["sentence"]
    serial = s1.status()["certificate"]["serial"]
    install(s1, fleet.authority, tmp_path / "renewed", days=300.5)
    reload(s1)
    assert s1.status()["certificate"]["serial"] != serial
    assert (s1.status()["certificate"]["days_left"], metric("ssod_certificate_days_left")) == (300, 300.0)
    assert metric("ssod_certificate_expires_soon") == 0.0
    assert s1.status()["sentence"].startswith("attached")
    assert "certificate" not in s1.status()["sentence"]
