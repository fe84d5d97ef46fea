"""What clients of the OpenBao API request before they read a secret: the engine of a path, their own identity, and health."""

from __future__ import annotations

import re
from datetime import timedelta
from http import HTTPStatus
from typing import Annotated, Any

import msgspec

from ssod import __version__
from ssod.api.app import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, QueryParameter, RouteSpec
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Forbidden, Malformed
from ssod.node.context import Component, Context
from ssod.openbao import schemas as d
from ssod.schemas.base import format_timestamp

# Sent instead of a token, because the connection identifies the caller.
TOKEN = "none-needed"  # noqa: S105
TOKEN_SECONDS = 3600

# The statuses whose answer has a body.
_CODE = "20[0-36-9]|2[1-9][0-9]|30[0-35-9]|3[1-9][0-9]|[45][0-9][0-9]"
Code = Annotated[str, msgspec.Meta(pattern=f"^({_CODE})$")]
ACTIVE_CODE = QueryParameter("activecode", Code, "The status when this server can decrypt, in place of 200.")
SEALED_CODE = QueryParameter("sealedcode", Code, "The status when it cannot, in place of 503.")


class OpenBaoSystemRoutes(Component):
    """ssod has no tokens, and ignores what a client sends as one."""

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._audit = context.audit

    def routes(self) -> list[Route]:
        login = _about("Say who the caller is by its connection", d.LoggedIn)
        return [
            Route(
                "GET",
                "/v1/sys/internal/ui/mounts/{path}",
                self.mount,
                _about("Say which engine serves a path", d.Answer[d.Mount], problems=(DatabaseUnavailable,)),
            ),
            Route("GET", "/v1/auth/token/lookup-self", self.look_up, _about("Say who the caller is", d.Answer[d.Token])),
            Route("POST", "/v1/auth/token/lookup-self", self.look_up, _about("Say who the caller is", d.Answer[d.Token])),
            Route("POST", "/v1/auth/token/renew-self", self.log_in, _about("Do nothing: there is no token to renew", d.LoggedIn)),
            Route("POST", "/v1/auth/token/revoke-self", self.log_out, _about("Do nothing: there is no token", None)),
            Route("POST", "/v1/auth/cert/login", self.log_in, login),
            # Many programs can log in only with an AppRole. Its ids are ignored, like a token.
            Route("POST", "/v1/auth/approle/login", self.log_in, login),
            Route(
                "GET",
                "/v1/sys/health",
                self.health,
                _about(
                    "Whether this server can decrypt",
                    d.SealHealth,
                    query=(ACTIVE_CODE, SEALED_CODE),
                    other_answers={503: d.SealHealth},
                ),
            ),
            Route("GET", "/v1/sys/init", self.init_status, _about("Whether there is a master secret", d.Initialized)),
            Route("GET", "/v1/sys/seal-status", self.seal_status, _about("Whether this server can decrypt", d.SealStatus)),
            Route("GET", "/v1/sys/leader", self.leader, _about("No server leads the others", d.Leader)),
        ]

    async def mount(self, request: Request) -> Response:
        """This must never answer 404, because clients would then use version 1 of the KV engine."""
        kind, _, rest = request.path[0].partition("/")
        name = rest.partition("/")[0]
        if kind == "secret":
            return _mount(request, "secret/", "kv")
        if kind not in {"kv", "transit"} or not name:
            raise Forbidden(
                f"there is no engine at {request.path[0]!r}", next_step="use secret, kv/APPLICATION or transit/APPLICATION"
            )
        try:
            application = await self._authority.get_application(name)
        except ApplicationNotFound as absent:
            raise Forbidden(absent.detail, next_step=absent.next_step) from None
        self._authority.authorize(
            request.call, "encrypt" if kind == "transit" else "list configuration", application, audit="never"
        )
        return _mount(request, f"{kind}/{name}/", kind)

    def look_up(self, request: Request) -> Response:
        now, caller = self._node.clock.now().utc, request.call.caller
        token = d.Token(
            id=TOKEN,
            display_name=caller.name,
            path="auth/cert/login",
            creation_time=int(now.timestamp()),
            issue_time=format_timestamp(now),
            expire_time=format_timestamp(now + timedelta(seconds=TOKEN_SECONDS)),
            ttl=TOKEN_SECONDS,
            creation_ttl=TOKEN_SECONDS,
        )
        return json_response(d.Answer(request_id=request.call.tracking_id, data=token))

    def log_in(self, request: Request) -> Response:
        name = request.call.caller.name
        auth = d.Auth(client_token=TOKEN, lease_duration=TOKEN_SECONDS, metadata={"cert_name": name, "common_name": name})
        return json_response(d.LoggedIn(request_id=request.call.tracking_id, auth=auth))

    def log_out(self, _request: Request) -> Response:
        return Response(b"", HTTPStatus.NO_CONTENT)

    async def health(self, request: Request) -> Response:
        await self._audit.check()
        sealed = not self._node.health.can_decrypt
        health = d.SealHealth(
            initialized=self._initialized,
            sealed=sealed,
            server_time_utc=int(self._node.clock.now().utc.timestamp()),
            version=__version__,
        )
        status = _code(request, "sealedcode", 503) if sealed else _code(request, "activecode", 200)
        return json_response(health)._replace(status=status)

    def init_status(self, _request: Request) -> Response:
        return json_response(d.Initialized(self._initialized))

    async def seal_status(self, _request: Request) -> Response:
        await self._audit.check()
        return json_response(
            d.SealStatus(initialized=self._initialized, sealed=not self._node.health.can_decrypt, version=__version__)
        )

    def leader(self, _request: Request) -> Response:
        return json_response(d.Leader())

    @property
    def _initialized(self) -> bool:
        """Whether there is a master secret, as far as this server knows."""
        environment = self._node.view.environment
        return self._node.keyring is not None or environment is None or environment.current_key_id is not None


def _about(summary: str, answered: Any, **more: Any) -> RouteSpec:
    return RouteSpec(summary, ANYBODY, answered, openbao=True, **more)


def _mount(request: Request, path: str, kind: str) -> Response:
    mount = d.Mount(path, kind, d.MountOptions() if kind == "kv" else None)
    return json_response(d.Answer(request_id=request.call.tracking_id, data=mount))


def _code(request: Request, name: str, usual: int) -> int:
    """The HTTP status that the caller wants, from the query parameter `name`. Without this parameter, `usual`."""
    text = request.query.get(name, str(usual))
    if re.fullmatch(_CODE, text) is None:
        raise Malformed(f"{name} is a status of HTTP with a body")
    return int(text)
