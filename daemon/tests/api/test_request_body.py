"""A large body is read only from callers with a suitable role, while there is memory for it, and while data keeps arriving."""

from __future__ import annotations

import asyncio
import json
import selectors
from collections.abc import Awaitable, Callable, Coroutine
from types import SimpleNamespace
from typing import Any

import pytest
from api_requests import Files
from apps import create_app
from servers import Server
from uvicorn.server import ServerState

from ssod.api import requests as d
from ssod.api.app import Route
from ssod.api.listeners import uvicorn_config
from ssod.api.protocol import HttpConnection, UnixPeer
from ssod.api.request_body import BODY_MEMORY_WAIT_SECONDS, BodyMemoryBudget, BodyReader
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
from ssod.errors import BodyTooLarge, Forbidden, MalformedRequest, ServerBusy, SsodError
from ssod.schemas.applications import Ciphertexts

ALICE, BOB = Caller("user:alice", frozenset()), Caller("user:bob", frozenset())
BATCH = RouteSpec("Encrypt", "encrypt", Ciphertexts, d.EncryptBatchBody)
JSON = (b"content-type", b"application/json")


class SkippingSelector(selectors.DefaultSelector):
    """Skips all waiting times in which nothing else happens."""

    elapsed = 0.0

    def select(self, timeout: float | None = None) -> Any:
        assert timeout is not None, "nothing will ever happen"
        self.elapsed += timeout
        return super().select(0)


def run(scenario: Callable[[], Coroutine[Any, Any, None]]) -> float:
    """Returns the simulated duration in seconds. Nobody really waits for it."""
    selector = SkippingSelector()

    def make() -> asyncio.AbstractEventLoop:
        loop = asyncio.SelectorEventLoop(selector)
        loop.time = lambda: selector.elapsed  # type: ignore[method-assign]
        return loop

    with asyncio.Runner(loop_factory=make) as runner:
        runner.run(scenario())
    return selector.elapsed


def body_reader(*parts: bytes, size: int | None = None, ends: bool = True) -> BodyReader:
    """A body that arrives in these parts. `size` is the size that the client has announced."""
    left = list(parts)

    async def receive() -> dict[str, Any]:
        part = left.pop(0)
        return {"type": "http.request", "body": part, "more_body": bool(left) or not ends}

    length = (b"transfer-encoding", b"chunked") if size is None else (b"content-length", b"%d" % size)
    return BodyReader([JSON, length], receive)


async def admit(caller: Caller, action: str) -> None:
    if caller != ALICE:
        raise Forbidden(f"{caller.name} may not {action}")


async def read_body(budget: BodyMemoryBudget, body: BodyReader, caller: Caller = ALICE, spec: RouteSpec = BATCH) -> bytes:
    await body.read_if_small()
    budget.release(await budget.reserve_and_read(body, caller, spec))
    return body.take_bytes()


def assert_refused(error: type[SsodError], body: Callable[[], Awaitable[object]]) -> None:
    async def scenario() -> None:
        with pytest.raises(error):
            await body()

    run(scenario)


@pytest.mark.parametrize("is_announced", [True, False])
@pytest.mark.parametrize("size", [1, MAX_BODY_BYTES_WITHOUT_ROLE, MAX_BODY_BYTES_WITHOUT_ROLE + 1, MAX_REQUEST_BODY_BYTES])
def test_body_is_received_unchanged(size: int, is_announced: bool) -> None:
    async def scenario() -> None:
        sent = bytes(range(256)) * (size // 256) + b"x" * (size % 256)
        half = size // 2
        assert (
            await read_body(BodyMemoryBudget(admit), body_reader(sent[:half], sent[half:], size=size if is_announced else None))
            == sent
        )

    run(scenario)


@pytest.mark.parametrize("size", [MAX_BODY_BYTES_WITHOUT_ROLE + 1, None])
def test_large_body_is_refused_from_a_caller_without_a_role(size: int | None) -> None:
    """Such a caller may send only a small body. A path for which no role is needed accepts no large body from anybody."""
    body = body_reader(bytes(MAX_BODY_BYTES_WITHOUT_ROLE + 1), ends=False, size=size)
    assert_refused(Forbidden, lambda: read_body(BodyMemoryBudget(admit), body, BOB))
    assert_refused(
        BodyTooLarge,
        lambda: read_body(BodyMemoryBudget(admit), body, spec=RouteSpec("x", ENROLLED_SERVERS_ONLY, dict, d.NoticeBody)),
    )


def test_body_over_16_mib_may_contain_only_ciphertexts() -> None:
    """Otherwise ssod could store values that can be exported, but not imported."""
    request: Any = SimpleNamespace(body=bytes(MAX_REQUEST_BODY_BYTES + 1))
    assert ciphertexts_from_body(request, {"host": "hf1.AAAA"}, "properties", None) is not None
    with pytest.raises(BodyTooLarge):
        ciphertexts_from_body(request, None, "properties", {"host": "x"})


def test_large_body_waits_until_there_is_memory_for_it() -> None:
    async def scenario() -> None:
        budget, size = BodyMemoryBudget(admit), MAX_CONCURRENT_BODY_BYTES // 8
        taken = [await budget.reserve_and_read(body_reader(bytes(size), size=size), ALICE, BATCH) for _ in range(8)]
        with pytest.raises(ServerBusy):
            await read_body(budget, body_reader(bytes(size), size=size))
        waiting = asyncio.create_task(read_body(budget, body_reader(bytes(size), size=size)))
        await asyncio.sleep(BODY_MEMORY_WAIT_SECONDS / 2)
        assert not waiting.done()
        assert await read_body(budget, body_reader(b"small", size=5)) == b"small"
        budget.release(taken.pop())
        assert len(await waiting) == size

    assert run(scenario) == pytest.approx(1.5 * BODY_MEMORY_WAIT_SECONDS)


class Client(asyncio.Transport):
    """A connection to a server with one route, and the received data."""

    def __init__(self) -> None:
        super().__init__()
        self.received = b""
        self._is_closing = False
        route = Route("POST", "/", lambda request: Response(b"%d" % len(request.body)), BATCH)
        app = create_app([route], CALLERS, admit=admit)
        self.server = AliceProtocol(uvicorn_config(app, AliceProtocol), ServerState(), {})
        self.server.connection_made(self)

    def write(self, data: Any) -> None:
        self.received += data

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self) -> None:
        self._is_closing = True
        asyncio.get_running_loop().call_soon(self.server.connection_lost, None)

    def pause_reading(self) -> None:
        pass

    resume_reading = pause_reading

    async def send(self, part: bytes, seconds: float) -> None:
        self.server.data_received(part)
        await asyncio.sleep(seconds)


class AliceProtocol(HttpConnection):
    def identify_peer(self, _transport: asyncio.Transport) -> UnixPeer:
        return UnixPeer(1)


CALLERS = SimpleNamespace(resolve_cached=lambda _: ALICE)
HEAD = b"POST / HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"


def test_slow_body_is_accepted_while_data_keeps_arriving() -> None:
    async def scenario() -> None:
        client = Client()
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
        client = Client()
        await client.send(begun, 1)
        while not client.is_closing():
            await client.send(b"x", 1)
        assert client.received.startswith(b"HTTP/1.1 408 ")
        assert client.received.count(b"HTTP/1.1") == 1

    assert run(scenario) == pytest.approx(REQUEST_STALL_TIMEOUT_SECONDS, abs=1)


def test_memory_is_released_when_a_client_disconnects() -> None:
    async def disconnect() -> dict[str, Any]:
        return {"type": "http.disconnect"}

    async def scenario() -> None:
        budget = BodyMemoryBudget(admit, capacity=MAX_REQUEST_BODY_BYTES)
        for _ in range(3):
            with pytest.raises(MalformedRequest):
                await read_body(budget, BodyReader([JSON, (b"content-length", b"%d" % MAX_REQUEST_BODY_BYTES)], disconnect))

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
