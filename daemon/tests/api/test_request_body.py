"""A large body is read only from callers with a suitable role, while there is memory for it, and while data keeps arriving."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest
from api_requests import Files
from apps import MemoryTransport, create_app
from servers import Server
from skipping_loop import run

from ssod.api import requests as d
from ssod.api.app import App
from ssod.api.handler import Route, RouteHandler
from ssod.api.request_body import BODY_MEMORY_WAIT_SECONDS, BodyMemoryBudget
from ssod.api.request_parser import HttpRequest, Url
from ssod.api.response import Response
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY, RouteSpec
from ssod.applications.config_routes import ciphertexts_from_body
from ssod.core.access import Caller
from ssod.core.limits import (
    MAX_BODY_BYTES_WITHOUT_ROLE,
    MAX_CONCURRENT_BODY_BYTES,
    MAX_REQUEST_BODY_BYTES,
    MIN_BODY_BYTES_PER_TIMEOUT,
    REQUEST_STALL_TIMEOUT_SECONDS,
)
from ssod.errors import BodyTooLarge, Forbidden, MalformedRequest, ServerBusy
from ssod.schemas.applications import Ciphertexts

ALICE, BOB = Caller("user:alice", frozenset()), Caller("user:bob", frozenset())
BATCH = RouteSpec("Encrypt", "encrypt", Ciphertexts, d.EncryptBatchBody)
HEAD = b"POST / HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
CHUNKED_HEAD = HEAD.replace(b"Content-Length: %d", b"Transfer-Encoding: chunked")


class Body:
    """A large body that arrives in these parts. `size` is the size that the client has announced."""

    def __init__(self, *parts: bytes, size: int | None = None) -> None:
        headers = {b"transfer-encoding": b"chunked"} if size is None else {b"content-length": b"%d" % size}
        self.request = HttpRequest(b"POST", Url("/", b"/", b""), headers, True, bytearray())
        self._parts = parts

    async def read(self, _limit: int) -> None:
        self.request.body.extend(b"".join(self._parts))


def create_test_app(
    handler: RouteHandler = lambda request: Response(b"%d" % len(request.body)), caller: Caller = ALICE, spec: RouteSpec = BATCH
) -> App:
    callers, denials = SimpleNamespace(resolve_cached=lambda _: caller), SimpleNamespace(record=lambda *_: None)
    return create_app([Route("POST", "/", handler, spec)], callers, denials=denials, admit=admit)


def connect(*arguments: Any, **options: Any) -> MemoryTransport:
    return MemoryTransport(create_test_app(*arguments, **options))


def chunk(content: bytes) -> bytes:
    return b"%x\r\n%b\r\n" % (len(content), content)


async def admit(caller: Caller, action: str) -> None:
    if caller != ALICE:
        raise Forbidden(f"{caller.name} may not {action}")


async def reserve(budget: BodyMemoryBudget, body: Body, caller: Caller = ALICE, spec: RouteSpec = BATCH) -> int:
    return await budget.reserve_and_read(body.request, body.read, caller, spec)


async def read_body(budget: BodyMemoryBudget, body: Body, caller: Caller = ALICE, spec: RouteSpec = BATCH) -> bytes:
    budget.release(await reserve(budget, body, caller, spec))
    return bytes(body.request.body)


@pytest.mark.parametrize("is_announced", [True, False])
@pytest.mark.parametrize("size", [1, MAX_BODY_BYTES_WITHOUT_ROLE, MAX_BODY_BYTES_WITHOUT_ROLE + 1, MAX_REQUEST_BODY_BYTES])
def test_body_is_received_unchanged(size: int, is_announced: bool) -> None:
    async def scenario() -> None:
        sent = bytes(range(256)) * (size // 256) + b"x" * (size % 256)
        bodies: list[bytes] = []
        client, halves = connect(lambda request: bodies.append(request.body)), filter(None, [sent[: size // 2], sent[size // 2 :]])
        parts = [HEAD % size, *halves] if is_announced else [CHUNKED_HEAD, *map(chunk, halves), chunk(b"")]
        for part in parts:
            await client.send(part, 1)
        assert bodies == [sent]

    run(scenario)


@pytest.mark.parametrize("size", [MAX_BODY_BYTES_WITHOUT_ROLE + 1, None])
def test_large_body_is_refused_from_a_caller_without_a_role(size: int | None) -> None:
    """Such a caller may send only a small body. A path for which no role is needed accepts no large body from anybody."""

    async def scenario() -> None:
        content = bytes(MAX_BODY_BYTES_WITHOUT_ROLE + 1)
        for caller, spec, status in ((BOB, BATCH, 403), (ALICE, RouteSpec("x", ENROLLED_SERVERS_ONLY, dict, d.NoticeBody), 413)):
            client = connect(caller=caller, spec=spec)
            await client.send(CHUNKED_HEAD + chunk(content) if size is None else HEAD % size + content, 1)
            assert client.received.startswith(b"HTTP/1.1 %d " % status)

    run(scenario)


def test_large_body_does_not_raise_the_limit_of_the_next_request() -> None:
    """The server must not buffer the second body before it has admitted that request."""

    async def scenario() -> None:
        client, size = connect(), 2 * MAX_BODY_BYTES_WITHOUT_ROLE
        for part in (HEAD % size, bytes(size)):
            await client.send(part, 1)
        assert client.received.endswith(b"\r\n\r\n%d" % size)
        client.server.data_received(HEAD % (2 * size) + bytes(MAX_BODY_BYTES_WITHOUT_ROLE + 1))
        assert client.is_paused

    run(scenario)


def test_body_over_16_mib_may_contain_only_ciphertexts() -> None:
    """Otherwise ssod could store values that can be exported, but not imported."""
    request: Any = SimpleNamespace(body=bytes(MAX_REQUEST_BODY_BYTES + 1))
    assert ciphertexts_from_body(request, {"host": "hf1.AAAA"}, "properties", None) is not None
    with pytest.raises(BodyTooLarge):
        ciphertexts_from_body(request, None, "properties", {"host": "x"})


def test_large_body_waits_until_there_is_memory_for_it() -> None:
    async def scenario() -> None:
        budget, size = BodyMemoryBudget(admit), MAX_CONCURRENT_BODY_BYTES // 8
        taken = [await reserve(budget, Body(bytes(size), size=size)) for _ in range(8)]
        with pytest.raises(ServerBusy):
            await read_body(budget, Body(bytes(size), size=size))
        waiting = asyncio.create_task(read_body(budget, Body(bytes(size), size=size)))
        await asyncio.sleep(BODY_MEMORY_WAIT_SECONDS / 2)
        assert not waiting.done()
        budget.release(taken.pop())
        assert len(await waiting) == size

    assert run(scenario) == pytest.approx(1.5 * BODY_MEMORY_WAIT_SECONDS)


def test_small_body_is_read_while_large_ones_take_all_memory() -> None:
    """When their clients disconnect, there is room for large ones again."""

    async def scenario() -> None:
        app = create_test_app()
        large = [MemoryTransport(app) for _ in range(MAX_CONCURRENT_BODY_BYTES // MAX_REQUEST_BODY_BYTES)]
        for client in large:
            await client.send(HEAD % MAX_REQUEST_BODY_BYTES, 0.1)
        small, waiting, size = MemoryTransport(app), MemoryTransport(app), 2 * MAX_BODY_BYTES_WITHOUT_ROLE
        await waiting.send(HEAD % size + bytes(size), 1)
        await small.send(HEAD % 5 + b"small", 1)
        assert (small.received[-5:], waiting.received) == (b"\r\n\r\n5", b"")
        large[0].close()
        await waiting.has_received.wait()
        assert waiting.received.endswith(b"\r\n\r\n%d" % size)

    assert run(scenario) < BODY_MEMORY_WAIT_SECONDS


def test_slow_body_is_accepted_while_data_keeps_arriving() -> None:
    async def scenario() -> None:
        client = connect()
        await client.send(HEAD % (10 * MIN_BODY_BYTES_PER_TIMEOUT), 1)
        for _ in range(10):
            assert client.received == b""
            await client.send(bytes(MIN_BODY_BYTES_PER_TIMEOUT), REQUEST_STALL_TIMEOUT_SECONDS - 2)
        assert client.received.endswith(b"\r\n\r\n%d" % (10 * MIN_BODY_BYTES_PER_TIMEOUT))

    assert run(scenario) == pytest.approx(10 * (REQUEST_STALL_TIMEOUT_SECONDS - 2) + 1)


@pytest.mark.parametrize("begun", [b"POST / HTTP/1.1\r\nHost: ", HEAD % 100, HEAD % (10 * MIN_BODY_BYTES_PER_TIMEOUT)])
def test_stalled_request_times_out(begun: bytes) -> None:
    """This includes a request that arrives one byte at a time."""

    async def scenario() -> None:
        client = connect()
        await client.send(begun, 1)
        while not client.is_closing():
            await client.send(b"x", 1)
        assert client.received.startswith(b"HTTP/1.1 408 ")
        assert client.received.count(b"HTTP/1.1") == 1

    assert run(scenario) == pytest.approx(REQUEST_STALL_TIMEOUT_SECONDS, abs=1)


def test_memory_is_released_when_a_client_disconnects() -> None:
    async def disconnect(_limit: int) -> None:
        raise MalformedRequest("the client disconnected")

    async def scenario() -> None:
        budget = BodyMemoryBudget(admit, capacity=MAX_REQUEST_BODY_BYTES)
        for _ in range(3):
            with pytest.raises(MalformedRequest):
                await budget.reserve_and_read(Body(size=MAX_REQUEST_BODY_BYTES).request, disconnect, ALICE, BATCH)

    assert run(scenario) == 0


def test_caller_without_a_role_is_refused_before_sending_a_large_body(m1: Server, issued: Callable[[str], Files]) -> None:
    """The caller gets the answer before sending the whole body."""
    connection = m1.connection(issued("stranger"))
    connection.putrequest("POST", "/v1/encrypt-batch")
    connection.putheader("Content-Type", "application/json")
    connection.putheader("Content-Length", str(MAX_REQUEST_BODY_BYTES))
    connection.endheaders(b"{")
    response = connection.getresponse()
    assert (response.status, json.loads(response.read())["type"]) == (403, "urn:holdfast:problem:forbidden")
    connection.close()


def test_application_user_may_send_a_large_batch(m1: Server, issued: Callable[[str], Files]) -> None:
    """The user has a role only in this application, and can decrypt everything again. This includes the largest possible value."""
    for number, size in ((1000, 200), (1, 11 << 20)):
        value = "QUJD" * (size // 3)
        spec = {"application": "app", "context": "c"}
        files, headers = issued("job"), {"Content-Type": "application/json"}
        body = json.dumps({**spec, "plaintexts": [value] * number}).encode()
        response, answer = m1.exchange("POST", "/v1/encrypt-batch", body, headers, files=files)
        assert response.status == 200
        ciphertexts = json.loads(answer)["ciphertexts"]
        response, answer = m1.exchange(
            "POST", "/v1/decrypt-batch", json.dumps({**spec, "ciphertexts": ciphertexts}).encode(), headers, files=files
        )
        assert json.loads(answer) == {"plaintexts": [value] * number}
        body = json.dumps({**spec, "ciphertext": ciphertexts[0]}).encode()
        response, answer = m1.exchange("POST", "/v1/decrypt", body, headers, files=files)
        assert json.loads(answer) == {"plaintext": value}
