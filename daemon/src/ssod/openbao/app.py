"""Adapts ssod to the OpenBao API: how its clients write a request, and how they read a refusal.

The routes are in the other files of this package. They form a separate App on the same listeners, so that ssod's own API need
not accept such requests.
"""

import re
from contextlib import suppress
from dataclasses import replace
from typing import Any
from urllib.parse import unquote

import msgspec

from ssod.api.app import App, AppContext, Target
from ssod.api.connection_peer import Peer
from ssod.api.handler import Request, Route, RouteHandler
from ssod.api.protocol import HttpConnection
from ssod.api.request_body import require_uncompressed_body
from ssod.api.request_parser import Headers, HttpRequest, Url
from ssod.api.response import JSON_CONTENT_TYPE, Response, problem_document, problem_response
from ssod.api.routing import RouteGroup
from ssod.errors import Forbidden, NoSuchPath, NotFound, OpenBaoFeatureNotSupported, SsodError
from ssod.openbao.parameters import parse_query
from ssod.schemas.base import Problem

OPENBAO_DOCS_HINT = "see docs/guide/openbao-api.md"

# If the address in a client's settings ends in a slash, the paths of its requests begin with two slashes.
_OPENBAO_PATH_PATTERN = re.compile("/+v1/+(sys|auth|kv|transit|secret)/")
# The mount of a method of login can have any name, also one with slashes.
LOGIN_PATH_PATTERN = re.compile("/v1/auth/(.+)/login")
# Most native requests have none of these, and then need no further call.
_TOKEN_HEADERS = frozenset({b"x-vault-request", b"x-vault-token", b"authorization"})
# For OpenBao, an escaped slash is a slash, and several slashes are one.
_SLASH_RUN_PATTERN = re.compile(b"(/|%2[Ff])+")
# No supported path has more parts, counting the empty one before its first slash.
_MAX_URL_PATH_SEGMENTS = 7

_LIST_METHODS = frozenset({"LIST", "SCAN"})

# These statuses become 400, which clients read as an error in the request. After a 412, clients would repeat the request.
_STATUSES_MAPPED_TO_400 = frozenset({409, 412, 415, 421, 422})


class Refusal(Problem, kw_only=True):
    """A problem document with `errors`, the member that these clients show."""

    errors: list[str]


class AbsentRefusal(msgspec.Struct):
    """The answer if a secret does not exist (404). With more members, clients in Go would report a failure instead."""

    errors: list[str]


def has_client_header(headers: Headers) -> bool:
    """Whether the request has a header that every client sends if a token is set. The token can be any text.

    A page of another web site cannot send these headers. It can make a browser send other kinds of Authorization, such as Basic.
    """
    return (
        b"x-vault-request" in headers
        or b"x-vault-token" in headers
        or headers.get(b"authorization", b"").lower().startswith(b"bearer ")
    )


def openbao_http_status(error: SsodError | type[SsodError]) -> int:
    return 400 if error.status in _STATUSES_MAPPED_TO_400 else error.status


def openbao_error_document(error: SsodError, tracking_id: str) -> Refusal:
    problem = msgspec.structs.replace(problem_document(error, tracking_id), status=openbao_http_status(error))
    return Refusal(**msgspec.structs.asdict(problem), errors=[_openbao_error_message(error)])


def _openbao_error_message(error: SsodError) -> str:
    return "; ".join(filter(None, [error.detail, *error.conditions, error.next_step]))


def error_response(error: SsodError, tracking_id: str) -> Response:
    document = (
        AbsentRefusal([_openbao_error_message(error)])
        if isinstance(error, NotFound)
        else openbao_error_document(error, tracking_id)
    )
    content = msgspec.json.encode(document)
    return Response(content, openbao_http_status(error), JSON_CONTENT_TYPE, problem_response(error, tracking_id).headers)


def reject_unsupported_headers(headers: Headers) -> None:
    """Raises OpenBaoFeatureNotSupported if a header requests a feature that ssod does not have, and Forbidden for a page in a
    browser.
    """
    if b"origin" in headers:
        raise Forbidden("a web site may not use this API", next_step="use a program other than a browser")
    if headers.get(b"x-vault-namespace", b"").strip(b"/ ") not in {b"", b"root"}:
        raise OpenBaoFeatureNotSupported("there are no namespaces here", next_step="leave the namespace out")
    if headers.get(b"x-vault-wrap-ttl", b"").strip(b" 0smh"):
        raise OpenBaoFeatureNotSupported("answers cannot be wrapped", next_step="ask without a TTL for wrapping")


def _with_openbao_header_check(handler: RouteHandler) -> RouteHandler:
    def handle(request: Request) -> Any:
        reject_unsupported_headers(request.headers)
        return handler(request)

    return handle


class OpenBaoRoutes(RouteGroup):
    """Handlers of the OpenBao API. Its refusals have another form, and the OpenAPI description must show that."""

    def routes(self) -> list[Route]:
        return [each._replace(description=replace(each.description, openbao=True)) for each in super().routes()]


class OpenBaoApp(App):
    """Accepts PUT as POST, LIST as GET with `list=true`, and SCAN as GET with `scan=true`."""

    check_content_type = staticmethod(require_uncompressed_body)
    error_response = staticmethod(error_response)
    _parse_query = staticmethod(parse_query)

    def __init__(self, routes: list[Route], context: AppContext) -> None:
        guarded = [route._replace(handler=_with_openbao_header_check(route.handler)) for route in routes]
        super().__init__([*guarded, *(each._replace(method="PUT") for each in guarded if each.method == "POST")], context)

    def _resolve_target(self, method: str, url: Url) -> Target:
        if method in _LIST_METHODS:
            method, url = "GET", Url(url.path, url.raw_path, b"%b&%b=true" % (url.query, method.lower().encode()))
        return super()._resolve_target(method, url)

    def _handle_error(self, method: str, path: str, peer: Peer, tracking_id: str, error: Exception) -> Response:
        response = super()._handle_error(method, path, peer, tracking_id, error)
        if method in {"GET", *_LIST_METHODS} and isinstance(error, NotFound):
            # If a read finds nothing, clients show their own message, and expect none from the server.
            return msgspec.structs.replace(response, body=msgspec.json.encode(AbsentRefusal([])))
        return response

    def _find_route(self, method: str, _path: str, raw_path: bytes) -> tuple[Route, tuple[str, ...]]:
        raw_path = _SLASH_RUN_PATTERN.sub(b"/", raw_path).rstrip(b"/")
        return super()._find_route(method, unquote(raw_path.decode("latin-1")), raw_path)

    def _match_pattern(self, raw_path: bytes) -> tuple[dict[str, Route], tuple[str, ...]]:
        """The last name in a path may contain slashes, and so may the mount of a login."""
        if login := LOGIN_PATH_PATTERN.fullmatch(raw_path.decode("latin-1")):
            raw_path = b"/v1/auth/%b/login" % login[1].replace("/", "%2F").encode("latin-1")
        parts = raw_path.split(b"/")
        for length in range(min(len(parts), _MAX_URL_PATH_SEGMENTS), 3, -1):
            with suppress(NoSuchPath):
                return super()._match_pattern(b"/".join([*parts[: length - 1], b"%2F".join(parts[length - 1 :])]))
        if parts[2:3] in ([b"kv"], [b"secret"]):
            raise OpenBaoFeatureNotSupported(
                "the KV engine supports only `data`, `subkeys`, `metadata`, `delete`, `undelete`, `destroy` and `config` of version 2",
                next_step=f"if the client uses version 1 of the engine, let it use version 2; {OPENBAO_DOCS_HINT}",
            )
        raise OpenBaoFeatureNotSupported(
            "ssod supports only a part of the OpenBao API, and not this path", next_step=OPENBAO_DOCS_HINT
        )


class ApiDispatcher:
    """Passes each request to ssod's own API, or to its part of the OpenBao API."""

    def __init__(self, native: App, openbao: OpenBaoApp) -> None:
        self._native = native
        self._openbao = openbao

    def handle(self, connection: HttpConnection, request: HttpRequest) -> None:
        path = request.url.path
        if _OPENBAO_PATH_PATTERN.match(path):
            is_native = self._native.has_exact_route(path)
        else:
            # An OpenBao client may ask for an engine that ssod does not have. If ssod's own API answered 404, the client would
            # think that the secret does not exist, and continue without it.
            has_no_token = _TOKEN_HEADERS.isdisjoint(request.headers) or not has_client_header(request.headers)
            is_native = has_no_token or self._native.has_route_prefix(path)
        (self._native if is_native else self._openbao).handle(connection, request)

    def refuse_invalid_request(self, peer: Peer, error: SsodError) -> Response:
        return self._native.refuse_invalid_request(peer, error)
