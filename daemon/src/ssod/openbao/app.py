"""Adapts ssod to the OpenBao API: how its clients write a request, and how they read a refusal.

The routes are in routes/openbao_*.py. They form a separate App on the same listeners, so that ssod's own API need not
accept such requests.
"""

from __future__ import annotations

import re
from contextlib import suppress
from typing import Any
from urllib.parse import parse_qsl, unquote

import msgspec

from ssod.api.app import App, Handler, Prompt, Request, Route
from ssod.api.protocol import Peer, Send
from ssod.api.request_body import Headers, require_plain
from ssod.api.response import JSON, Problem, Response, problem, problem_document
from ssod.errors import Absent, Forbidden, NoSuchPath, NotSupported, SsodError

MANUAL = "see docs/existing-programs.md"

# If the address in a client's settings ends in a slash, the paths of its requests begin with two slashes.
_ROOTS = re.compile("/+v1/+(sys|auth|kv|transit|secret)/")
# Every client sends one of these headers if a token is set. The token can be any text. A page of another web site cannot send these
# headers.
MARKS = frozenset({b"x-vault-request", b"x-vault-token"})
# For OpenBao, an escaped slash is a slash, and several slashes are one.
_SLASHES = re.compile(b"(/|%2[Ff])+")
# No supported path has more parts, counting the empty one before its first slash.
_PARTS = 7

# These statuses become 400, which clients read as an error in the request. After a 412, clients would repeat the request.
_BAD_REQUEST = frozenset({409, 412, 415, 421, 422})


class Refusal(Problem, kw_only=True):
    """A problem document with `errors`, the member that these clients show."""

    errors: list[str]


class AbsentRefusal(msgspec.Struct):
    """The answer if a secret does not exist (404). With more members, clients in Go would report a failure instead."""

    errors: list[str]


def status_of(error: SsodError | type[SsodError]) -> int:
    return 400 if error.status in _BAD_REQUEST else error.status


def refusal_document(error: SsodError, tracking_id: str) -> Refusal:
    document = msgspec.structs.asdict(problem_document(error, tracking_id)) | {"status": status_of(error)}
    return Refusal(**document, errors=[_said(error)])


def _said(error: SsodError) -> str:
    return "; ".join(filter(None, [error.detail, *error.conditions, error.next_step]))


def refusal(error: SsodError, tracking_id: str) -> Response:
    document = AbsentRefusal([_said(error)]) if isinstance(error, Absent) else refusal_document(error, tracking_id)
    content = msgspec.json.encode(document)
    return problem(error, tracking_id)._replace(body=content, status=status_of(error), content_type=JSON)


def refuse_unsupported(headers: list[tuple[bytes, bytes]]) -> None:
    """Raises NotSupported if a header requests a feature that ssod does not have, and Forbidden for a page in a browser."""
    for name, value in headers:
        if name == b"origin":
            raise Forbidden("a web site may not use this API", next_step="use a program that is no browser")
        if name == b"x-vault-namespace" and value.strip(b"/ ") not in {b"", b"root"}:
            raise NotSupported("there are no namespaces here", next_step="leave the namespace out")
        if name == b"x-vault-wrap-ttl" and value.strip(b" 0smh"):
            raise NotSupported("answers cannot be wrapped", next_step="ask without a TTL for wrapping")


def _guarded(handler: Handler) -> Handler:
    def handle(request: Request) -> Any:
        refuse_unsupported(request.headers)
        return handler(request)

    return handle


class OpenBaoApp(App):
    """Accepts PUT as POST, and LIST as GET with `list=true`. Unknown query parameters are ignored."""

    require_type = staticmethod(require_plain)
    refusal = staticmethod(refusal)

    def __init__(self, routes: list[Route], *around: Any) -> None:
        guarded = [route._replace(handler=_guarded(route.handler)) for route in routes]
        super().__init__([*guarded, *(each._replace(method="PUT") for each in guarded if each.method == "POST")], *around)

    async def __call__(self, scope: dict[str, Any], receive: Any, send: Any) -> None:
        if scope["method"] == "LIST":
            scope = scope | {"method": "GET", "query_string": b"list=true"}
        await super().__call__(scope, receive, send)

    def _failed(self, method: str, path: str, peer: Peer, tracking_id: str, error: Exception) -> Response:
        response = super()._failed(method, path, peer, tracking_id, error)
        if method == "GET" and isinstance(error, Absent):
            # If a read finds nothing, clients show their own message, and expect none from the server.
            return response._replace(body=msgspec.json.encode(AbsentRefusal([])))
        return response

    def _route(self, method: str, _path: str, raw_path: bytes) -> tuple[Route, tuple[str, ...]]:
        raw_path = _SLASHES.sub(b"/", raw_path).rstrip(b"/")
        return super()._route(method, unquote(raw_path.decode("latin-1")), raw_path)

    def _match(self, raw_path: bytes) -> tuple[dict[str, Route], tuple[str, ...]]:
        """The last name in a path may contain slashes."""
        parts = raw_path.split(b"/")
        for length in range(min(len(parts), _PARTS), 3, -1):
            with suppress(NoSuchPath):
                return super()._match(b"/".join([*parts[: length - 1], b"%2F".join(parts[length - 1 :])]))
        if parts[2:3] in ([b"kv"], [b"secret"]):
            raise NotSupported(
                "of a KV engine there is only `data` and `metadata`, as in version 2, and only the newest version of a secret",
                next_step=f"if the client uses version 1 of the engine, let it use version 2; {MANUAL}",
            )
        raise NotSupported("ssod answers a part of the OpenBao API, and this path is not in it", next_step=MANUAL)

    @staticmethod
    def _query(text: bytes, route: Route) -> dict[str, str]:
        known = {query.name for query in route.description.query}
        given = parse_qsl(text.decode("latin-1"), keep_blank_values=True)
        return {name: value for name, value in given if name in known}


class Apis:
    """Passes each request to ssod's own API, or to its part of the OpenBao API."""

    def __init__(self, own: App, openbao: OpenBaoApp) -> None:
        self._own = own
        self._openbao = openbao

    def _app(self, path: str, headers: Headers) -> App:
        if _ROOTS.match(path):
            return self._own if self._own.has(path) else self._openbao
        # An OpenBao client may ask for an engine that ssod does not have. If ssod's own API answered 404, the client would think
        # that the secret does not exist, and continue without it.
        is_other_engine = not self._own.has_below(path) and any(name in MARKS for name, _ in headers)
        return self._openbao if is_other_engine else self._own

    async def __call__(self, scope: dict[str, Any], receive: Any, send: Any) -> None:
        await self._app(scope["path"], scope["headers"])(scope, receive, send)

    def find_prompt(self, method: bytes, url: bytes) -> Prompt | None:
        return self._own.find_prompt(method, url) or self._openbao.find_prompt(method, url)

    def answer_promptly(self, prompt: Prompt, headers: list[tuple[bytes, bytes]], body: bytes, peer: Peer, send: Send) -> bool:
        return prompt.app.answer_promptly(prompt, headers, body, peer, send)

    def refuse(self, peer: Peer, error: SsodError) -> bytes:
        return self._own.refuse(peer, error)
