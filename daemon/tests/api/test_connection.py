"""A connection ends when it should, and a client cannot make it hold more than a few requests or answers."""

from __future__ import annotations

import asyncio
import socket
import ssl
from pathlib import Path
from types import SimpleNamespace

import pytest
import uvloop
from apps import MemoryTransport, create_app
from skipping_loop import run
from waiting import LIMIT

from ssod.api.handler import Request, Route
from ssod.api.listeners import Listeners
from ssod.api.protocol import DRAIN_IDLE_SECONDS, HTTP_KEEP_ALIVE_SECONDS
from ssod.api.response import Response
from ssod.api.response_stream import RESPONSE_CHUNK_BYTES
from ssod.api.route_spec import OPEN_TO_ANYBODY, WAIT_PARAMETER, RouteSpec
from ssod.core.access import Caller
from ssod.core.limits import MAX_REQUEST_HEAD_BYTES, REQUEST_STALL_TIMEOUT_SECONDS
from ssod.errors import Forbidden
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.socket_store import SocketStore

SPEC = RouteSpec("Any", OPEN_TO_ANYBODY, str, query=(WAIT_PARAMETER,))
SLOW_SECONDS = 3 * HTTP_KEEP_ALIVE_SECONDS
LARGE_BYTES = 3 * RESPONSE_CHUNK_BYTES
CALLERS = SimpleNamespace(resolve_cached=lambda _: Caller("user:alice", frozenset()))


def get(path: str, headers: bytes = b"") -> bytes:
    return b"GET %b HTTP/1.1\r\nHost: x\r\n%b\r\n" % (path.encode(), headers)


async def refuse_a_name_that_is_not_utf8(_request: Request) -> Response:
    raise Forbidden("user:j\udcfcrgen may not")


class Client(MemoryTransport):
    """`finished` counts the slow handlers that have run to their end."""

    def __init__(self) -> None:
        self.finished = 0
        routes = [
            Route("GET", "/now", lambda _: Response(b"now"), SPEC),
            Route("GET", "/large", lambda _: Response(bytes(LARGE_BYTES)), SPEC),
            Route("GET", "/slow", self._answer_slowly, SPEC),
            Route("GET", "/latin1", refuse_a_name_that_is_not_utf8, SPEC),
            Route("GET", "/watch", self._answer_slowly, SPEC, cancel_on_disconnect=True),
        ]
        super().__init__(create_app(routes, CALLERS))

    async def _answer_slowly(self, _request: Request) -> Response:
        await asyncio.sleep(SLOW_SECONDS)
        self.finished += 1
        return Response(b"slow")

    @property
    def answers(self) -> int:
        return self.received.count(b"HTTP/1.1 200 ")


@pytest.mark.parametrize("sent", [b"", b"\r\n"])
def test_connection_without_a_request_is_closed(sent: bytes) -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(sent, REQUEST_STALL_TIMEOUT_SECONDS - 1)
        assert not client.is_closing()
        await client.send(sent, 2)
        assert (client.is_closing(), client.received) == (True, b"")

    run(scenario)


@pytest.mark.parametrize(("path", "seconds"), [("/now", 0), ("/slow", SLOW_SECONDS)])
def test_idle_time_counts_from_the_last_answer(path: str, seconds: float) -> None:
    async def scenario() -> None:
        client = Client()
        for _ in range(3):
            await client.send(get(path), seconds + HTTP_KEEP_ALIVE_SECONDS - 1)
        assert (client.answers, client.is_closing()) == (3, False)
        await asyncio.sleep(2)
        assert client.is_closing()

    run(scenario)


@pytest.mark.parametrize("is_running", [True, False])
@pytest.mark.parametrize(("path", "finished"), [("/slow?wait=1", 1), ("/watch", 1), ("/watch?wait=1", 0)])
def test_disconnect_cancels_only_a_long_poll(path: str, finished: int, is_running: bool) -> None:
    async def scenario() -> None:
        client = Client()
        client.server.data_received(get(path))
        if is_running:
            await asyncio.sleep(1)
        client.close()
        await client.group.wait_until_idle()
        assert (client.finished, client.received) == (finished, b"")

    assert run(scenario) == pytest.approx(SLOW_SECONDS if finished else int(is_running), abs=0.1)


def test_reading_pauses_while_pipelined_requests_wait() -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/slow") + get("/now") * 5000, 1)
        assert (client.answers, client.is_paused) == (0, True)
        await asyncio.sleep(SLOW_SECONDS)
        assert (client.answers, client.is_paused) == (5001, False)
        assert client.received.index(b"slow") < client.received.index(b"now")

    run(scenario)


def test_client_that_reads_nothing_gets_no_more_answers() -> None:
    async def scenario() -> None:
        client = Client()
        client.server.pause_writing()
        await client.send(get("/now") * 3, 1)
        assert (client.answers, client.is_paused) == (0, True)
        client.server.resume_writing()
        await asyncio.sleep(1)
        assert (client.answers, client.is_paused) == (3, False)

    run(scenario)


def test_large_answer_waits_until_the_client_reads() -> None:
    async def scenario() -> None:
        client = Client()
        client.server.data_received(get("/large") + get("/now"))
        client.server.pause_writing()
        await asyncio.sleep(1)
        assert len(client.received) < RESPONSE_CHUNK_BYTES
        client.server.resume_writing()
        await asyncio.sleep(1)
        assert bytes(LARGE_BYTES) + b"HTTP/1.1 200 " in client.received

    run(scenario)


def test_server_that_stops_sends_a_large_answer_to_its_end(tmp_path: Path) -> None:
    """The answer is larger than the buffers of the kernel. The client reads in small parts, so the server is always ahead."""
    size, path = 14 * RESPONSE_CHUNK_BYTES, str(tmp_path / "socket")

    async def scenario() -> bytes:
        app = create_app([Route("GET", "/large", lambda _: Response(bytes(size)), SPEC)], CALLERS)
        listeners = Listeners(app, SocketStore(SystemdNotifier()))
        await listeners.start(path, "127.0.0.1:0", ssl.create_default_context(ssl.Purpose.CLIENT_AUTH))
        await listeners.serve_unix_socket()
        loop = asyncio.get_running_loop()
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(path)
            client.sendall(get("/large"))
            client.setblocking(False)
            received = bytearray(await loop.sock_recv(client, 1024))
            stopped = asyncio.create_task(listeners.stop(LIMIT))
            while part := await loop.sock_recv(client, 1024):
                received += part
            await stopped
        return bytes(received)

    assert len(uvloop.run(scenario()).partition(b"\r\n\r\n")[2]) == size


def test_refusal_that_cannot_be_encoded_is_an_internal_error() -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/latin1"), 1)
        assert client.received.startswith(b"HTTP/1.1 500 ")

    run(scenario)


def test_connection_of_http_1_0_is_closed_even_if_a_proxy_asks_to_keep_it() -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(b"GET /now HTTP/1.0\r\nProxy-Connection: keep-alive\r\n\r\n", 1)
        assert (client.answers, client.is_closing()) == (1, True)

    run(scenario)


def test_length_of_a_body_may_have_thousands_of_leading_zeros() -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/now", b"Content-Type: application/json\r\nContent-Length: %b2\r\n" % (b"0" * 5000)), 1)
        await client.send(b"{}", 1)
        assert client.answers == 1

    run(scenario)


@pytest.mark.parametrize("sent_before", [0, 10, None], ids=["new", "within the head", "while it is handled"])
def test_shutdown_closes_the_connection_after_its_request(sent_before: int | None) -> None:
    async def scenario() -> None:
        client, request = Client(), get("/slow")
        before = request[:sent_before]
        await client.send(before, 1)
        client.server.shutdown()
        await client.send(request.removeprefix(before))
        await client.group.wait_until_idle()
        assert (client.answers, client.is_closing()) == (1, True)
        assert b"\r\nconnection: close\r\n" in client.received

    run(scenario)


@pytest.mark.parametrize("path", ["/now", "/large"])
def test_idle_connection_is_closed_only_after_an_answer_that_announces_it(path: str) -> None:
    """The head of a large answer has left before its last part, so only the next answer can announce the end."""

    async def scenario() -> None:
        client = Client()
        client.server.data_received(get(path))
        client.server.announce_close()
        await asyncio.sleep(HTTP_KEEP_ALIVE_SECONDS - 1)
        assert not client.is_closing()
        await client.send(get("/now"), 1)
        assert (client.answers, client.is_closing(), client.received.count(b"\r\nconnection: close\r\n")) == (2, True, 1)

    run(scenario)


@pytest.mark.parametrize("earlier_requests", [0, 1])
def test_stop_waits_for_the_next_request_of_an_active_client(earlier_requests: int) -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/now") * earlier_requests)
        stopped = asyncio.create_task(client.group.stop(LIMIT))
        await asyncio.sleep(DRAIN_IDLE_SECONDS / 2)
        await client.send(get("/now"))
        await stopped
        assert client.answers == earlier_requests + 1
        assert b"\r\nconnection: close\r\n" in client.received

    run(scenario)


@pytest.mark.parametrize("idle_seconds", [0, 5])
def test_silent_client_delays_a_stop_by_at_most_its_idle_time(idle_seconds: int) -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/now"), idle_seconds)
        await client.group.stop(LIMIT)

    assert run(scenario) == pytest.approx(max(idle_seconds, DRAIN_IDLE_SECONDS), abs=0.1)


@pytest.mark.parametrize(
    ("sent", "answers"),
    [
        (get("/slow"), 1),
        (get("/watch"), 1),
        (get("/large"), 1),
        (get("/slow") + get("/now")[:-1], 1),
        (get("/now")[:-1], 0),
        (b"", 0),
    ],
    ids=["slow", "without wait", "large", "second one incomplete", "incomplete", "nothing"],
)
def test_half_closed_connection_ends_after_the_answers_to_its_complete_requests(sent: bytes, answers: int) -> None:
    async def scenario() -> None:
        client = Client()
        client.server.data_received(sent)
        assert client.server.eof_received() == bool(answers)
        await client.group.wait_until_idle()
        assert (client.answers, client.is_closing()) == (answers, True)

    run(scenario)


def test_repeated_headers_count_for_the_size_of_the_head() -> None:
    async def scenario() -> None:
        client = Client()
        await client.send(get("/now", b"X-Any: x\r\n" * (MAX_REQUEST_HEAD_BYTES // 10 + 1)))
        assert client.received.startswith(b"HTTP/1.1 431 ")

    run(scenario)
