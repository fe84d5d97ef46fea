"""Reads the bodies of requests. A large one is read only if the caller has a role for it, and if there is room in memory."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from ssod.api.route_spec import RouteSpec
from ssod.core.access import RIGHTS, Caller
from ssod.core.limits import LARGE_BODIES_BYTES, SMALL_BODY_BYTES, format_size
from ssod.errors import BodyTooLarge, Busy, Malformed, WrongContentType

# A function that raises Forbidden if no role of the caller allows the act in any application.
Admit = Callable[[Caller, str], Awaitable[None]]
Headers = list[tuple[bytes, bytes]]

_JSON = b"application/json"
# How long a body waits for room in memory (seconds). Clients wait longer for their answer, so they still get the refusal.
MEMORY_WAIT_SECONDS = 10.0


def require_json(headers: Headers) -> None:
    """Raises WrongContentType unless the headers declare uncompressed JSON."""
    is_json = False
    for name, value in headers:
        if name == b"content-type":
            is_json = value == _JSON or value.partition(b";")[0].strip().lower() == _JSON
        elif name == b"content-encoding":
            _check_encoding(value)
    if not is_json:
        raise WrongContentType("the body must come with Content-Type: application/json")


def require_uncompressed(headers: Headers) -> None:
    """Raises WrongContentType for a compressed body. Any declared content type is accepted and read as JSON."""
    for name, value in headers:
        if name == b"content-encoding":
            _check_encoding(value)


def _check_encoding(encoding: bytes) -> None:
    if encoding.lower() != b"identity":
        raise WrongContentType("the body must come without a Content-Encoding")


def body_too_large(limit: int) -> BodyTooLarge:
    return BodyTooLarge(f"the body is larger than the limit of {format_size(limit)}", next_step="send less")


class BodyReader:
    """The incoming body of one request. `receive` is that of ASGI. `check_content_type` may refuse a body because of its
    headers.
    """

    def __init__(
        self,
        headers: Headers,
        receive: Callable[[], Awaitable[dict[str, Any]]],
        check_content_type: Callable[[Headers], None] = require_json,
    ) -> None:
        self.receive = receive
        self._headers = headers
        self._check_content_type = check_content_type
        self._parts: list[bytes] = []
        self._received_bytes = 0
        self._is_complete = False
        # None if the length is unknown, because the body is chunked.
        self.content_length: int | None = 0
        for name, value in headers:
            if name == b"content-length":
                self.content_length = int(value)
            elif name == b"transfer-encoding":
                self.content_length = None

    @property
    def is_incomplete(self) -> bool:
        """Whether the client may still be sending."""
        return self.content_length != 0 and not self._is_complete

    def check_size(self, limit: int) -> None:
        """Raises BodyTooLarge if the body already has more bytes than `limit`, or if its Content-Length is larger."""
        if max(self._received_bytes, self.content_length or 0) > limit:
            raise body_too_large(limit)

    async def read_small(self) -> None:
        """Read a small body, or the beginning of a body of unknown length. Do not read a large body yet: a client that waits for
        `100 Continue` would then send it, even if the request is refused later.
        """
        if self.content_length is None or self.content_length <= SMALL_BODY_BYTES:
            await self.read(SMALL_BODY_BYTES)

    async def read(self, limit: int) -> None:
        """Read until the body is complete or larger than `limit`. Raises Malformed, WrongContentType."""
        while not self._is_complete and self._received_bytes <= limit:
            await self._receive_chunk()
            if self._received_bytes:
                self._check_content_type(self._headers)

    def take(self) -> bytes:
        """Return the received bytes, and free them here."""
        content = b"".join(self._parts)
        self._parts.clear()
        return content

    async def discard(self) -> None:
        """Read the rest and drop it. Otherwise, a client that first sends its whole body could not read the refusal."""
        with suppress(Malformed):
            while not self._is_complete:
                self._parts.clear()
                await self._receive_chunk()

    async def _receive_chunk(self) -> None:
        message = await self.receive()
        if message["type"] == "http.disconnect":
            raise Malformed("the client disconnected before its request was complete")
        self._is_complete = not message.get("more_body", False)
        part = message.get("body", b"")
        if part:
            self._received_bytes += len(part)
            self._parts.append(part)


class BodyBudget:
    """The large bodies that a server holds at the same time: at most `capacity` bytes."""

    def __init__(self, admit: Admit, capacity: int = LARGE_BODIES_BYTES) -> None:
        self._admit = admit
        self._free_bytes = capacity
        self._freed = asyncio.Event()

    async def read(self, reader: BodyReader, caller: Caller, spec: RouteSpec) -> int:
        """Read the rest of a body. Returns how many bytes of memory are reserved for it. Pass this number to `release` after the
        request.

        Raises Malformed and its subclasses, Busy, and the errors of `admit`.
        """
        # Allow a large body only on routes that require a role. No other route needs one.
        limit = spec.max_body_bytes if spec.body is not None and spec.action in RIGHTS else SMALL_BODY_BYTES
        reader.check_size(limit)
        if not reader.is_incomplete:
            return 0
        await self._admit(caller, spec.action)
        size = limit if reader.content_length is None else reader.content_length
        if self._free_bytes < size:
            await self._wait_for_memory(size)
        self._free_bytes -= size
        try:
            await reader.read(limit)
            reader.check_size(limit)
        except BaseException:
            self.release(size)
            raise
        return size

    def release(self, size: int) -> None:
        self._free_bytes += size
        self._freed.set()

    async def _wait_for_memory(self, size: int) -> None:
        try:
            async with asyncio.timeout(MEMORY_WAIT_SECONDS):
                while self._free_bytes < size:
                    self._freed.clear()
                    await self._freed.wait()
        except TimeoutError:
            raise Busy(f"other large bodies kept this one waiting for {MEMORY_WAIT_SECONDS:.0f} s", next_step="try again") from None
