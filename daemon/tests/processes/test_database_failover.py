"""The SSO database is behind an address that moves to another host. ssod uses it again as soon as it answers there, without a
restart.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress

import pytest
from floating import FloatingAddress
from pki import Authority
from postgres import Postgres
from servers import Fleet
from sqlalchemy import select
from waiting import LIMIT, report_seconds, wait_for

from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable

pytestmark = pytest.mark.needs("postgres")

EMPTY = {"application": "app", "context": "context", "plaintext": ""}


class Pair:
    """A primary and its standby, with an address that leads to the primary."""

    def __init__(self, authority: Authority) -> None:
        self.primary = Postgres(authority)
        self.primary.start()
        self.primary.execute("CREATE DATABASE sso")
        self.standby = Postgres(authority, of=self.primary)
        self.standby.start()
        self.address = FloatingAddress(self.primary.port)
        ca = authority.write(self.primary.directory / "ca.pem")
        self.url = f"postgresql+psycopg://ssod@127.0.0.1:{self.address.port}/sso?sslmode=verify-full&sslrootcert={ca}"

    def has_replayed(self) -> bool:
        """Whether the standby has all data, as with synchronous replication."""
        return self.primary.value("SELECT bool_and(replay_lsn = pg_current_wal_lsn()) FROM pg_stat_replication") is True

    def remove(self) -> None:
        self.address.close()
        self.standby.remove()
        self.primary.remove()


@pytest.fixture
def pair(authority: Authority) -> Iterator[Pair]:
    made = Pair(authority)
    try:
        yield made
    finally:
        made.remove()


@pytest.mark.slow
def test_servers_reconnect_when_the_address_moves_to_the_new_primary(fleet: Callable[..., Fleet], pair: Pair) -> None:
    """The old primary does not answer any more, but its connections stay open. This is the worst way to lose a host."""
    m1, s1 = fleet("m1", "s1", url=pair.url).servers
    m1.ok("PUT", "/v1/applications/app/config/c", {"properties": {"host": "h"}})
    ciphertext = s1.encrypt(b"value")
    wait_for(pair.has_replayed, "the standby has everything")
    pair.address.lead_to(None)
    # The cluster needs some time to promote the standby and to move the address.
    deadline = time.monotonic() + 4
    wait_for(lambda: time.monotonic() > deadline, "the failover")
    # First the address leads to a standby. It answers, but is not the SSO database yet.
    pair.address.lead_to(pair.standby.port)
    assert s1.decrypt(ciphertext) == b"value"
    pair.standby.promote()
    began = time.monotonic()
    change = {"properties": {"host": "new"}}
    wait_for(lambda: m1.call("PUT", "/v1/applications/app/config/c", change)[0] == 200, "m1 writes", target=5)
    wait_for(lambda: m1.status()["mastership"] == "active", "m1 is confirmed", target=5)
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 200, "s1 encrypts", target=5)
    report_seconds("all servers work again", time.monotonic() - began, target=4)
    wait_for(lambda: s1.call("GET", "/v1/applications/app/config/c")[1].get("cached_at", "refused") is None, "s1 reads", target=5)


def test_login_that_a_proxy_has_sent_to_a_dead_host_is_given_up(pair: Pair) -> None:
    pair.address.lead_to(None)
    database = Database(create_database_engine(f"{pair.url}&connect_timeout=600", login_wait=0.3))

    def answers() -> bool:
        with suppress(DatabaseUnavailable):
            return database.fetch_all(select(1)) == [(1,)]
        return False

    assert not answers()
    pair.address.lead_to(pair.primary.port)
    wait_for(answers, "the database is used again", target=2)
    database.dispose()


def test_hanging_query_is_retried_on_the_new_primary(pair: Pair) -> None:
    """The old server never answers, but its connections stay open, as behind a proxy."""
    database, found = Database(create_database_engine(pair.url)), []
    try:
        database.fetch_all(select(1))
        pair.address.lead_to(None)
        reader = threading.Thread(target=lambda: found.extend(database.fetch_all(select(2))), daemon=True)
        reader.start()
        pair.standby.promote()
        pair.address.lead_to(pair.standby.port)
        wait_for(lambda: not database.engine.pool.checkedin(), "the reader has the old connection")  # type: ignore[attr-defined]
        assert database.fetch_all(select(3)) == [(3,)]
        reader.join(LIMIT)
        assert found == [(2,)]
    finally:
        database.dispose()


@pytest.mark.slow
def test_servers_leave_a_read_only_database_for_the_new_primary(fleet: Callable[..., Fleet], pair: Pair) -> None:
    """The old connections can still read. As soon as the address has moved, no server uses the old database any more."""
    (m1,) = fleet("m1", url=pair.url).servers
    wait_for(pair.has_replayed, "the standby has everything")
    pair.primary.execute("ALTER SYSTEM SET default_transaction_read_only = on")
    pair.primary.execute("SELECT pg_reload_conf()")
    wait_for(lambda: "read-only" in m1.ok("GET", "/v1/master/fitness")["reason"], "m1 knows that it is read-only", target=5)
    wait_for(lambda: m1.ok("GET", "/v1/master/fitness")["score"] == 10, "m1 has a low score")
    pair.standby.promote()
    pair.address.lead_to(pair.standby.port)
    wait_for(lambda: m1.ok("GET", "/v1/master/fitness")["score"] == 100, "m1 writes again", target=3)
