"""uvicorn's HTTP protocol with three additions. It identifies the peer. It limits the memory and time for an incomplete request.
And it answers some requests at once, without an ASGI message, a task, or a turn of the event loop. These requests encrypt or
decrypt one value, or read a cached configuration.

See docs/adr/0002-http-stack.md. `scope["peer"]` is a UnixPeer or a TlsPeer, determined once for each connection.
"""

from __future__ import annotations

import asyncio
import re
import socket
import ssl
import struct
from collections.abc import Callable
from functools import partial
from typing import Any, Final, NamedTuple

from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from ssod.api.response_stream import PART, unread
from ssod.core.crypto.x509 import is_only_for_clients, key_of
from ssod.core.limits import HEAD_BYTES, STALL_BYTES, STALL_SECONDS, size_text
from ssod.errors import HeadTooLarge, Malformed, RequestStalled, SsodError
from ssod.system.peer_process import began, groups_of_peer
from ssod.system.tls import certificate_of_peer

# A request is answered at once only if its Content-Length has at most this many digits (under 10 kB). So it blocks other requests
# only briefly.
PROMPT_DIGITS: Final = 4
# The Host header: a name or address, perhaps with a port. Programs that use a unix socket may leave it empty.
_HOST: Final = re.compile(rb"[A-Za-z0-9._~!$&'()*+,;=%:\[\]-]*")

# Clients of the OpenBao API use the method LIST, which httptools refuses. Replace it with LINK, which httptools accepts and no
# client sends.
_LIST: Final = b"LIST "
_READABLE_LIST: Final = b"LINK "

# Some clients, such as Java's, offer HTTP/2 in a plain request. httptools would then treat the body as HTTP/2, but ssod always
# continues with HTTP/1.1. So rename the header `Upgrade`.
_OFFER: Final = re.compile(rb"\r\nupgrade:", re.IGNORECASE)
_IGNORED_OFFER: Final = b"\r\nx-offer:"

# A request with one of these headers may have more data after its head.
_FRAMING: Final = frozenset({b"transfer-encoding", b"upgrade"})
_BODY: Final = frozenset({b"transfer-encoding", b"content-length"})

HEAD_TOO_LARGE: Final = HeadTooLarge(f"the path and the headers have more than {size_text(HEAD_BYTES)}", next_step="send less")

_CREDENTIALS = struct.Struct("3i")


class UnixPeer(NamedTuple):
    """The process that connected, as identified by the kernel. `groups` are its supplementary groups, such as those of
    `SupplementaryGroups=`. `began` is its start time by CLOCK_BOOTTIME.
    """

    uid: int
    gid: int
    groups: frozenset[int] = frozenset()
    began: float = 0.0


class TlsPeer(NamedTuple):
    """A verified certificate: its first DNS name or None, the hash of its public key, all its DNS names, and whether it is only for
    clients.
    """

    name: str | None
    key: str
    names: tuple[str, ...]
    is_program: bool


class LoopbackPeer(NamedTuple):
    """The user who connected over TCP from this host, as identified by the kernel. None if that is unknown."""

    uid: int | None


Peer = UnixPeer | TlsPeer | LoopbackPeer
Send = Callable[[bytes], None]


class PromptCycle:
    """The state that uvicorn needs about a request that is answered here, while the answer waits for the audit log."""

    more_body = False
    response_started = False
    response_complete = False
    disconnected = False
    keep_alive = True
    message_event = asyncio.Event()  # nobody waits for it


def _tls_peer(tls: ssl.SSLObject) -> TlsPeer:
    verified: dict[str, Any] = tls.getpeercert() or {}
    names = tuple(value for kind, value in verified.get("subjectAltName", ()) if kind == "DNS")
    certificate = certificate_of_peer(tls)
    return TlsPeer(names[0] if names else None, key_of(certificate), names, is_only_for_clients(certificate))


class PeerProtocol(HttpToolsProtocol):
    """A connection to one of the listeners of ssod."""

    peer: Peer
    app: Any  # ssod.api.app.App, which this file must not import
    arriving = False
    # These two numbers limit the head of a request to HEAD_BYTES. `coming` counts the bytes that are being parsed now, and
    # `arrived` those that were parsed before. Each part of the body sets both to 0, because this limit is not for the body.
    arrived = coming = 0
    gained = 0  # bytes of the body since `deadline` was set
    hosts: list[bytes] | None = None  # the Host header of the previous request
    refusal: SsodError | None = None
    last = False
    deadline: asyncio.TimerHandle | None = None
    # For a request that is answered as soon as it is complete: its route, and its body so far. None for all others.
    prompt: Any = None  # ssod.api.app.Prompt
    held: bytes = b""
    answered = False  # whether the data just received had a request that is answered at once
    lists = False  # the request began with LIST

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        self.peer = self.peer_of(transport)
        super().connection_made(transport)
        self._set_deadline()

    def peer_of(self, transport: asyncio.Transport) -> Peer:
        tls = transport.get_extra_info("ssl_object")
        if tls is not None:
            return _tls_peer(tls)
        unix = transport.get_extra_info("socket")
        pid, uid, gid = _CREDENTIALS.unpack(unix.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size))
        return UnixPeer(uid, gid, groups_of_peer(unix), began(pid) or 0.0)

    def data_received(self, data: bytes) -> None:
        self.coming = len(data)
        if not self.arriving:
            if data.startswith(_LIST):
                data, self.lists = _READABLE_LIST + data[len(_LIST) :], True
            if b"pgrade:" in data:
                head, end, body = data.partition(b"\r\n\r\n")
                data = _OFFER.sub(_IGNORED_OFFER, head) + end + body
        super().data_received(data)
        if self.answered:
            self.answered = False
            if not self.arriving:
                self._end_deadline()
                return
        self.arrived += self.coming
        if self.arrived > HEAD_BYTES:
            self._refuse(HEAD_TOO_LARGE)
        elif not self.arriving and self._is_answering():
            self._end_deadline()  # the request is complete, and the deadline does not apply to the handler
        elif self.deadline is None or (self.gained >= STALL_BYTES and not self.cycle.response_started):
            # The data was a part of a request, or only empty lines, which httptools does not report.
            self._set_deadline()

    def _set_deadline(self) -> None:
        self._end_deadline()
        self.gained = 0
        self.deadline = self.loop.call_later(STALL_SECONDS, self._stalled)

    def _end_deadline(self) -> None:
        if self.deadline is not None:
            self.deadline.cancel()
            self.deadline = None

    def _is_answering(self) -> bool:
        return self.cycle is not None and not self.cycle.response_complete

    def _stalled(self) -> None:
        if self.flow.read_paused:
            self._set_deadline()  # this server has stopped reading, so the client cannot send more
        elif self.arriving:
            self._refuse(
                RequestStalled(
                    f"neither the end of the request nor {size_text(STALL_BYTES)} came within {STALL_SECONDS} s",
                    next_step="send it faster, or in several smaller requests",
                )
            )
        else:
            self.transport.abort()  # no request was begun

    def _refuse(self, error: SsodError) -> None:
        """Answer an incomplete or invalid request, and then close the connection. If an earlier request is still being answered,
        close after that answer, and send no second one.
        """
        if self._is_answering() and not self.cycle.more_body:
            self.cycle.keep_alive = False
            self.flow.pause_reading()
        elif not self.transport.is_closing():
            if not (self._is_answering() and self.cycle.response_started):
                self.transport.write(self.app.refuse(self.peer, error))
            self.transport.close()

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self.arriving, self.arrived = True, 0
        self.scope["peer"] = self.peer  # type: ignore[typeddict-unknown-key]
        self.scope["abort"] = self.transport.abort  # type: ignore[typeddict-unknown-key]

    def on_headers_complete(self) -> None:
        self.refusal = self._wrong_head()
        if self.refusal is not None:
            raise self.refusal  # httptools ends the request, and uvicorn calls send_400_response
        self.prompt = self._find_prompt()
        if self.prompt is not None:
            self.held = b""
            return
        self._begin_ordinary(b"")
        self.headers = []  # uvicorn adds trailers to this list, and they must not change the headers of the request

    def _wrong_head(self) -> SsodError | None:
        if self.arrived + self.coming > HEAD_BYTES and self._head_bytes() > HEAD_BYTES:
            return HEAD_TOO_LARGE
        if self.parser.should_upgrade() and any(name in _BODY and value != b"0" for name, value in self.headers):
            return Malformed("a request with a body cannot change the protocol", next_step="let the client use HTTP/1.1 alone")
        hosts = [value for name, value in self.headers if name == b"host"]
        if hosts == self.hosts:
            return None
        if len(hosts) > 1 or (not hosts and self.parser.get_http_version() != "1.0"):
            return Malformed(f"the request has {len(hosts) or 'no'} Host headers, and must have one")
        if hosts and _HOST.fullmatch(hosts[0]) is None:
            return Malformed("the request's Host is no name of a host")
        self.hosts = hosts or None
        return None

    def _head_bytes(self) -> int:
        return len(self.url) + sum(len(name) + len(value) + len(": \r\n") for name, value in self.headers)

    def shutdown(self) -> None:
        """Close the connection after its request. A new connection may still send its first request."""
        idle = self.cycle is None or self.cycle.response_complete
        if idle and (self.arriving or self.cycle is None):
            self.last = True  # `deadline` limits how long the request may still take
        elif idle:
            self.transport.close()
        else:
            super().shutdown()

    def _find_prompt(self) -> Any:
        """The route that can answer this request at once. The request must be small, and nothing else may be running on this
        connection.
        """
        method = self.parser.get_method()
        prompt = self.app.find_prompt(method, self.url)
        if (
            prompt is None
            or not (self.cycle is None or self.cycle.response_complete)
            or not self.parser.should_keep_alive()
            or self.expect_100_continue
            or self.flow.write_paused
        ):
            return None
        bodiless = method == b"GET"
        for name, value in self.headers:
            if name == b"content-length":
                return prompt if not bodiless and len(value) <= PROMPT_DIGITS else None
            if name in _FRAMING:
                return None
        return prompt if bodiless else None

    def send_400_response(self, _msg: str) -> None:
        """Refuse data that is not HTTP. The answer is a problem document, as for every other refusal."""
        self._refuse(self.refusal or Malformed("this is no request of HTTP/1.1"))

    def on_body(self, body: bytes) -> None:
        self.arrived = self.coming = 0
        self.gained += len(body)
        if self.prompt is None:
            super().on_body(body)
        else:
            self.held += body

    def on_message_complete(self) -> None:
        self.arriving, self.coming = False, 0
        prompt, self.prompt = self.prompt, None
        if prompt is not None:
            held, self.held = self.held, b""
            if not self.last:
                before, cycle = self.cycle, PromptCycle()
                self.cycle = cycle  # type: ignore[assignment]
                if self.app.answer_promptly(prompt, self.headers, held, self.peer, partial(self._send, cycle)):
                    self.answered = True
                    return
                self.cycle = before
            # The handler must wait after all, or this is the last request: let uvicorn handle it from the beginning.
            self._begin_ordinary(held)
        super().on_message_complete()

    def _send(self, cycle: PromptCycle, answer: bytes) -> None:
        if len(answer) > PART:
            task = self.loop.create_task(self._send_large(cycle, answer))
            self.tasks.add(task)
            task.add_done_callback(self.tasks.discard)
        else:
            self._complete(cycle, answer)

    async def _send_large(self, cycle: PromptCycle, answer: bytes) -> None:
        async def write(part: bytes) -> None:
            if self.flow.write_paused and not cycle.disconnected:
                await self.flow.drain()
            if not cycle.disconnected:
                self.transport.write(part)

        await unread.send(answer, write, self.transport.abort)
        self._complete(cycle, b"")

    def _complete(self, cycle: PromptCycle, answer: bytes) -> None:
        cycle.response_complete = True
        if cycle.disconnected:
            return
        self.transport.write(answer)
        if not cycle.keep_alive:
            self.transport.close()
        self.on_response_complete()

    def _begin_ordinary(self, body: bytes) -> None:
        super().on_headers_complete()
        if self.lists:
            self.scope["method"], self.lists = "LIST", False  # httptools has read LINK (see _LIST)
        if self.last:
            self.cycle.keep_alive = False
        if body:
            super().on_body(body)

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self._unset_keepalive_if_required()
        self._end_deadline()
