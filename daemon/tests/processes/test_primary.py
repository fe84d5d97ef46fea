"""Each new connection leads to the primary among the hosts of the URL, directly and through a PgBouncer on each host."""

from __future__ import annotations

import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from typing import NamedTuple

import pytest
from needs import require
from pgbouncer import running_pgbouncer
from pki import Authority
from postgres import Postgres, running_postgres
from servers import Fleet
from sqlalchemy import Engine, text
from sqlalchemy.exc import OperationalError
from waiting import report_seconds, wait_for

from ssod.db.engine import create_database_engine

pytestmark = [pytest.mark.slow, pytest.mark.needs("postgres")]

EMPTY = {"application": "app", "context": "context", "plaintext": ""}


class Hosts(NamedTuple):
    """At the beginning, `first` is the primary. Clients connect to `ports`."""

    first: Postgres
    second: Postgres
    ports: list[int]

    def url(self, *ports: int, host: str = "127.0.0.1") -> str:
        numbers = [str(port) for port in ports or self.ports]
        hosts = f"host={','.join([host] * len(numbers))}&port={','.join(numbers)}"
        return f"postgresql+psycopg://ssod@/postgres?{hosts}&sslmode=verify-full&sslrootcert={self.first.directory}/ca.pem"


@pytest.fixture(params=["direct", "pgbouncer"])
def hosts(request: pytest.FixtureRequest, authority: Authority) -> Iterator[Hosts]:
    with ExitStack() as stack:
        first = stack.enter_context(running_postgres(authority))
        second = stack.enter_context(running_postgres(authority, of=first))
        authority.write(first.directory / "ca.pem")
        ports = [first.port, second.port]
        if request.param == "pgbouncer":
            require("pgbouncer")
            ports = [stack.enter_context(running_pgbouncer(each)) for each in (first, second)]
        made = Hosts(first, second, ports)
        # PgBouncer remembers what PostgreSQL has announced to its first connection.
        for port in ports:
            port_of_new_connection(create_database_engine(made.url(port), no_timeouts=True, restored=True))
        yield made


def port_of_new_connection(engine: Engine) -> int:
    """The port of the PostgreSQL that answers."""
    try:
        with engine.connect() as connection:
            return int(connection.execute(text("SHOW port")).scalar_one())
    finally:
        engine.dispose()


@pytest.mark.parametrize("no_timeouts", [False, True])
def test_connections_follow_a_switchover(hosts: Hosts, no_timeouts: bool) -> None:
    engine = create_database_engine(hosts.url(), no_timeouts=no_timeouts)
    assert port_of_new_connection(engine) == hosts.first.port
    hosts.first.demote()
    with pytest.raises(OperationalError, match=rf"port {hosts.ports[0]} .*standby mode.*port {hosts.ports[1]} .*standby mode"):
        port_of_new_connection(engine)
    hosts.second.promote()
    assert port_of_new_connection(engine) == hosts.second.port


def test_url_cannot_ask_for_a_standby(hosts: Hosts) -> None:
    engine = create_database_engine(hosts.url(*reversed(hosts.ports)) + "&target_session_attrs=standby")
    assert port_of_new_connection(engine) == hosts.first.port


def test_primary_is_found_among_the_addresses_of_one_name(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    """The first address refuses the connection."""
    resolve = socket.getaddrinfo

    def look_up(host: str, port: int | None, *more: int, **named: int) -> list[object]:
        addresses = ["127.0.0.2", "127.0.0.1"] if host == "db" else [host]
        return [found for address in addresses for found in resolve(address, port, *more, **named)]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    with socket.socket() as closed:
        closed.bind(("127.0.0.2", hosts.ports[0]))
        assert port_of_new_connection(create_database_engine(hosts.url(hosts.ports[0], host="db"))) == hosts.first.port


def test_name_without_an_address_is_named_if_no_primary_is_found(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    resolve = socket.getaddrinfo

    def look_up(host: str, port: int | None, *more: int, **named: int) -> object:
        if host == "typo":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, port, *more, **named)

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    primary, standby = (create_database_engine(hosts.url(port, port).replace("127.0.0.1", "typo", 1)) for port in hosts.ports)
    assert port_of_new_connection(primary) == hosts.first.port
    with pytest.raises(OperationalError, match="failed to resolve host 'typo'"):
        port_of_new_connection(standby)


def test_frozen_host_is_skipped(hosts: Hosts) -> None:
    """PgBouncer accepts the login, and would hold the first query for minutes. The error does not name the working standby."""
    engine = create_database_engine(hosts.url(), login_wait=2)
    hosts.first.freeze()
    try:
        with pytest.raises(OperationalError, match=rf"port {hosts.ports[0]} failed: no answer to the login") as refused:
            port_of_new_connection(engine)
        assert "standby" not in str(refused.value)
        hosts.second.promote()
        assert port_of_new_connection(engine) == hosts.second.port
    finally:
        hosts.first.thaw()


def test_last_primary_is_asked_first(hosts: Hosts) -> None:
    """So a lost host does not delay each connection, and a former primary that comes back does not get it."""
    engine = create_database_engine(hosts.url(*reversed(hosts.ports)))
    assert port_of_new_connection(engine) == hosts.first.port
    hosts.second.promote()
    assert port_of_new_connection(engine) == hosts.first.port


def test_servers_use_the_new_primary_after_a_failover(fleet: Callable[..., Fleet], hosts: Hosts) -> None:
    m1, s1 = fleet("m1", "s1", url=hosts.url()).servers
    ciphertext = s1.encrypt(b"value")
    has_replayed = "SELECT bool_and(replay_lsn = pg_current_wal_lsn()) FROM pg_stat_replication"
    wait_for(lambda: hosts.first.value(has_replayed), "the standby has everything")
    hosts.first.stop()
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 503, "s1 misses the database")
    assert s1.decrypt(ciphertext) == b"value"
    hosts.second.promote()
    began = time.monotonic()
    wait_for(lambda: m1.call("PUT", "/v1/applications/app/config/c", {"properties": {"host": "h"}})[0] == 200, "m1 writes")
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 200, "s1 encrypts")
    report_seconds("all servers work again", time.monotonic() - began, target=10)
