"""Servers that keep their written rows still never go back, and keep few connections to PostgreSQL."""

from __future__ import annotations

import json
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import psycopg
import pytest
from concurrently import run_concurrently
from postgres import Postgres
from servers import Fleet, Server
from waiting import wait_for

from ssod.db.engine.pool import IDLE_CONNECTIONS, WRITING_CONNECTIONS

PATH = "/v1/applications/app/config"


@pytest.fixture(scope="module")
def pair(shared_fleet: Callable[..., Fleet], postgres: Postgres) -> Fleet:
    return shared_fleet("m1", "s1", url=postgres.url())


@pytest.fixture
def own_postgres() -> Iterator[Postgres]:
    server = Postgres()
    try:
        server.start()
        yield server
    finally:
        server.remove()


def write(server: Server, name: str, password: str) -> int:
    return int(server.ok("PUT", f"{PATH}/{name}", {"properties": {"password": password}})["version"])


def read(server: Server, name: str) -> tuple[int, str]:
    found = server.ok("GET", f"{PATH}/{name}?reveal=true")
    return found["version"], found["properties"]["password"]


def test_two_servers_that_write_one_configuration_agree_at_the_end(pair: Fleet) -> None:
    written: dict[int, str] = {}

    def work(server: Server, writer: int) -> list[tuple[int, str]]:
        seen = [(0, "")]
        for number in range(40):
            version = write(server, "shared", password := f"{writer}-{number}")
            written[version] = password
            seen.append(read(server, "shared"))
            assert seen[-1][0] >= max(version, seen[-2][0])
        return seen[1:]

    outcomes = run_concurrently([partial(work, server, writer) for writer, server in enumerate(pair.servers * 2)])
    assert [each for each in outcomes if isinstance(each, Exception)] == []
    assert {each for seen in outcomes for each in seen} <= written.items() and len(written) == 160
    wait_for(lambda: all(read(server, "shared") == max(written.items()) for server in pair.servers), "both have the last value")


def test_written_row_gives_the_same_answer_and_an_unchanged_write_is_no_change(pair: Fleet) -> None:
    assert [write(pair["m1"], "same", each) for each in "aabb"] == [1, 1, 2, 2]
    ours, theirs = (server.exchange("GET", f"{PATH}/same?reveal=true") for server in pair.servers)
    assert (ours[1], ours[0].getheader("ETag")) == (theirs[1], theirs[0].getheader("ETag"))
    acts = [line["act"] for line in map(json.loads, pair["m1"].audit.read_text().splitlines()) if line.get("subject") == "app/same"]
    assert (acts.count("change configuration"), acts.count("compare configuration")) == (2, 3)


def test_writers_reuse_their_connections_and_give_them_back(pair: Fleet) -> None:
    with psycopg.connect(pair.url.replace("+psycopg", ""), autocommit=True) as connection:

        def count(column: str) -> int:
            row = connection.execute(f"SELECT {column} FROM pg_stat_database WHERE datname = current_database()").fetchone()  # noqa: S608
            return int(row[0]) if row else 0

        def work(writer: int) -> list[int]:
            return [write(pair["m1"], f"c{writer}", str(number)) for number in range(40)]

        before = count("sessions")
        assert run_concurrently([partial(work, writer) for writer in range(8)]) == [list(range(1, 41))] * 8
        usual = 2 * (IDLE_CONNECTIONS + 1) + 1  # three for each server, and one for the master's lease
        wait_for(lambda: count("numbackends") <= 1 + usual, "the servers have their usual connections again")
        assert count("sessions") - before <= 3 * WRITING_CONNECTIONS


@pytest.mark.usefixtures("postgres")  # it skips the test without PostgreSQL
def test_write_fails_if_its_wait_for_the_replica_is_cancelled(own_postgres: Postgres, fleet: Callable[..., Fleet]) -> None:
    """PostgreSQL then reports a commit, which a failover would lose. A repetition finds the value, and must wait too."""
    own_postgres.execute("ALTER SYSTEM SET client_min_messages = error")
    own_postgres.execute("SELECT pg_reload_conf()")
    m1, s1 = fleet("m1", "s1", url=own_postgres.url()).servers
    s1.send(signal.SIGSTOP)  # so that it learns nothing of the cancelled waits
    own_postgres.execute("ALTER SYSTEM SET synchronous_standby_names = 'absent'")
    own_postgres.execute("SELECT pg_reload_conf()")
    cancel = "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    wait_for(lambda: own_postgres.value(cancel), "the master's heartbeat has waited for the replica")

    def write_and_cancel(path: str, member: str) -> tuple[int, Any]:
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(m1.call, "PUT", path, {member: {"password": "new"}})
            wait_for(lambda: own_postgres.value(cancel) is not None and answer.done(), "the write has ended")
        return answer.result()

    for request in ((f"{PATH}/db", "properties"), (f"{PATH}/db", "properties"), ("/v1/secret/data/app/db", "data")):
        status, problem = write_and_cancel(*request)
        assert (status, "a failover could lose it" in str(problem)) == (503, True), problem
    assert m1.call("GET", f"{PATH}/db")[0] == 200
    assert m1.ok("POST", f"{PATH}-batch", {"names": ["db"]})["configs"]  # a read does not wait, although this one is a POST
    s1.send(signal.SIGCONT)
    for server, name in ((s1, "db"), (m1, "db"), (m1, "absent")):  # a module would report `ok` after these reads
        with ThreadPoolExecutor(1) as pool:
            read = pool.submit(server.exchange, "GET", f"{PATH}/{name}", None, {"holdfast-replicated": "required"})
            wait_for(lambda read=read: own_postgres.value(cancel) is not None and read.done(), "the read has ended")
        assert (read.result()[0].status, b"a failover could lose it" in read.result()[1]) == (503, True)
    own_postgres.execute("ALTER SYSTEM RESET synchronous_standby_names")
    own_postgres.execute("SELECT pg_reload_conf()")
    assert m1.exchange("GET", f"{PATH}/db", None, {"holdfast-replicated": "required"})[0].status == 200
    assert not any(m1.ok("PUT", f"{PATH}/db", {"properties": {"password": "new"}})["changes"].values())


def test_altered_column_is_no_internal_error(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", url=postgres.url())
    for number in range(30):  # the driver prepares a statement after some uses
        write(servers["m1"], f"before{number}", "p")
    postgres.execute("ALTER TABLE config ALTER COLUMN version TYPE bigint", servers.url.partition("@/")[2].partition("?")[0])
    answers = [servers["m1"].call("PUT", f"{PATH}/after{number}", {"properties": {"password": "p"}})[0] for number in range(5)]
    assert sorted(answers) in ([200] * 5, [200] * 4 + [503])  # not every connection of the pool has prepared the statement
