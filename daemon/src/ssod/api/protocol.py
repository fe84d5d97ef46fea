"""uvicorn's HTTP protocol with three additions. It identifies the peer. It limits the memory and time for an incomplete request.
And it has a fast path for some requests, without an ASGI message, a task, or a turn of the event loop. These requests encrypt or
decrypt one value, or read a cached configuration.

See docs/internals/adr/0002-http-stack.md. `scope["peer"]` is a UnixPeer or a TlsPeer, determined once for each connection.
"""

import asyncio
import re
import socket
import time
from collections.abc import Callable
from functools import partial
from typing import Any, Final, NamedTuple

from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from ssod.api.response_stream import RESPONSE_CHUNK_BYTES, response_budget
from ssod.core.limits import MAX_REQUEST_HEAD_BYTES, MIN_BODY_BYTES_PER_TIMEOUT, REQUEST_STALL_TIMEOUT_SECONDS, format_byte_size
from ssod.errors import MalformedRequest, RequestHeadTooLarge, RequestStalled, SsodError
from ssod.system.peer_process import get_peer_credentials, get_peer_groups, get_peer_unit
from ssod.system.tls import TlsPeer, identify_tls_peer

# A request takes the fast path only if its Content-Length has at most this many digits (under 10 kB). So it blocks other requests
# only briefly.
MAX_FAST_PATH_LENGTH_DIGITS: Final = 4
# The Host header: a name or address, perhaps with a port. Programs that use a unix socket may leave it empty.
_HOST_HEADER_PATTERN: Final = re.compile(rb"[A-Za-z0-9._~!$&'()*+,;=%:\[\]-]*")

# Clients of the OpenBao API use the methods LIST and SCAN, which httptools refuses. Replace them with LINK, which httptools accepts
# and no client sends.
_LIST_METHODS: Final = (b"LIST ", b"SCAN ")
_LIST_METHOD_SUBSTITUTE: Final = b"LINK"

# Some clients, such as Java's, offer HTTP/2 in a plain request. httptools would then treat the body as HTTP/2, but ssod always
# continues with HTTP/1.1. So rename the header `Upgrade`.
_UPGRADE_HEADER: Final = re.compile(rb"\r\nupgrade:", re.IGNORECASE)
_UPGRADE_HEADER_SUBSTITUTE: Final = b"\r\nx-offer:"

# A request with one of these headers may have more data after its head.
_FRAMING_HEADERS: Final = frozenset({b"transfer-encoding", b"upgrade"})
_BODY_HEADERS: Final = frozenset({b"transfer-encoding", b"content-length"})

REQUEST_HEAD_TOO_LARGE: Final = RequestHeadTooLarge(
    f"the path and the headers are larger than {format_byte_size(MAX_REQUEST_HEAD_BYTES)}", next_step="send less"
)


class UnixPeer(NamedTuple):
    """The process that connected, as identified by the kernel. `groups` are its primary and supplementary groups. `unit` is
    its system unit, if that is known.
    """

    uid: int
    groups: frozenset[int] = frozenset()
    unit: str | None = None


class LoopbackPeer(NamedTuple):
    """The user who connected over TCP from this host, as identified by the kernel. None if that is unknown."""

    uid: int | None


Peer = UnixPeer | TlsPeer | LoopbackPeer
SendResponse = Callable[[bytes], None]


class FastPathRequestState:
    """The state that uvicorn needs about a request that is answered here, while the answer waits for the audit log."""

    more_body = False
    response_started = False
    response_complete = False
    disconnected = False
    keep_alive = True
    message_event = asyncio.Event()  # nobody waits for it


def _identify_unix_peer(connection: socket.socket) -> UnixPeer:
    pid, uid, gid = get_peer_credentials(connection)
    try:
        unit = get_peer_unit(connection, pid, time.clock_gettime(time.CLOCK_BOOTTIME))
    except OSError:  # the process has ended, or /proc hides it
        unit = None
    return UnixPeer(uid, get_peer_groups(connection) | {gid}, unit)


class HttpConnection(HttpToolsProtocol):
    """A connection to one of the listeners of ssod."""

    peer: Peer
    app: Any  # ssod.api.app.App, which this file must not import
    is_receiving = False
    # These two numbers limit the head of a request to MAX_REQUEST_HEAD_BYTES. `chunk_bytes` counts the bytes that are being parsed
    # now, and `parsed_bytes` those that were parsed before. Each part of the body sets both to 0, because this limit is not for the
    # body.
    parsed_bytes = chunk_bytes = 0
    body_progress = 0  # bytes of the body since `deadline` was set
    previous_hosts: list[bytes] | None = None  # the Host header of the previous request
    head_error: SsodError | None = None
    is_last_request = False
    deadline: asyncio.TimerHandle | None = None
    # For a request that is answered as soon as it is complete: its route, and its body so far. None for all others.
    fast_route: Any = None  # ssod.api.app.FastRoute
    fast_body: bytes = b""
    handled_fast = False  # whether the data just received had a request for the fast path
    list_method: str | None = None  # LIST or SCAN, if the request began with it

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        self.peer = self.identify_peer(transport)
        super().connection_made(transport)
        self._start_stall_timer()

    def identify_peer(self, transport: asyncio.Transport) -> Peer:
        tls = transport.get_extra_info("ssl_object")
        if tls is not None:
            return identify_tls_peer(tls)
        return _identify_unix_peer(transport.get_extra_info("socket"))

    def data_received(self, data: bytes) -> None:
        self.chunk_bytes = len(data)
        if not self.is_receiving:
            if data.startswith(_LIST_METHODS):
                self.list_method, data = data[:4].decode(), _LIST_METHOD_SUBSTITUTE + data[4:]
            if b"pgrade:" in data:
                head, end, body = data.partition(b"\r\n\r\n")
                data = _UPGRADE_HEADER.sub(_UPGRADE_HEADER_SUBSTITUTE, head) + end + body
        super().data_received(data)
        if self.handled_fast:
            self.handled_fast = False
            if not self.is_receiving:
                self._cancel_stall_timer()
                return
        self.parsed_bytes += self.chunk_bytes
        if self.parsed_bytes > MAX_REQUEST_HEAD_BYTES:
            self._refuse_and_close(REQUEST_HEAD_TOO_LARGE)
        elif not self.is_receiving and self._is_answering():
            self._cancel_stall_timer()  # the request is complete, and the deadline does not apply to the handler
        elif self.deadline is None or (self.body_progress >= MIN_BODY_BYTES_PER_TIMEOUT and not self.cycle.response_started):
            # The data was a part of a request, or only empty lines, which httptools does not report.
            self._start_stall_timer()

    def _start_stall_timer(self) -> None:
        self._cancel_stall_timer()
        self.body_progress = 0
        self.deadline = self.loop.call_later(REQUEST_STALL_TIMEOUT_SECONDS, self._on_stall_timeout)

    def _cancel_stall_timer(self) -> None:
        if self.deadline is not None:
            self.deadline.cancel()
            self.deadline = None

    def _is_answering(self) -> bool:
        return self.cycle is not None and not self.cycle.response_complete

    def _on_stall_timeout(self) -> None:
        if self.flow.read_paused:
            self._start_stall_timer()  # this server has stopped reading, so the client cannot send more
        elif self.is_receiving:
            self._refuse_and_close(
                RequestStalled(
                    f"the request is incomplete, and less than {format_byte_size(MIN_BODY_BYTES_PER_TIMEOUT)} arrived within {REQUEST_STALL_TIMEOUT_SECONDS} s",
                    next_step="send it faster, or in several smaller requests",
                )
            )
        else:
            self.transport.abort()  # no request was begun

    def _refuse_and_close(self, error: SsodError) -> None:
        """Answer an incomplete or invalid request, and then close the connection. If an earlier request is still being answered,
        close after that answer, and send no second one.
        """
        if self._is_answering() and not self.cycle.more_body:
            self.cycle.keep_alive = False
            self.flow.pause_reading()
        elif not self.transport.is_closing():
            if not (self._is_answering() and self.cycle.response_started):
                self.transport.write(self.app.reject_request(self.peer, error))
            self.transport.close()

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self.is_receiving, self.parsed_bytes = True, 0
        self.scope["peer"] = self.peer  # type: ignore[typeddict-unknown-key]
        self.scope["abort"] = self.transport.abort  # type: ignore[typeddict-unknown-key]

    def on_headers_complete(self) -> None:
        self.head_error = self._request_head_error()
        if self.head_error is not None:
            raise self.head_error  # httptools ends the request, and uvicorn calls send_400_response
        self.fast_route = self._find_fast_route()
        if self.fast_route is not None:
            self.fast_body = b""
            return
        self._start_asgi_cycle(b"")
        self.headers = []  # uvicorn adds trailers to this list, and they must not change the headers of the request

    def _request_head_error(self) -> SsodError | None:
        if self.parsed_bytes + self.chunk_bytes > MAX_REQUEST_HEAD_BYTES and self._request_head_size() > MAX_REQUEST_HEAD_BYTES:
            return REQUEST_HEAD_TOO_LARGE
        if self.parser.should_upgrade() and any(name in _BODY_HEADERS and value != b"0" for name, value in self.headers):
            return MalformedRequest(
                "a request with a body cannot change the protocol", next_step="let the client use only HTTP/1.1"
            )
        hosts = [value for name, value in self.headers if name == b"host"]
        if hosts == self.previous_hosts:
            return None
        if len(hosts) > 1 or (not hosts and self.parser.get_http_version() != "1.0"):
            return MalformedRequest(f"the request has {len(hosts) or 'no'} Host headers, and must have one")
        if hosts and _HOST_HEADER_PATTERN.fullmatch(hosts[0]) is None:
            return MalformedRequest("the Host header is not a valid host name")
        self.previous_hosts = hosts or None
        return None

    def _request_head_size(self) -> int:
        return len(self.url) + sum(len(name) + len(value) + len(": \r\n") for name, value in self.headers)

    def shutdown(self) -> None:
        """Close the connection after its request. A new connection may still send its first request."""
        idle = self.cycle is None or self.cycle.response_complete
        if idle and (self.is_receiving or self.cycle is None):
            self.is_last_request = True  # `deadline` limits how long the request may still take
        elif idle:
            self.transport.close()
        else:
            super().shutdown()

    def _find_fast_route(self) -> Any:
        """The route that can answer this request on the fast path. The request must be small, and nothing else may be running on
        this connection.
        """
        method = self.parser.get_method()
        fast_route = self.app.find_fast_route(method, self.url)
        if (
            fast_route is None
            or not (self.cycle is None or self.cycle.response_complete)
            or not self.parser.should_keep_alive()
            or self.expect_100_continue
            or self.flow.write_paused
        ):
            return None
        bodiless = method == b"GET"
        for name, value in self.headers:
            if name == b"content-length":
                return fast_route if not bodiless and len(value) <= MAX_FAST_PATH_LENGTH_DIGITS else None
            if name in _FRAMING_HEADERS:
                return None
        return fast_route if bodiless else None

    def send_400_response(self, _msg: str) -> None:
        """Refuse data that is not HTTP. The answer is a problem document, as for every other refusal."""
        self._refuse_and_close(self.head_error or MalformedRequest("this is not an HTTP/1.1 request"))

    def on_body(self, body: bytes) -> None:
        self.parsed_bytes = self.chunk_bytes = 0
        self.body_progress += len(body)
        if self.fast_route is None:
            super().on_body(body)
        else:
            self.fast_body += body

    def on_message_complete(self) -> None:
        self.is_receiving, self.chunk_bytes = False, 0
        fast_route, self.fast_route = self.fast_route, None
        if fast_route is not None:
            body, self.fast_body = self.fast_body, b""
            if not self.is_last_request:
                previous_cycle, cycle = self.cycle, FastPathRequestState()
                self.cycle = cycle  # type: ignore[assignment]
                if self.app.handle_fast(fast_route, self.headers, body, self.peer, partial(self._send_fast_response, cycle)):
                    self.handled_fast = True
                    return
                self.cycle = previous_cycle
            # The handler must wait after all, or this is the last request: let uvicorn handle it from the beginning.
            self._start_asgi_cycle(body)
        super().on_message_complete()

    def _send_fast_response(self, cycle: FastPathRequestState, answer: bytes) -> None:
        if len(answer) > RESPONSE_CHUNK_BYTES:
            task = self.loop.create_task(self._stream_fast_response(cycle, answer))
            self.tasks.add(task)
            task.add_done_callback(self.tasks.discard)
        else:
            self._finish_fast_response(cycle, answer)

    async def _stream_fast_response(self, cycle: FastPathRequestState, answer: bytes) -> None:
        async def write(part: bytes) -> None:
            if self.flow.write_paused and not cycle.disconnected:
                await self.flow.drain()
            if not cycle.disconnected:
                self.transport.write(part)

        await response_budget.send_in_chunks(answer, write, self.transport.abort)
        self._finish_fast_response(cycle, b"")

    def _finish_fast_response(self, cycle: FastPathRequestState, answer: bytes) -> None:
        cycle.response_complete = True
        if cycle.disconnected:
            return
        self.transport.write(answer)
        if not cycle.keep_alive:
            self.transport.close()
        self.on_response_complete()

    def _start_asgi_cycle(self, body: bytes) -> None:
        super().on_headers_complete()
        if self.list_method:
            self.scope["method"], self.list_method = self.list_method, None  # httptools has read LINK (see _LIST_METHODS)
        if self.is_last_request:
            self.cycle.keep_alive = False
        if body:
            super().on_body(body)

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self._unset_keepalive_if_required()
        self._cancel_stall_timer()
