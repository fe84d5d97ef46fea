"""A database that is only slow stops nothing, and gets no more load for it."""

from __future__ import annotations

import itertools
import os
import random
import signal
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

import pytest
from pki import Authority
from postgres import Postgres, running_postgres
from servers import Fleet, Server
from waiting import report_seconds, wait_for

pytestmark = [pytest.mark.slow, pytest.mark.needs("postgres")]

EMPTY = {"application": "app", "context": "context", "plaintext": ""}
AUTOMATIC = 'refresh_interval = 60\npromotion = "automatic"'


@pytest.fixture
def postgres(authority: Authority) -> Iterator[Postgres]:
    with running_postgres(authority) as cluster:
        authority.write(cluster.directory / "ca.pem")
        yield cluster


def start(fleet: Callable[..., Fleet], postgres: Postgres, *names: str) -> list[Server]:
    """Over TCP, so that the probes of the port count too."""
    url = (
        f"postgresql+psycopg://ssod@127.0.0.1:{postgres.port}/postgres?sslmode=verify-full&sslrootcert={postgres.directory}/ca.pem"
    )
    return fleet(*names, url=url).servers


def encrypts(server: Server) -> bool:
    return server.call("POST", "/v1/encrypt", EMPTY)[0] == 200


def observe(seconds: float) -> Iterator[None]:
    """For a test that something does not happen."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        yield
        time.sleep(0.05)  # between two observations


def start_with_takeovers(fleet: Callable[..., Fleet], postgres: Postgres) -> list[Server]:
    servers = start(fleet, postgres, "m1", "m2", "s1")
    for server in servers:
        server.configure("master", AUTOMATIC)
        server.send(signal.SIGHUP)
    wait_for(lambda: all(each.status()["promotion"] == "automatic" for each in servers), "takeovers are on")
    return servers


@pytest.mark.parametrize("seconds", [3, 10])
def test_server_gets_in_with_few_slow_logins(fleet: Callable[..., Fleet], postgres: Postgres, seconds: int) -> None:
    (m1,) = start(fleet, postgres, "m1")
    with postgres.session() as session:
        session(f"ALTER SYSTEM SET pre_auth_delay = {seconds}")
        session("SELECT pg_reload_conf()")
        wait_for(lambda: session("SHOW pre_auth_delay") == f"{seconds}s", "logins are slow")
        before, logins, began = set(postgres.process_ids()), set[int](), time.monotonic()
        session("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'ssod'")
        listener = "SELECT max(pid) FROM pg_stat_activity WHERE query LIKE 'LISTEN%'"

        def is_back() -> bool:
            logins.update(set(postgres.process_ids()) - before)
            return session(listener) in logins and encrypts(m1)

        wait_for(is_back, "m1 has its connections again")
        report_seconds("m1 has its connections again", time.monotonic() - began, target=60)
        for _ in observe(30):
            assert is_back()
            m1.status()  # this needs several connections at once
    print(f"{len(logins)} connections")
    assert len(logins) <= 12
    assert "no answer to the login for" in m1.log.read_text()
    assert f"a login takes {seconds}." in m1.status()["slow_database"]


def test_requests_share_the_open_connections_while_logins_hang(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    (m1,) = start(fleet, postgres, "m1")
    main = postgres.process_ids()[0]

    def write(number: int) -> int:
        return m1.call("PUT", f"/v1/applications/app/config/c{number}", {"properties": {"host": "h"}})[0]

    os.kill(main, signal.SIGSTOP)
    try:
        with ThreadPoolExecutor(8) as threads:
            assert set(threads.map(write, range(200))) == {200}
    finally:
        os.kill(main, signal.SIGCONT)


@contextmanager
def eight_writers(servers: list[Server]) -> Iterator[list[int]]:
    """Yields the status of each write."""
    answers, has_ended = list[int](), threading.Event()

    def write(number: int) -> None:
        for version in itertools.takewhile(lambda _: not has_ended.is_set(), itertools.count()):
            body = {"properties": {"host": str(version)}}
            answers.append(servers[number % len(servers)].call("PUT", f"/v1/applications/app/config/c{number}", body)[0])

    with ThreadPoolExecutor(8) as threads:
        writers = [threads.submit(write, number) for number in range(8)]
        try:
            yield answers
        finally:
            has_ended.set()
    for each in writers:
        each.result()


def slow_down_commits(postgres: Postgres, seconds: float) -> None:
    """A deferred trigger runs in the commit, while the transaction has all its locks. It sleeps once for each transaction."""
    postgres.execute(
        f"""CREATE FUNCTION slow_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          IF current_setting('test.has_slept', true) IS DISTINCT FROM 'yes' THEN
            PERFORM set_config('test.has_slept', 'yes', true), pg_sleep({seconds});
          END IF;
          RETURN NULL;
        END $$"""
    )
    for table in ("config", "server", "takeover_standby", "environment"):
        trigger = f"AFTER INSERT OR UPDATE ON {table} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow_commit()"
        postgres.execute(f"CREATE CONSTRAINT TRIGGER slow_commit {trigger}")


@pytest.mark.parametrize("login_seconds", [0, 10])
def test_lease_does_not_wait_behind_slow_writes(fleet: Callable[..., Fleet], postgres: Postgres, login_seconds: int) -> None:
    m1, *_ = servers = start_with_takeovers(fleet, postgres)
    epoch = m1.status()["epoch"]
    slow_down_commits(postgres, 2)
    with postgres.session() as session:
        session(f"ALTER SYSTEM SET pre_auth_delay = {login_seconds}")
        session("SELECT pg_reload_conf()")
    with eight_writers([m1, *servers]) as answers:
        for _ in observe(40):
            # With takeovers on, servers would encrypt for a while even without a master. So check the lease itself too.
            assert (m1.ok("GET", "/v1/health")["state"], all(map(encrypts, servers))) == ("attached", True)
    print(f"{answers.count(200)} of {len(answers)} writes")
    assert answers.count(200) >= 8
    assert [each.status()["epoch"] for each in servers] == [epoch] * 3
    assert "notifications of the SSO database have stopped" not in "".join(each.log.read_text() for each in servers)
    assert "the master's confirmation takes 2." in m1.status()["slow_database"]
    assert b'ssod_database_response_seconds{step="lease"} 2.' in m1.call("GET", "/metrics")[1]


def test_master_with_a_lapsing_lease_does_not_blame_the_network(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    m1, *_ = servers = start_with_takeovers(fleet, postgres)
    epoch = m1.status()["epoch"]
    slow_down_commits(postgres, 3.3)
    steps = set()
    for _ in observe(40):
        steps.add(m1.call("GET", "/v1/health")[1].get("state"))
    assert "detached" in steps, "the lease has never lapsed"
    assert "no other server reaches it" not in m1.log.read_text()
    assert [each.status()["epoch"] for each in servers] == [epoch] * 3


def test_servers_recover_after_two_minutes_with_little_cpu(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    """Each server and the database run for 20 ms at a time, at random moments, about once in 3 s."""
    servers = start_with_takeovers(fleet, postgres)
    deadline = time.monotonic() + 120

    def starve(seed: int, stop: Callable[[], None], resume: Callable[[], None]) -> None:
        pauses = random.Random(seed)  # noqa: S311  a seeded test
        while time.monotonic() < deadline:
            stop()
            time.sleep(pauses.uniform(0.5, 5.5))  # the process gets no CPU
            resume()
            time.sleep(0.02)  # the process runs

    switches = [(partial(each.send, signal.SIGSTOP), partial(each.send, signal.SIGCONT)) for each in servers]
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(starve, itertools.count(), *zip(*switches, (postgres.freeze, postgres.thaw), strict=True)))

    def has_recovered() -> bool:
        states = [each.status() for each in servers]
        masters = [each["name"] for each in states if each["mastership"] == "active"]
        is_attached = all(each["state"] == "attached" and [each["master"]] == masters for each in states)
        return is_attached and all(map(encrypts, servers))

    wait_for(has_recovered, "all servers encrypt, and have one master", target=30)
