"""Every reader passes the table in support/reader_cases.json. The collection's tests give it to the lookups."""

from __future__ import annotations

import asyncio
import json
import ssl
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from pki import Authority
from reader_cases import CASES, serve_answers
from waiting import LIMIT

from ssod.cli.common.tls_transport import TlsTransport
from ssod.client import AsyncClient, Client, Config, Outdated, Problem
from ssod.client.exchange import Response, Watch, get_config
from ssod.client.servers import SEARCH_SECONDS, Failover, ReaderMemory
from ssod.deliveries.follower import Contact, Follower, Outage, Readings
from ssod.remote import RemoteClient, read_client_config

Reader = Callable[[], str | int]


def outcome(read: Callable[[], Config]) -> str | int:
    try:
        return read().properties["password"]
    except Problem as error:
        return "outdated" if isinstance(error, Outdated) else error.status


def blocking_client(path: Path, stack: ExitStack) -> Reader:
    config = read_client_config(path)
    client = stack.enter_context(Client(servers=config.names_by_address(), tls=config.load_tls_context(), server_name="m1"))
    return lambda: outcome(lambda: client.get_config("app", "db"))


def asynchronous_client(path: Path, stack: ExitStack) -> Reader:
    config, runner = read_client_config(path), stack.enter_context(asyncio.Runner())
    client = AsyncClient(servers=config.names_by_address(), tls=config.load_tls_context(), server_name="m1")
    stack.callback(lambda: runner.run(client.__aexit__(None, None, None)))
    return lambda: outcome(lambda: runner.run(client.get_config("app", "db")))


def ssoctl(path: Path, _stack: ExitStack) -> Reader:
    transport = TlsTransport(path)

    def read() -> str | int:
        status, body = transport.exchange("GET", "/v1/applications/app/config/db?reveal=true", b"", LIMIT, None)
        return outcome(lambda: get_config("app", "db", reveal=True).parse(Response(status, {}, body)))

    return read


def deliveries(path: Path, stack: ExitStack) -> Reader:
    events: list[Readings | Outage | Contact] = []
    follower = Follower(stack.enter_context(RemoteClient(read_client_config(path))), "app", ["db"], events.append)

    def read() -> Config:
        follower.read(["db"])
        readings = events.pop()
        assert isinstance(readings, dict)
        (reading,) = readings.values()
        if isinstance(reading, str) and "refused" in reading:  # a delivery gets only the server's words
            raise Problem(reading, problem="row-not-trusted", status=409)
        if isinstance(reading, str):
            raise Outdated(reading, problem="outdated", status=503)
        return reading

    return lambda: outcome(read)


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as stack:
        yield stack


def start_servers(tmp_path: Path, stack: ExitStack, answers: list[dict[str, Any]], count: int) -> Path:
    """Returns the path of their client.toml."""
    authority = Authority()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue(tmp_path, "m1"))
    ports = [serve_answers(stack, context, answers, number) for number in range(count)]
    certificate, key = authority.issue(tmp_path, "web1", ssod=False)
    servers = "".join(f'[[servers]]\nname = "m1"\naddress = "127.0.0.1:{port}"\n' for port in ports)
    (tmp_path / "client.toml").write_text(
        f'certificate = "{certificate}"\nkey = "{key}"\nca = "{authority.write(tmp_path / "ca.pem")}"\n{servers}'
    )
    return tmp_path / "client.toml"


@pytest.mark.medium
@pytest.mark.parametrize("reader", [blocking_client, asynchronous_client, ssoctl, deliveries])
@pytest.mark.parametrize("case", CASES)
def test_reader_follows_the_rule(case: str, reader: Callable[[Path, ExitStack], Reader], tmp_path: Path, stack: ExitStack) -> None:
    answers = list[dict[str, Any]]()
    read = reader(start_servers(tmp_path, stack, answers, len(CASES[case][0]["servers"])), stack)
    for step in CASES[case]:
        answers[:] = step["servers"]
        assert read() == step["gets"]


@pytest.mark.parametrize("first", [{"value": "1", "rank": [1, 1], "offline": True}, {"status": 404, "problem": "config-not-found"}])
def test_delivery_reads_again_until_its_answer_is_final(first: dict[str, Any], tmp_path: Path, stack: ExitStack) -> None:
    answers, events = [first], list[Readings | Outage | Contact]()
    client = stack.enter_context(RemoteClient(read_client_config(start_servers(tmp_path, stack, answers, 1))))
    follower = Follower(client, "app", ["db"], events.append)
    follower.read(["db"])
    answers[0] = {"value": "2", "rank": [2, 2]}
    for _ in range(2):
        follower.read([])  # as after a long poll without a change
    assert len(events) == 2


def test_search_has_a_time_limit_waits_for_no_change_and_is_not_repeated_at_once() -> None:
    addresses, memory = [(name, 1) for name in "abc"], ReaderMemory()
    watch = Watch("app", "db", reveal=True, wait=30)
    document = {"application": "app", "name": "db", "version": 1, "properties": {}, "masked": [], "key_id": "", "updated_at": ""}
    watch.handle(Response(200, {"etag": "1"}, json.dumps(document).encode()))
    unchanged, unavailable = Response(304, {"holdfast-provisional": "true"}, b""), Response(503, {}, b"")
    failover = Failover(addresses, addresses[0], watch.next_request(), memory)
    assert failover.handle(unchanged) is None
    assert failover.request.target.endswith("wait=0")
    assert sum(failover.time_limits(15, 30)) <= SEARCH_SECONDS / 2
    assert [failover.handle(unavailable), failover.handle(unavailable), failover.address] == [None, unchanged, addresses[0]]
    assert Failover(addresses, addresses[0], watch.next_request(), memory).handle(unchanged) is unchanged
