"""One HTTP/1.1 connection: it passes its requests to the application one at a time, and sends the answers.

It limits the time and the memory that a client can take with incomplete requests and unread answers. See
docs/internals/adr/0002-http-stack.md.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Coroutine
from functools import partial
from typing import Any, Final, Protocol, TypeVar

from ssod.api.connection_group import ConnectionGroup
from ssod.api.connection_peer import Peer, UnixPeer, identify_unix_peer
from ssod.api.request_parser import HttpRequest, RequestParser
from ssod.api.response import Response, serialize_head
from ssod.api.response_stream import RESPONSE_CHUNK_BYTES, response_budget
from ssod.core.limits import (
    MAX_BODY_BYTES_WITHOUT_ROLE,
    MIN_BODY_BYTES_PER_TIMEOUT,
    REQUEST_STALL_TIMEOUT_SECONDS,
    format_byte_size,
)
from ssod.errors import MalformedRequest, RequestStalled, SsodError
from ssod.system.sockets import has_peer_closed
from ssod.system.tls import HalfClosingTls, identify_tls_peer

# An idle connection is closed after this time. It is long enough for probes and for clients that poll.
HTTP_KEEP_ALIVE_SECONDS: Final = 75
# The same while ssod stops. A client that was active within this time may be sending a request at this moment.
DRAIN_IDLE_SECONDS: Final = 1
# No event tells that a client which has closed its sending side has left. So during a long poll, check this often (seconds).
HALF_CLOSED_CHECK_SECONDS: Final = 0.5

T = TypeVar("T")


class HttpApplication(Protocol):
    def handle(self, connection: HttpConnection, request: HttpRequest) -> None:
        """Call `connection.send` once, now or later. The request is complete unless its body is large."""

    def refuse_invalid_request(self, peer: Peer, error: SsodError) -> Response:
        """The answer to data that is not a valid request."""


class HttpConnection(asyncio.Protocol):
    """A connection to one of the listeners of ssod. `peer` is determined once."""

    peer: Peer
    tls: HalfClosingTls | None
    _transport: asyncio.Transport

    def __init__(self, app: HttpApplication, group: ConnectionGroup) -> None:
        self._app = app
        self._group = group
        self._loop = asyncio.get_running_loop()
        # The requests without an answer, oldest first. The application gets only the first one, and then `_is_handling` is set.
        self._requests: deque[HttpRequest] = deque()
        self._parser = RequestParser(self._requests)
        self._is_handling = False
        self._is_peer_known = True
        self._is_last_request = False  # close after the next answer
        self._is_half_closed = False  # the client sends nothing more
        self._is_discarding = False  # the first request is answered, and the rest of its body is dropped
        self._has_refused = False  # the client has sent something invalid, so nothing more is read
        self._is_reading_paused = self._is_writing_paused = False
        self._body_limit = MAX_BODY_BYTES_WITHOUT_ROLE  # reading pauses when more of the first request's body has arrived
        self._progress: asyncio.Future[None] | None = None
        self._cancellable: asyncio.Task[Any] | None = None
        self._stall_timer: asyncio.TimerHandle | None = None
        self._body_bytes_at_stall_timer = 0
        self._idle_timer: asyncio.TimerHandle | None = None
        self._idle_limit = HTTP_KEEP_ALIVE_SECONDS
        self._idle_since = self._loop.time()  # the start, or the last answer
        self._has_answered = False

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        self._transport = transport
        self.tls = transport.get_extra_info("ssl_object")
        if self.tls is not None:
            self.tls.call_on_half_close(partial(self._loop.call_soon, self.eof_received))  # after the data that came with it
        self.peer = self.identify_peer(transport)
        self._idle_timer = self._loop.call_later(HTTP_KEEP_ALIVE_SECONDS, self._close_if_idle)
        self._group.register(self)
        self._start_stall_timer()

    def identify_peer(self, transport: asyncio.Transport) -> Peer:
        return identify_tls_peer(self.tls) if self.tls is not None else identify_unix_peer(transport.get_extra_info("socket"))

    def connection_lost(self, _exc: Exception | None) -> None:
        self._group.unregister(self)
        self._parser.close()
        if self.tls is not None:
            self.tls.call_on_half_close(None)
        self._close()
        self._cancel_stall_timer()
        if self._idle_timer is not None:
            self._idle_timer.cancel()
        if self._cancellable is not None:
            self._cancellable.cancel()

    def data_received(self, data: bytes) -> None:
        if self._has_refused:
            return
        try:
            self._parser.feed(data)
        except SsodError as error:
            self._refuse_and_close(error)
        else:
            if self._parser.is_receiving or not self._requests:  # the latter: only empty lines have arrived
                self._expect_more_data()
            elif self._stall_timer is not None:
                self._cancel_stall_timer()
        self._advance()

    def eof_received(self) -> bool:
        """The client has closed its sending side, and may still read (RFC 9112, 9.6). Returns whether the connection stays open."""
        self._is_half_closed = True
        self._cancel_stall_timer()
        if self._close_after_complete_requests():
            self._end_long_poll_if_client_left()
        else:
            self._close()
        return not self._transport.is_closing()

    def _close_after_complete_requests(self) -> bool:
        """Returns whether there is such a request."""
        last = next((each for each in reversed(self._requests) if each.is_complete), None)
        if last is not None:
            last.keep_alive = False
        return last is not None

    def _end_long_poll_if_client_left(self) -> None:
        """Only a unix socket shows whether a client that sends nothing more is still there. Otherwise, assume that it has left."""
        if self._cancellable is None or not self._is_half_closed or self._transport.is_closing():
            return
        if isinstance(self.peer, UnixPeer) and not has_peer_closed(self._transport.get_extra_info("socket")):
            self._loop.call_later(HALF_CLOSED_CHECK_SECONDS, self._end_long_poll_if_client_left)
        else:
            self._close()

    def _advance(self) -> None:
        """Do what is possible now for the first request."""
        requests = self._requests
        if not requests or self._transport.is_closing():
            return
        request = requests[0]
        if self._is_handling:
            self._report_progress()
            if self._is_discarding:
                self._discard_body(request)
        elif self._is_peer_known and not self._is_writing_paused:
            if b"expect" in request.headers and not request.is_large:
                self._send_continue(request)
            if request.is_complete or request.is_large:
                self._is_handling = True
                self._app.handle(self, request)
        if self._is_reading_paused or len(requests) > 1 or not request.is_complete:
            self._pause_or_resume_reading()

    def _pause_or_resume_reading(self) -> None:
        """Read no more while a second request waits, or while the first has more of its body than it may have."""
        requests = self._requests
        pause = len(requests) > 1 or any(not each.is_complete and len(each.body) > self._body_limit for each in requests)
        pause = pause or self._has_refused
        if pause != self._is_reading_paused and not self._transport.is_closing():
            self._is_reading_paused = pause
            if pause:
                self._transport.pause_reading()
            else:
                self._transport.resume_reading()

    def _send_continue(self, request: HttpRequest) -> None:
        if request.headers.pop(b"expect", b"").lower() == b"100-continue" and not self._transport.is_closing():
            self._transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")

    async def read_body(self, request: HttpRequest, limit: int) -> None:
        """Read a large body until it is complete or larger than `limit`. Raises MalformedRequest."""
        self._body_limit = limit
        self._send_continue(request)
        self._pause_or_resume_reading()
        while not request.is_complete and len(request.body) <= limit:
            if self._transport.is_closing():
                raise MalformedRequest("the client disconnected before its request was complete")
            await self._wait_for_progress()

    async def _wait_for_progress(self) -> None:
        """Wait until the client has sent or read something, or is gone."""
        self._progress = self._loop.create_future()
        await self._progress

    def _report_progress(self) -> None:
        if self._progress is not None and not self._progress.done():
            self._progress.set_result(None)

    def start_task(self, coroutine: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """The task goes on if the client disconnects, unless it calls `cancel_on_disconnect`."""
        return self._group.start_task(coroutine)

    async def cancel_on_disconnect(self, result: Awaitable[T]) -> T:
        """Wait for a long poll. Cancel the present task if the client disconnects."""
        self._cancellable = asyncio.current_task()
        self._end_long_poll_if_client_left()
        if self._cancellable is not None and self._transport.is_closing():
            self._cancellable.cancel()
        try:
            return await result
        finally:
            self._cancellable = None

    def send(self, response: Response) -> None:
        """Answer the request that the application has."""
        if self._transport.is_closing():
            return
        request = self._requests[0]
        if self._is_last_request or not request.is_complete:
            request.keep_alive = False
        head = serialize_head(response, request.keep_alive)
        body = b"" if request.method == b"HEAD" else response.body
        if len(body) > RESPONSE_CHUNK_BYTES:
            # Pause while anything is buffered, because a server that stops drops the buffer.
            self._transport.set_write_buffer_limits(high=1)
            self._transport.write(head)
            self.start_task(self._send_in_chunks(request, body))
        else:
            self._transport.write(head + body)
            self._finish(request)

    async def _send_in_chunks(self, request: HttpRequest, body: bytes) -> None:
        async def write(part: bytes) -> None:
            while self._is_writing_paused and not self._transport.is_closing():
                await self._wait_for_progress()
            if not self._transport.is_closing():
                self._transport.write(part)

        await response_budget.send_in_chunks(body, write, self.abort)
        self._finish(request)

    def _finish(self, request: HttpRequest) -> None:
        if not request.is_complete:
            self._is_discarding = True
            self._discard_body(request)
            self._pause_or_resume_reading()
        elif not request.keep_alive:
            self._close()
        else:
            self._requests.popleft()
            self._is_handling = False
            self._body_limit = MAX_BODY_BYTES_WITHOUT_ROLE
            self._idle_since, self._has_answered = self._loop.time(), True
            if self._requests:
                self._loop.call_soon(self._advance)  # other connections get their turn first

    def _discard_body(self, request: HttpRequest) -> None:
        """Read the rest and drop it. Otherwise, a client that first sends its whole body could not read the refusal."""
        request.body.clear()
        if request.is_complete:
            self._close()

    def pause_writing(self) -> None:
        self._is_writing_paused = True

    def resume_writing(self) -> None:
        self._is_writing_paused = False
        self._loop.call_soon(self._advance)

    def _expect_more_data(self) -> None:
        """Give the client more time only for a body that arrives fast enough, and that is still needed."""
        received = self._parser.body_bytes - self._body_bytes_at_stall_timer
        if self._stall_timer is None or (received >= MIN_BODY_BYTES_PER_TIMEOUT and not self._is_discarding):
            self._start_stall_timer()

    def _start_stall_timer(self) -> None:
        self._cancel_stall_timer()
        self._body_bytes_at_stall_timer = self._parser.body_bytes
        self._stall_timer = self._loop.call_later(REQUEST_STALL_TIMEOUT_SECONDS, self._on_stall_timeout)

    def _cancel_stall_timer(self) -> None:
        if self._stall_timer is not None:
            self._stall_timer.cancel()
            self._stall_timer = None

    def _on_stall_timeout(self) -> None:
        if self._is_reading_paused:
            self._start_stall_timer()  # this server has stopped reading, so the client cannot send more
        elif self._parser.is_receiving:
            least = format_byte_size(MIN_BODY_BYTES_PER_TIMEOUT)
            self._refuse_and_close(
                RequestStalled(
                    f"the request is incomplete, and less than {least} arrived within {REQUEST_STALL_TIMEOUT_SECONDS} s",
                    next_step="send it faster, or in several smaller requests",
                )
            )
        else:
            self.abort()  # no request was begun

    def _close_if_idle(self) -> None:
        """One timer serves all requests of a connection, because a new timer for each would take much of its CPU time."""
        is_idle = not self._requests and not self._parser.is_receiving
        idle_seconds = self._loop.time() - self._idle_since if is_idle else 0
        if idle_seconds >= self._idle_limit:
            self._close()
        else:
            self._idle_timer = self._loop.call_later(self._idle_limit - idle_seconds, self._close_if_idle)

    def _refuse_and_close(self, error: SsodError) -> None:
        """Answer an incomplete or invalid request, and close the connection. If earlier requests still wait for their answers,
        close after these answers, and send no other one.
        """
        self._has_refused = True
        self._cancel_stall_timer()
        if self._close_after_complete_requests():
            self._pause_or_resume_reading()
        elif not self._transport.is_closing():
            if not self._is_discarding:
                response = self._app.refuse_invalid_request(self.peer, error)
                self._transport.write(serialize_head(response, False) + response.body)
            self._close()

    @property
    def is_busy(self) -> bool:
        return bool(self._requests) and not self._transport.is_closing()

    @property
    def is_draining(self) -> bool:
        return self._idle_limit == DRAIN_IDLE_SECONDS and not self._transport.is_closing()

    def announce_close(self) -> None:
        """Close the connection after an answer that says so. A client loses a request if a connection ends without warning."""
        if len(self._requests) > 1:
            last = self._requests[-1]
            last.keep_alive = False
        else:
            self._is_last_request = True

    def drain(self) -> None:
        """Like `announce_close`, but wait only DRAIN_IDLE_SECONDS for the client's next request."""
        self.announce_close()
        self._idle_limit = DRAIN_IDLE_SECONDS
        if self._idle_timer is not None:
            self._idle_timer.cancel()
        self._close_if_idle()

    def shutdown(self) -> None:
        """Close the connection after its requests, also without warning. A new connection may still send its first request."""
        if self._requests:
            last = self._requests[-1]
            last.keep_alive = False
        elif self._parser.is_receiving or not self._has_answered:
            self._is_last_request = True  # the stall timer limits how long the request may still take
        else:
            self._close()

    def _close(self) -> None:
        self._transport.close()
        self._report_progress()
        self._group.note_closing()

    def abort(self) -> None:
        self._transport.abort()
