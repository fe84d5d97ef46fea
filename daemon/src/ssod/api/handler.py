"""What the handler of a route gets, and what it returns."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Container, Mapping
from typing import NamedTuple, TypeVar

import msgspec

from ssod.api.bodies import body_decoder
from ssod.api.callers import CallerNotCached, CallerResolver
from ssod.api.connection_peer import Peer
from ssod.api.request_parser import Headers
from ssod.api.response import Response
from ssod.api.route_spec import RouteSpec
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.errors import MalformedRequest

T = TypeVar("T")

_STORE_PATH = re.compile(r"/v1/(roles|sso|import|(applications|kv|secret/\w+)/\{application\}(?!/tickets))")

# Weak tags lose their W/, because If-None-Match ignores it (RFC 9110, 13.1.2). A tag may contain a comma.
_ENTITY_TAG = re.compile(r'"[^"]*"')


class _AnyEntityTag:
    """The tags that match `If-None-Match: *`."""

    def __contains__(self, tag: object) -> bool:
        return True


class Request(msgspec.Struct, frozen=True):
    call: Call
    peer: Peer
    path: tuple[str, ...]
    query: Mapping[str, str]
    headers: Headers
    body: bytes
    callers: CallerResolver

    async def reidentify_caller(self) -> Request:
        """The same request with the present identity of the peer. During a long wait, a user's groups may change, or a certificate
        may be revoked.

        Raises UnknownCaller, CertificateRevoked.
        """
        return msgspec.structs.replace(self, call=Call(await identify_caller(self.callers, self.peer), self.call.tracking_id))

    def query_flag(self, name: str) -> bool:
        """A query parameter that is `true` or `false`. Without it, false."""
        value = self.query.get(name, "false")
        if value not in {"true", "false"}:
            raise MalformedRequest(f"{name} must be true or false")
        return value == "true"

    def query_seconds(self, name: str, maximum: float) -> float:
        """A query parameter with the time to wait, at most `maximum`. Without it, 0."""
        try:
            value = float(self.query.get(name, "0"))
        except ValueError:
            value = -1.0
        if not value >= 0:  # this also refuses NaN
            raise MalformedRequest(f"{name} must be a number of seconds")
        return min(value, maximum)

    def decode_body(self, body_type: type[T]) -> T:
        """The body as a struct. Raises MalformedRequest."""
        return body_decoder(body_type)(self.body)

    def if_none_match_tags(self) -> Container[str]:
        """The tags in If-None-Match, which name what the caller already has."""
        header = self.headers.get(b"if-none-match")
        if header is None:
            return ()
        text = header.decode("latin-1")
        return _AnyEntityTag() if text.strip() == "*" else _ENTITY_TAG.findall(text)


async def identify_caller(callers: CallerResolver, peer: Peer) -> Caller:
    """Identify the peer. If a user must be looked up, this waits for the host's name service. Raises UnknownCaller,
    CertificateRevoked.
    """
    try:
        return callers.resolve_cached(peer)
    except CallerNotCached:
        return await callers.resolve(peer)


# What a handler returns: an answer to send as JSON, None for status 204, or a response with its own status and headers.
HandlerResult = msgspec.Struct | Response | None
# A handler that need not wait returns its result directly. Its request is then answered without a task.
RouteHandler = Callable[[Request], HandlerResult | Awaitable[HandlerResult]]


class Route(NamedTuple):
    """In `path`, `{name}` matches any one part between slashes. `cancel_on_disconnect`: a request with `wait` is cancelled when
    its client disconnects. `read_only`: a POST that changes no stored data.
    """

    method: str
    path: str
    handler: RouteHandler
    description: RouteSpec
    cancel_on_disconnect: bool = False
    read_only: bool = False

    @property
    def is_mutating(self) -> bool:
        """Whether the request may change stored data. Then a precondition such as If-Match is refused."""
        return self.method != "GET" and not self.read_only

    @property
    def changes_store(self) -> bool:
        """Whether the request may change values or rights in the SSO database."""
        return self.is_mutating and _STORE_PATH.match(self.path) is not None

    @property
    def reads_store(self) -> bool:
        return not self.is_mutating and _STORE_PATH.match(self.path) is not None
