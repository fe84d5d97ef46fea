"""Reads the bodies of requests. A large one is read only if the caller has a role for it, and if there is room in memory."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from ssod.api.route_spec import RouteSpec
from ssod.core.access import ROLES_BY_RIGHT, Caller
from ssod.core.limits import MAX_BODY_BYTES_WITHOUT_ROLE, MAX_CONCURRENT_BODY_BYTES, format_byte_size
from ssod.errors import BodyTooLarge, MalformedRequest, ServerBusy, WrongContentType

# A function that raises Forbidden if no role of the caller allows the act in any application.
LargeBodyAuthorizer = Callable[[Caller, str], Awaitable[None]]
Headers = list[tuple[bytes, bytes]]

_JSON_MEDIA_TYPE = b"application/json"
# How long a body waits for room in memory (seconds). Clients wait longer for their answer, so they still get the refusal.
BODY_MEMORY_WAIT_SECONDS = 10.0


def require_json_content_type(headers: Headers) -> None:
    """Raises WrongContentType unless the headers declare uncompressed JSON."""
    is_json = False
    for name, value in headers:
        if name == b"content-type":
            is_json = value == _JSON_MEDIA_TYPE or value.partition(b";")[0].strip().lower() == _JSON_MEDIA_TYPE
        elif name == b"content-encoding":
            _require_identity_encoding(value)
    if not is_json:
        raise WrongContentType("the body must come with Content-Type: application/json")


def require_uncompressed_body(headers: Headers) -> None:
    """Raises WrongContentType for a compressed body. Any declared content type is accepted and read as JSON."""
    for name, value in headers:
        if name == b"content-encoding":
            _require_identity_encoding(value)


def _require_identity_encoding(encoding: bytes) -> None:
    if encoding.lower() != b"identity":
        raise WrongContentType("the body must come without a Content-Encoding")


def body_too_large_error(limit: int) -> BodyTooLarge:
    return BodyTooLarge(f"the body is larger than the limit of {format_byte_size(limit)}", next_step="send less")


class BodyReader:
    """The incoming body of one request. `receive` is that of ASGI. `check_content_type` may refuse a body because of its
    headers.
    """

    def __init__(
        self,
        headers: Headers,
        receive: Callable[[], Awaitable[dict[str, Any]]],
        check_content_type: Callable[[Headers], None] = require_json_content_type,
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
            raise body_too_large_error(limit)

    async def read_if_small(self) -> None:
        """Read a small body, or the beginning of a body of unknown length. Do not read a large body yet: a client that waits for
        `100 Continue` would then send it, even if the request is refused later.
        """
        if self.content_length is None or self.content_length <= MAX_BODY_BYTES_WITHOUT_ROLE:
            await self.read(MAX_BODY_BYTES_WITHOUT_ROLE)

    async def read(self, limit: int) -> None:
        """Read until the body is complete or larger than `limit`. Raises MalformedRequest, WrongContentType."""
        while not self._is_complete and self._received_bytes <= limit:
            await self._receive_chunk()
            if self._received_bytes:
                self._check_content_type(self._headers)

    def take_bytes(self) -> bytes:
        """Return the received bytes, and free them here."""
        content = b"".join(self._parts)
        self._parts.clear()
        return content

    async def discard_rest(self) -> None:
        """Read the rest and drop it. Otherwise, a client that first sends its whole body could not read the refusal."""
        with suppress(MalformedRequest):
            while not self._is_complete:
                self._parts.clear()
                await self._receive_chunk()

    async def _receive_chunk(self) -> None:
        message = await self.receive()
        if message["type"] == "http.disconnect":
            raise MalformedRequest("the client disconnected before its request was complete")
        self._is_complete = not message.get("more_body", False)
        part = message.get("body", b"")
        if part:
            self._received_bytes += len(part)
            self._parts.append(part)


class BodyMemoryBudget:
    """The large bodies that a server holds at the same time: at most `capacity` bytes."""

    def __init__(self, admit: LargeBodyAuthorizer, capacity: int = MAX_CONCURRENT_BODY_BYTES) -> None:
        self._admit = admit
        self._free_bytes = capacity
        self._freed = asyncio.Event()

    async def reserve_and_read(self, reader: BodyReader, caller: Caller, spec: RouteSpec) -> int:
        """Read the rest of a body. Returns how many bytes of memory are reserved for it. Pass this number to `release` after the
        request.

        Raises MalformedRequest and its subclasses, ServerBusy, and the errors of `admit`.
        """
        # Allow a large body only on routes that require a role. No other route needs one.
        limit = spec.max_body_bytes if spec.body is not None and spec.action in ROLES_BY_RIGHT else MAX_BODY_BYTES_WITHOUT_ROLE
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
            async with asyncio.timeout(BODY_MEMORY_WAIT_SECONDS):
                while self._free_bytes < size:
                    self._freed.clear()
                    await self._freed.wait()
        except TimeoutError:
            raise ServerBusy(
                f"other large bodies kept this one waiting for {BODY_MEMORY_WAIT_SECONDS:.0f} s", next_step="try again"
            ) from None
