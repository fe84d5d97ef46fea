"""The path of every request: find its route, call the handler, wait for the audit log, and send the answer or the refusal."""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, cast
from urllib.parse import parse_qs, unquote

import msgspec

from ssod.api.callers import CallerNotCached, CallerResolver
from ssod.api.connection_peer import Peer
from ssod.api.handler import HandlerResult, Request, Route, identify_caller
from ssod.api.protocol import HttpConnection
from ssod.api.request_body import BodyMemoryBudget, LargeBodyAuthorizer, require_json_content_type
from ssod.api.request_parser import HttpRequest, Url
from ssod.api.response import PROVISIONAL_HEADER, Response, encode_json, problem_response
from ssod.api.route_spec import OPEN_TO_ANYBODY, WAIT_PARAMETER, RouteSpec
from ssod.common.denial_log import DenialLog
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.limits import MAX_BODY_BYTES_WITHOUT_ROLE
from ssod.errors import (
    CertificateRevoked,
    Forbidden,
    MalformedRequest,
    MethodNotAllowed,
    NoSuchPath,
    NotFound,
    PreconditionNotSupported,
    Refused,
    SsodError,
    UnknownCaller,
)
from ssod.system import log
from ssod.system.audit_barrier import AuditBatch, begin_audit_tracking
from ssod.system.tls import TlsPeer

# Marks a part of a route's path that matches any one segment.
PATH_WILDCARD = "{}"
# How many URLs are cached, and up to which length. Clients request the same ones again and again.
MAX_CACHED_URLS = 4096
MAX_CACHED_URL_BYTES = 512

_NO_CONTENT = Response(b"", 204)
# Some proxies send `OPTIONS *` to check a server (RFC 9110, 9.3.7).
_SERVER_OPTIONS_ROUTE = Route("OPTIONS", "*", lambda _: None, RouteSpec("Check the server", OPEN_TO_ANYBODY, None), read_only=True)

PendingResponse = Coroutine[Any, Any, Response]
# With this header, a read of the store fails while the database's synchronous replica lacks a change that the answer may show.
REPLICATED_HEADER = b"holdfast-replicated"


class Target(msgspec.Struct, frozen=True):
    """What a method and a URL ask for. `path` has the values for the parts `{name}` of the route's path."""

    route: Route
    path: tuple[str, ...]
    query: Mapping[str, str]


class Exchange(msgspec.Struct, frozen=True):
    """A request that waits for its answer."""

    connection: HttpConnection
    request: HttpRequest
    tracking_id: str


@dataclass(frozen=True, kw_only=True)
class AppContext:
    """What the apps of all listeners share. `on_refusal` is called with the error of each refused request. `admit` decides
    whether the caller may send a large body, before it is read. `confirm_commits` waits until the database's synchronous
    replica has all commits before a time of the monotonic clock.
    """

    callers: CallerResolver
    tracking_prefix: str
    denials: DenialLog
    on_refusal: Callable[[SsodError], None]
    admit: LargeBodyAuthorizer
    is_database_lost: Callable[[], bool] = lambda: False
    confirm_commits: Callable[[float], Awaitable[None]] | None = None


class App:
    """Answers the requests for a list of routes."""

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
        self._targets: dict[tuple[bytes, Url], Target] = {}
        self._tracking_prefix = context.tracking_prefix
        self._denials = context.denials
        self._on_refusal = context.on_refusal
        self._is_database_lost = context.is_database_lost
        self._confirm_commits = context.confirm_commits

    def handle(self, connection: HttpConnection, request: HttpRequest) -> None:
        """Answer a request. It gets a task only if it must wait for something other than the audit log."""
        exchange = Exchange(connection, request, f"{self._tracking_prefix}-{next(self._request_counter)}")
        batches = begin_audit_tracking()
        outcome: Response | PendingResponse | Exception
        try:
            outcome = self._respond(exchange)
        except Exception as error:
            outcome = error
        if isinstance(outcome, (Response, Exception)):
            self._send_when_audited(exchange, outcome, batches)
        else:
            connection.start_task(outcome).add_done_callback(partial(self._on_task_done, exchange, batches))

    def _on_task_done(self, exchange: Exchange, batches: list[AuditBatch], task: asyncio.Task[Response]) -> None:
        if not task.cancelled():
            self._send_when_audited(exchange, cast("Exception | None", task.exception()) or task.result(), batches)
        elif exchange.connection.is_busy:  # neither has the client disconnected, nor does this server stop
            self._send_when_audited(exchange, RuntimeError("the handler was cancelled"), batches)

    def _send_when_audited(
        self, exchange: Exchange, outcome: Response | Exception, batches: list[AuditBatch], is_refusal: bool = False
    ) -> None:
        """Every answer leaves here, after the audit lines of its request are in the file. If a line cannot be written, that error
        replaces the outcome. Only a refusal is sent even if its own line cannot be written.
        """
        for batch in batches:
            if not batch.is_done:
                batch.call_when_done(self._send_when_audited, exchange, outcome, batches, is_refusal)
                return
            if batch.error is not None and not is_refusal:
                outcome = batch.error
        if isinstance(outcome, Response):
            exchange.connection.send(outcome)
            return
        request, batches = exchange.request, begin_audit_tracking()
        refuse = partial(
            self._handle_error, request.method.decode(), request.url.path, exchange.connection.peer, exchange.tracking_id
        )
        try:
            refusal = refuse(outcome)
        except Exception as defect:  # otherwise the client would wait for ever
            refusal = refuse(defect)
        self._send_when_audited(exchange, refusal, batches, is_refusal=True)

    def _respond(self, exchange: Exchange) -> Response | PendingResponse:
        request = exchange.request
        if b"origin" in request.headers and request.method != b"GET":  # the browser may have a visitor's certificate
            raise Forbidden("a web site may not use this API", next_step="use a program other than a browser")
        if not request.is_complete or len(request.body) > MAX_BODY_BYTES_WITHOUT_ROLE:
            return self._respond_to_large_request(exchange)
        if request.body:
            self.check_content_type(request.headers)
        try:
            caller = self._callers.resolve_cached(exchange.connection.peer)
        except CallerNotCached:
            return self._respond_after_lookup(exchange)
        return self._call_handler(exchange, caller, self._find_target(request))

    async def _respond_after_lookup(self, exchange: Exchange) -> Response:
        caller = await self._callers.resolve(exchange.connection.peer)
        outcome = self._call_handler(exchange, caller, self._find_target(exchange.request))
        return outcome if isinstance(outcome, Response) else await outcome

    async def _respond_to_large_request(self, exchange: Exchange) -> Response:
        """Check everything else before the body is read. A client that waits for `100 Continue` then does not send it in vain."""
        connection, request = exchange.connection, exchange.request

        async def read(limit: int) -> None:
            self.check_content_type(request.headers)
            await connection.read_body(request, limit)

        caller = await identify_caller(self._callers, connection.peer)
        target = self._find_target(request)
        reserved = await self._body_budget.reserve_and_read(request, read, caller, target.route.description)
        try:
            outcome = self._call_handler(exchange, caller, target)
            return outcome if isinstance(outcome, Response) else await outcome
        finally:
            self._body_budget.release(reserved)

    def _call_handler(self, exchange: Exchange, caller: Caller, target: Target) -> Response | PendingResponse:
        connection, request, route = exchange.connection, exchange.request, target.route
        body, request.body = bytes(request.body), bytearray()
        call = Call(caller, exchange.tracking_id)
        result = route.handler(Request(call, connection.peer, target.path, target.query, request.headers, body, self._callers))
        if REPLICATED_HEADER in request.headers and route.reads_store:
            return self._confirm_read(result)
        if result is None or isinstance(result, msgspec.Struct):
            return _to_response(result)
        is_long_poll = route.cancel_on_disconnect and WAIT_PARAMETER.name in target.query
        if route.changes_store and target.query.get("dry_run") != "true":
            return self._confirm_change(result)
        return _await_response(connection.cancel_on_disconnect(result) if is_long_poll else result)

    async def _confirm_change(self, result: Awaitable[HandlerResult]) -> Response:
        """The repetition of a failed change may find it done, although a failover would still lose it."""
        began = time.monotonic()
        response = await _await_response(result)
        if self._confirm_commits is not None:
            await self._confirm_commits(began)
        return response

    async def _confirm_read(self, result: HandlerResult | Awaitable[HandlerResult]) -> Response:
        """The caller sends no change if it likes the answer. That includes the answer that something does not exist."""
        try:
            return _to_response(result) if result is None or isinstance(result, msgspec.Struct) else await _await_response(result)
        finally:
            if self._confirm_commits is not None:
                await self._confirm_commits(time.monotonic())

    def refuse_invalid_request(self, peer: Peer, error: SsodError) -> Response:
        return self._handle_error("", "", peer, f"{self._tracking_prefix}-{next(self._request_counter)}", error)

    def _handle_error(self, method: str, path: str, peer: Peer, tracking_id: str, error: Exception) -> Response:
        if isinstance(error, SsodError):
            self._on_refusal(error)
            if isinstance(error, Forbidden):
                self._denials.record(Call(self._caller_for_audit(peer), tracking_id), error, f"{method} {path}")
            response = self.error_response(error, tracking_id)
            if isinstance(error, Forbidden | NotFound | Refused) and self._is_database_lost():
                return msgspec.structs.replace(response, headers=(*response.headers, PROVISIONAL_HEADER))
            return response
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

    def _find_target(self, request: HttpRequest) -> Target:
        url, headers = request.url, request.headers
        target = self._targets.get((request.method, url))
        if target is None:
            target = self._resolve_target(request.method.decode(), url)
            if len(self._targets) >= MAX_CACHED_URLS:
                self._targets.clear()
            # A URL with a cursor does not come again.
            if len(url.raw_path) + len(url.query) <= MAX_CACHED_URL_BYTES and "after" not in target.query:
                self._targets[request.method, url] = target
        # A change that ignored these headers could overwrite other work.
        if (b"if-match" in headers or b"if-none-match" in headers) and target.route.is_mutating:
            raise PreconditionNotSupported(
                "If-Match and If-None-Match are not supported for changes", next_step="give `if_version` in the body"
            )
        return target

    def _resolve_target(self, method: str, url: Url) -> Target:
        if method == "OPTIONS" and url.path == "*":
            return Target(_SERVER_OPTIONS_ROUTE, (), {})
        route, path = self._find_route(method, url.path, url.raw_path)
        return Target(route, path, self._parse_query(url.query, route) if url.query else {})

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


def _to_response(result: HandlerResult) -> Response:
    if isinstance(result, Response):
        return result
    return _NO_CONTENT if result is None else Response(encode_json(result))


async def _await_response(result: Awaitable[HandlerResult]) -> Response:
    return _to_response(await result)
