"""Reads the bodies of requests. A large one is read only if the caller has a role for it, and if there is room in memory."""

import asyncio
import re
from collections.abc import Awaitable, Callable

from ssod.api.request_parser import Headers, HttpRequest
from ssod.api.route_spec import RouteSpec
from ssod.core.access import ROLES_BY_RIGHT, Caller
from ssod.core.limits import MAX_BODY_BYTES_WITHOUT_ROLE, MAX_CONCURRENT_BODY_BYTES, format_byte_size
from ssod.errors import BodyTooLarge, ServerBusy, WrongContentType

# A function that raises Forbidden if no role of the caller allows the act in any application.
LargeBodyAuthorizer = Callable[[Caller, str], Awaitable[None]]

_JSON_MEDIA_TYPE = b"application/json"
# It may have parameters, and some clients send the header twice.
_JSON_CONTENT_TYPE_PATTERN = re.compile(rb"application/json(, application/json)*\s*(;.*)?", re.IGNORECASE)
# How long a body waits for room in memory (seconds). Clients wait longer for their answer, so they still get the refusal.
BODY_MEMORY_WAIT_SECONDS = 10.0


def require_json_content_type(headers: Headers) -> None:
    """Raises WrongContentType unless the headers declare uncompressed JSON."""
    if b"content-encoding" in headers:
        require_uncompressed_body(headers)
    declared = headers.get(b"content-type", b"")
    if declared != _JSON_MEDIA_TYPE and not _JSON_CONTENT_TYPE_PATTERN.fullmatch(declared):
        raise WrongContentType("the body must come with Content-Type: application/json")


def require_uncompressed_body(headers: Headers) -> None:
    """Raises WrongContentType for a compressed body. Any declared content type is accepted and read as JSON."""
    if headers.get(b"content-encoding", b"identity").lower() != b"identity":
        raise WrongContentType("the body must come without a Content-Encoding")


def body_too_large_error(limit: int) -> BodyTooLarge:
    return BodyTooLarge(f"the body is larger than the limit of {format_byte_size(limit)}", next_step="send less")


class BodyMemoryBudget:
    """The large bodies that a server holds at the same time: at most `capacity` bytes."""

    def __init__(self, admit: LargeBodyAuthorizer, capacity: int = MAX_CONCURRENT_BODY_BYTES) -> None:
        self._admit = admit
        self._free_bytes = capacity
        self._freed = asyncio.Event()

    async def reserve_and_read(
        self, request: HttpRequest, read: Callable[[int], Awaitable[None]], caller: Caller, spec: RouteSpec
    ) -> int:
        """Read a large body with `read`, which gets the limit. Returns how many bytes of memory are reserved for it. Pass this
        number to `release` after the request.

        Raises BodyTooLarge, ServerBusy, and the errors of `admit` and `read`.
        """
        # Allow a large body only on routes that require a role. No other route needs one.
        limit = spec.max_body_bytes if spec.body is not None and spec.action in ROLES_BY_RIGHT else MAX_BODY_BYTES_WITHOUT_ROLE
        if request.is_larger_than(limit):
            raise body_too_large_error(limit)
        await self._admit(caller, spec.action)
        size = request.content_length or limit
        if self._free_bytes < size:
            await self._wait_for_memory(size)
        self._free_bytes -= size
        try:
            await read(limit)
            if request.is_larger_than(limit):
                raise body_too_large_error(limit)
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
