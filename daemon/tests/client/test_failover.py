"""When a request goes to the next server."""

import json
import ssl
import time

import pytest

from ssod.client import Client, Unreachable, exchange
from ssod.client.exchange import Response
from ssod.client.servers import Failover, ReaderMemory

A, B, C = ("a", 1), ("b", 2), ("c", 3)
READ = exchange.get_config("app", "db", reveal=True)
WRITE = exchange.put_config("app", "db", {}, dry_run=False)
NOT_CONNECTED, ANSWER_LOST = Unreachable("refused", perhaps_done=False), Unreachable("lost", perhaps_done=True)


def problem(status: int, name: str) -> Response:
    return Response(status, {}, json.dumps({"type": f"urn:holdfast:problem:{name}", "title": name}).encode())


def test_read_tries_each_server_once_and_returns_a_servers_own_reason() -> None:
    failover, unavailable = Failover([A, B, C], B, READ, ReaderMemory()), problem(503, "no-keyring")
    assert (failover.handle(ANSWER_LOST), failover.address) == (None, C)
    assert (failover.handle(unavailable), failover.address) == (None, A)
    assert failover.handle(NOT_CONNECTED) is unavailable


def test_error_names_every_server_and_only_the_last_gets_the_full_time() -> None:
    failover = Failover([A, B], A, READ, ReaderMemory())
    assert failover.time_limits(15, 0) == (2, 15)
    failover.handle(NOT_CONNECTED)
    assert failover.time_limits(15, 0) == (15, 15)
    with pytest.raises(Unreachable, match=r"^a:1: refused; b:2: lost$"):
        failover.handle(ANSWER_LOST)


@pytest.mark.parametrize(("last", "is_asked_again"), [(NOT_CONNECTED, True), (problem(503, "no-keyring"), False)])
def test_slow_server_gets_the_rest_of_the_time_if_no_other_answers(
    monkeypatch: pytest.MonkeyPatch, last: Response | Unreachable, is_asked_again: bool
) -> None:
    monkeypatch.setattr(time, "monotonic", lambda: 100)
    failover = Failover([A, B, C], A, WRITE, ReaderMemory())
    for now, outcome in ((100, NOT_CONNECTED), (102, Unreachable("slow", perhaps_done=False)), (102, last)):
        failover.time_limits(15, 0)
        monkeypatch.setattr(time, "monotonic", lambda now=now: now)
        answer = failover.handle(outcome)
    if not is_asked_again:
        assert answer is last
        return
    assert (answer, failover.address, failover.time_limits(15, 0)) == (None, B, (13, 15))
    with pytest.raises(Unreachable, match=r"^a:1: refused; b:2: slower; c:3: refused$"):
        failover.handle(Unreachable("slower", perhaps_done=False))


@pytest.mark.parametrize("status", [400, 403, 404, 409, 500])
def test_refusal_is_final(status: int) -> None:
    failover, refusal = Failover([A, B], A, READ, ReaderMemory()), problem(status, "any")
    assert (failover.handle(refusal), failover.address) == (refusal, A)


def test_write_goes_to_the_next_server_only_if_it_has_changed_nothing() -> None:
    failover = Failover([A, B, C], A, WRITE, ReaderMemory())
    assert failover.handle(NOT_CONNECTED) is failover.handle(problem(503, "master-lost")) is None
    assert Failover([A, B], A, WRITE, ReaderMemory()).handle(problem(503, "database-unavailable")) is not None
    failover = Failover([A, B], A, WRITE, ReaderMemory())
    with pytest.raises(Unreachable, match="lost"):
        failover.handle(ANSWER_LOST)
    assert failover.address == B  # for the next request


def test_servers_are_given_as_text_or_pairs() -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    assert Client(servers=["a", "b:2", "[::1]:3", C], tls=tls).servers == [("a", 7443), B, ("::1", 3), C]
    for servers in ([], "a", ["https://a"], ["a:x"]):
        with pytest.raises(ValueError, match=r"servers must be|is not HOST|Port"):
            Client(servers=servers, tls=tls)
