"""The ASGI application: finds the route, reads the body, and converts every error to a problem document."""

from __future__ import annotations

import asyncio
import itertools
import re
from collections.abc import Awaitable, Callable, Container, Coroutine, Mapping
from contextlib import suppress
from dataclasses import dataclass
from inspect import isawaitable
from typing import Any, NamedTuple, TypeVar, cast
from urllib.parse import parse_qs, unquote

import msgspec
from httptools import HttpParserInvalidURLError, parse_url

from ssod.api.bodies import body_decoder
from ssod.api.callers import CallerNotCached, CallerResolver
from ssod.api.protocol import Peer, SendResponse
from ssod.api.request_body import BodyMemoryBudget, BodyReader, LargeBodyAuthorizer, require_json_content_type
from ssod.api.response import Response, encode_json, json_response, problem_response, response_headers, serialize_response
from ssod.api.response_stream import RESPONSE_CHUNK_BYTES, response_budget
from ssod.api.route_spec import RouteSpec
from ssod.common.denial_log import DenialLog
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.errors import (
    AuditUnavailable,
    CertificateRevoked,
    Forbidden,
    MalformedRequest,
    MethodNotAllowed,
    NoSuchPath,
    PreconditionNotSupported,
    SsodError,
    UnknownCaller,
)
from ssod.system import audit_barrier, log
from ssod.system.audit_barrier import AuditBatch
from ssod.system.tls import TlsPeer

# Marks a part of a route's path that matches any one segment.
PATH_WILDCARD = "{}"
# How many URLs are cached, and up to which length. Clients request the same ones again and again.
MAX_CACHED_URLS = 4096
MAX_CACHED_URL_BYTES = 512

T = TypeVar("T")

_PRECONDITION_HEADERS = frozenset({b"if-match", b"if-none-match"})
# Weak tags lose their W/, because If-None-Match ignores it (RFC 9110, 13.1.2). A tag may contain a comma.
_ENTITY_TAG = re.compile(r'"[^"]*"')


class _AnyEntityTag:
    """The tags that match `If-None-Match: *`."""

    def __contains__(self, tag: object) -> bool:
        return True


class Request(NamedTuple):
    call: Call
    peer: Peer
    path: tuple[str, ...]
    query: Mapping[str, str]
    headers: list[tuple[bytes, bytes]]
    body: bytes
    callers: CallerResolver

    async def reidentify_caller(self) -> Request:
        """The same request with the present identity of the peer. During a long wait, a user's groups may change, or a certificate
        may be revoked.

        Raises UnknownCaller, CertificateRevoked.
        """
        return self._replace(call=Call(await identify_caller(self.callers, self.peer), self.call.tracking_id))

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

    def header(self, name: bytes) -> bytes | None:
        """The values of all headers with this name, as one list (RFC 9110, 5.3). None if there is none."""
        values = [value for key, value in self.headers if key == name]
        return b", ".join(values) if values else None

    def decode_body(self, body_type: type[T]) -> T:
        """The body as a struct. Raises MalformedRequest."""
        return body_decoder(body_type)(self.body)

    def if_none_match_tags(self) -> Container[str]:
        """The tags in If-None-Match, which name what the caller already has."""
        header = self.header(b"if-none-match")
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
RouteHandler = Callable[[Request], HandlerResult | Awaitable[HandlerResult]]


class FastRoute(NamedTuple):
    """A method and URL that `route` can usually answer without waiting. `url_path` is the path in the URL. `path` has the values
    for the parts `{name}` of the route's path.
    """

    app: App
    route: Route
    url_path: str
    path: tuple[str, ...]
    query: Mapping[str, str]


class Route(NamedTuple):
    """In `path`, `{name}` matches any one part between slashes. `cancel_on_disconnect`: the handler is cancelled when the client
    disconnects.

    `fast`: a GET or POST whose handler usually answers without waiting, and never with None. It then runs without its own task
    (protocol.py).
    """

    method: str
    path: str
    handler: RouteHandler
    description: RouteSpec
    cancel_on_disconnect: bool = False
    fast: bool = False

    @property
    def is_mutating(self) -> bool:
        """Whether the request may change stored data. Then a precondition such as If-Match is refused."""
        return self.method != "GET" and not self.fast


@dataclass(frozen=True, kw_only=True)
class AppContext:
    """What the apps of all listeners share. `observe` is called with the path and the error of each request. `admit` decides
    whether the caller may send a large body, before it is read.
    """

    callers: CallerResolver
    tracking_prefix: str
    denials: DenialLog
    observe: Callable[[str, SsodError | None], None]
    admit: LargeBodyAuthorizer


class App:
    """An ASGI 3 application that supports only HTTP."""

    # Shared by every App of this process, so that no two requests have the same tracking id.
    _request_counter = itertools.count(1)
    # Subclasses replace these: the check of a body's headers, and the form of a refusal.
    check_content_type = staticmethod(require_json_content_type)
    error_response = staticmethod(problem_response)

    def __init__(self, routes: list[Route], context: AppContext) -> None:
        self._callers = context.callers
        self._body_budget = BodyMemoryBudget(context.admit)
        self._prefixes = {_first_two_path_segments(route.path) for route in routes}
        self._exact_routes: dict[str, dict[str, Route]] = {}
        self._pattern_routes: list[tuple[tuple[str, ...], dict[str, Route]]] = []
        for route in routes:
            if "{" not in route.path:
                self._exact_routes.setdefault(route.path, {})[route.method] = route
                continue
            parts = tuple(PATH_WILDCARD if part.startswith("{") else part for part in route.path.split("/"))
            methods = next((known for pattern, known in self._pattern_routes if pattern == parts), None)
            if methods is None:
                methods = {}
                self._pattern_routes.append((parts, methods))
            methods[route.method] = route
        # If two paths differ in one segment, try the path with a fixed name there before the path with `{name}`.
        self._pattern_routes.sort(key=lambda known: [part == PATH_WILDCARD for part in known[0]])
        # The route of each cached URL. None if that route has no fast path.
        self._url_cache: dict[tuple[bytes, bytes], FastRoute | None] = {}
        self._tracking_prefix = context.tracking_prefix
        self._denials = context.denials
        self._observe = context.observe

    async def __call__(self, scope: dict[str, Any], receive: Any, send: Any) -> None:
        tracking_id = f"{self._tracking_prefix}-{next(self._request_counter)}"
        body_reader = BodyReader(scope["headers"], receive, self.check_content_type)
        audit_barrier.begin_audit_tracking()
        try:
            try:
                response = await self._respond(scope, body_reader, tracking_id)
            finally:
                await audit_barrier.wait_for_audit_lines()
            self._observe(scope["path"], None)
        except Exception as error:
            response = self._handle_error(scope["method"], scope["path"], scope["peer"], tracking_id, error)
            with suppress(AuditUnavailable):  # send the refusal even if it cannot be logged
                await audit_barrier.wait_for_audit_lines()
        headers, has_unread_body = response_headers(response), body_reader.is_incomplete
        if has_unread_body:
            headers.append((b"connection", b"close"))
        await send({"type": "http.response.start", "status": response.status, "headers": headers})
        body = response.body
        if len(body) > RESPONSE_CHUNK_BYTES:

            async def write(part: bytes) -> None:
                await send({"type": "http.response.body", "body": part, "more_body": True})

            await response_budget.send_in_chunks(body, write, scope["abort"])
            body = b""
        await send({"type": "http.response.body", "body": body, "more_body": has_unread_body})
        if has_unread_body:
            await body_reader.discard_rest()
            await send({"type": "http.response.body"})

    def _handle_error(self, method: str, path: str, peer: Peer, tracking_id: str, error: Exception) -> Response:
        if isinstance(error, SsodError):
            self._observe(path, error)
            if isinstance(error, Forbidden):
                self._denials.record(Call(self._caller_for_audit(peer), tracking_id), error, f"{method} {path}")
            return self.error_response(error, tracking_id)
        # An unexpected exception is a bug in ssod. The caller gets only an id. With this id, an administrator finds the details in
        # the journal.
        log.log_internal_error(tracking_id, error)
        internal_error = SsodError("an unexpected error occurred in ssod", next_step=f"look in the journal for {tracking_id}")
        return self.error_response(internal_error, tracking_id)

    def _caller_for_audit(self, peer: Peer) -> Caller:
        """The caller for the audit log. If the caller is unknown, use the uid or the name in the certificate."""
        try:
            return self._callers.resolve_cached(peer)
        except (UnknownCaller, CertificateRevoked, CallerNotCached):
            name = f"certificate:{peer.name or ''}" if isinstance(peer, TlsPeer) else f"uid:{peer.uid}"
            return Caller(name, frozenset())

    def has_exact_route(self, path: str) -> bool:
        """Whether a route has exactly this path, without a pattern."""
        return path in self._exact_routes

    def has_route_prefix(self, path: str) -> bool:
        """Whether the first two parts of `path`, such as `/v1/applications`, are also those of a route."""
        return _first_two_path_segments(path) in self._prefixes

    def find_fast_route(self, method: bytes, url: bytes) -> FastRoute | None:
        """The route that may answer this request on the fast path. None if uvicorn must handle the request."""
        try:
            return self._url_cache[method, url]
        except KeyError:
            pass
        if len(self._url_cache) >= MAX_CACHED_URLS:
            self._url_cache.clear()
        fast_route = self._resolve_fast_route(method, url)
        if len(url) <= MAX_CACHED_URL_BYTES:
            self._url_cache[method, url] = fast_route
        return fast_route

    def _resolve_fast_route(self, method: bytes, url: bytes) -> FastRoute | None:
        try:
            parsed = parse_url(url)
            url_path = unquote((parsed.path or b"").decode("ascii"))
            route, path = self._find_route(method.decode("ascii"), url_path, parsed.path)
            query = self._parse_query(parsed.query, route) if parsed.query else {}
        except (SsodError, HttpParserInvalidURLError, UnicodeDecodeError):
            return None  # uvicorn then calls this app, which reports what is wrong
        # Leave HEAD to uvicorn, which omits the body of the answer.
        return FastRoute(self, route, url_path, path, query) if route.fast and method != b"HEAD" else None

    def handle_fast(
        self, fast_route: FastRoute, headers: list[tuple[bytes, bytes]], body: bytes, peer: Peer, send: SendResponse
    ) -> bool:
        """Send the whole HTTP answer to a request: now, or when its audit line has been written.

        Returns False if the handler must wait for something else. In this case, nothing has been done yet.
        """
        tracking_id = f"{self._tracking_prefix}-{next(self._request_counter)}"
        lines, send_unlogged = audit_barrier.begin_audit_tracking(), False
        try:
            caller = self._callers.resolve_cached(peer)
            if body:
                self.check_content_type(headers)
            call = Call(caller, tracking_id)
            result = fast_route.route.handler(Request(call, peer, fast_route.path, fast_route.query, headers, body, self._callers))
            if isinstance(result, Response):
                response = result
            elif isinstance(result, msgspec.Struct):
                response = Response(encode_json(result))
            else:
                cast("Coroutine[Any, Any, HandlerResult]", result).close()  # the coroutine has not started, so nothing was done
                return False
            self._observe(fast_route.url_path, None)
        except CallerNotCached:
            return False
        except Exception as error:
            send_unlogged = not lines  # nothing was done, so send this refusal even if it cannot be logged
            response = self._handle_error(fast_route.route.method, fast_route.url_path, peer, tracking_id, error)
        if not lines:
            send(serialize_response(response))
            return True

        def send_when_logged(batch: AuditBatch) -> None:
            unavailable = batch.result()
            if unavailable is None or send_unlogged:
                send(serialize_response(response))
            else:
                refusal = self._handle_error(fast_route.route.method, fast_route.url_path, peer, tracking_id, unavailable)
                send(serialize_response(refusal))

        lines[0].add_done_callback(send_when_logged)  # one is enough: all lines of this request are written together
        return True

    def reject_request(self, peer: Peer, error: SsodError) -> bytes:
        """The whole HTTP answer to data that is not a valid request. The connection must be closed afterwards."""
        tracking_id = f"{self._tracking_prefix}-{next(self._request_counter)}"
        refusal = self._handle_error("", "", peer, tracking_id, error)
        return serialize_response(refusal._replace(headers=((b"connection", b"close"),)))

    async def _respond(self, scope: dict[str, Any], body_reader: BodyReader, tracking_id: str) -> Response:
        await body_reader.read_if_small()
        caller = await identify_caller(self._callers, scope["peer"])
        if scope["method"] == "OPTIONS" and scope["path"] == "*":
            return Response(b"", 204)  # some proxies send `OPTIONS *` to check a server (RFC 9110, 9.3.7)
        route, path = self._find_route(scope["method"], scope["path"], scope["raw_path"])
        headers = scope["headers"]
        if route.is_mutating:
            _reject_precondition_headers(headers)
        query = self._parse_query(scope["query_string"], route) if scope["query_string"] else {}
        reserved = await self._body_budget.reserve_and_read(body_reader, caller, route.description)
        try:
            request = Request(
                Call(caller, tracking_id), scope["peer"], path, query, headers, body_reader.take_bytes(), self._callers
            )
            outcome = route.handler(request)
            if isawaitable(outcome):
                outcome = await (_cancel_on_disconnect(outcome, body_reader.receive) if route.cancel_on_disconnect else outcome)
            if isinstance(outcome, msgspec.Struct):
                return json_response(outcome)
            return outcome or Response(b"", 204)
        finally:
            self._body_budget.release(reserved)

    def _find_route(self, method: str, path: str, raw_path: bytes) -> tuple[Route, tuple[str, ...]]:
        methods = self._exact_routes.get(path)
        parameters: tuple[str, ...] = ()
        if methods is None:
            methods, parameters = self._match_pattern(raw_path)
        route = methods.get("GET" if method == "HEAD" else method)
        if route is None:
            raise MethodNotAllowed(path, [*methods, *(["HEAD"] if "GET" in methods else [])])
        return route, parameters

    def _match_pattern(self, raw_path: bytes) -> tuple[dict[str, Route], tuple[str, ...]]:
        # Split the raw path before unquoting it, because a name may contain an escaped slash.
        try:
            parts = [unquote(part, errors="strict") for part in raw_path.decode("ascii").split("/")]
        except UnicodeDecodeError:
            raise MalformedRequest("the path is not UTF-8") from None
        if any("\0" in part for part in parts):
            raise MalformedRequest("a name must not contain a NUL character")  # PostgreSQL cannot even search for it
        for pattern, methods in self._pattern_routes:
            if len(pattern) == len(parts) and all(p in (PATH_WILDCARD, part) for p, part in zip(pattern, parts, strict=True)):
                return methods, tuple(part for p, part in zip(pattern, parts, strict=True) if p == PATH_WILDCARD)
        raise NoSuchPath("there is nothing at this path")

    @staticmethod
    def _parse_query(text: bytes, route: Route) -> dict[str, str]:
        try:
            parsed = parse_qs(text.decode("ascii"), keep_blank_values=True, strict_parsing=True, errors="strict")
        except ValueError:
            raise MalformedRequest("the query cannot be read") from None
        # Refuse unknown and repeated parameters. Otherwise, a request with a misspelled dry_run would carry out the change.
        known = {query.name for query in route.description.query}
        if not parsed.keys() <= known:
            raise MalformedRequest(f"unknown query parameter; this path accepts {', '.join(sorted(known)) or 'none'}")
        if any(len(values) > 1 for values in parsed.values()):
            raise MalformedRequest("a query parameter is given twice")
        return {name: value for name, (value,) in parsed.items()}


def _first_two_path_segments(path: str) -> str:
    return "/".join(path.split("/", 3)[:3])


def _reject_precondition_headers(headers: list[tuple[bytes, bytes]]) -> None:
    """Raises PreconditionNotSupported for If-Match and similar headers. A change that ignored them could overwrite other work."""
    if any(name in _PRECONDITION_HEADERS for name, _ in headers):
        raise PreconditionNotSupported(
            "If-Match and If-None-Match are not supported for changes", next_step="give `if_version` in the body"
        )


async def _cancel_on_disconnect(outcome: Awaitable[HandlerResult], receive: Any) -> HandlerResult:
    """Cancel a handler that only waits, if its client has disconnected."""
    work = asyncio.ensure_future(outcome)
    disconnected = asyncio.ensure_future(receive())
    try:
        await asyncio.wait({work, disconnected}, return_when=asyncio.FIRST_COMPLETED)
        if not work.done():
            raise MalformedRequest("the client disconnected")
        return work.result()
    finally:
        for task in (work, disconnected):
            task.cancel()
