"""What clients of the OpenBao API request before they read a secret: the engine of a path, their own identity, and health."""

from datetime import timedelta

from ssod import __version__
from ssod.api.handler import Request
from ssod.api.response import Response, json_response
from ssod.api.route_spec import OPEN_TO_ANYBODY, QueryParameter
from ssod.api.routing import route
from ssod.core.durations import format_timestamp
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Forbidden, OpenBaoFeatureNotSupported
from ssod.node.context import ServiceBase, ServiceContext
from ssod.openbao import schemas
from ssod.openbao.app import OpenBaoRoutes
from ssod.openbao.parameters import HttpStatusWithBody, lenient_body_decoder, openbao_answer, requested_status

# Sent instead of a token, because the connection identifies the caller.
PLACEHOLDER_OPENBAO_TOKEN = "none-needed"  # noqa: S105
OPENBAO_TOKEN_TTL_SECONDS = 3600

HEALTH_ACTIVE_CODE_PARAMETER = QueryParameter(
    "activecode", HttpStatusWithBody, "The status when this server can decrypt, in place of 200."
)
HEALTH_SEALED_CODE_PARAMETER = QueryParameter("sealedcode", HttpStatusWithBody, "The status when it cannot, in place of 503.")

_decode_login_body = lenient_body_decoder(schemas.LoginBody)


class OpenBaoSystemRoutes(ServiceBase, OpenBaoRoutes):
    """ssod has no tokens, and ignores what a client sends as one."""

    def __init__(self, context: ServiceContext) -> None:
        super().__init__(context)
        self._audit = context.audit

    @route(
        "GET",
        "/v1/sys/internal/ui/mounts/{path}",
        "Say which engine serves a path",
        OPEN_TO_ANYBODY,
        problems=(DatabaseUnavailable,),
    )
    async def show_mount(self, request: Request) -> schemas.Answer[schemas.Mount]:
        """This must never answer 404, because clients would then use version 1 of the KV engine."""
        kind, _unused, rest = request.path[0].partition("/")
        name = rest.partition("/")[0]
        if kind == "secret":
            return _engine_mount_answer(request, "secret/", "kv")
        if kind not in {"kv", "transit"} or not name:
            raise Forbidden(
                f"there is no engine at {request.path[0]!r}", next_step="use secret, kv/APPLICATION or transit/APPLICATION"
            )
        try:
            application = await self._policy.load_served_application(name)
        except ApplicationNotFound as absent:
            raise Forbidden(absent.detail, next_step=absent.next_step) from None
        self._authorizer.authorize(
            request.call, "encrypt" if kind == "transit" else "list configuration", application, audit="never"
        )
        return _engine_mount_answer(request, f"{kind}/{name}/", kind)

    @route("GET", "/v1/auth/token/lookup-self", "Say who the caller is", OPEN_TO_ANYBODY)
    @route("POST", "/v1/auth/token/lookup-self", "Say who the caller is", OPEN_TO_ANYBODY)
    def look_up_token(self, request: Request) -> schemas.Answer[schemas.Token]:
        now, caller = self._node.clock.now().utc, request.call.caller
        token = schemas.Token(
            id=PLACEHOLDER_OPENBAO_TOKEN,
            display_name=caller.name,
            path="auth/cert/login",
            creation_time=int(now.timestamp()),
            issue_time=format_timestamp(now),
            expire_time=format_timestamp(now + timedelta(seconds=OPENBAO_TOKEN_TTL_SECONDS)),
            ttl=OPENBAO_TOKEN_TTL_SECONDS,
            creation_ttl=OPENBAO_TOKEN_TTL_SECONDS,
        )
        return openbao_answer(request, token)

    @route("POST", "/v1/auth/token/renew-self", "Do nothing: there is no token to renew", OPEN_TO_ANYBODY)
    def renew_token(self, request: Request) -> schemas.LoggedIn:
        return self.log_in(request)

    @route("POST", "/v1/auth/token/revoke-self", "Do nothing: there is no token", OPEN_TO_ANYBODY)
    def revoke_token(self, _request: Request) -> None:
        pass

    # Many programs can log in only with an AppRole. Its ids are ignored, like a token.
    @route("POST", "/v1/auth/cert/login", "Say who the caller is by its connection", OPEN_TO_ANYBODY)
    @route("POST", "/v1/auth/approle/login", "Say who the caller is by its connection", OPEN_TO_ANYBODY)
    def log_in(self, request: Request) -> schemas.LoggedIn:
        name = request.call.caller.name
        auth = schemas.Auth(
            client_token=PLACEHOLDER_OPENBAO_TOKEN,
            lease_duration=OPENBAO_TOKEN_TTL_SECONDS,
            metadata={"cert_name": name, "common_name": name},
        )
        return schemas.LoggedIn(request_id=request.call.tracking_id, auth=auth)

    @route(
        "POST",
        "/v1/auth/{mount}/login",
        "The same for an AppRole or a certificate at any mount",
        OPEN_TO_ANYBODY,
        body=schemas.LoginBody,
    )
    def log_in_at_mount(self, request: Request) -> schemas.LoggedIn:
        """Refuse other methods, because a program may take a successful login for proof that somebody's JWT is valid."""
        body, others = _decode_login_body(request.body)
        if others and body.role_id is None:
            raise OpenBaoFeatureNotSupported(
                "this method of login is not supported", next_step="use an AppRole or a token, with any word"
            )
        return self.log_in(request)

    @route(
        "GET",
        "/v1/sys/health",
        "Whether this server can decrypt",
        OPEN_TO_ANYBODY,
        answer=schemas.SealHealth,
        query=(HEALTH_ACTIVE_CODE_PARAMETER, HEALTH_SEALED_CODE_PARAMETER),
        other_answers={503: schemas.SealHealth},
    )
    async def health(self, request: Request) -> Response:
        await self._audit.check_writable()
        sealed = not self._node.health.can_decrypt
        health = schemas.SealHealth(
            initialized=self._is_initialized,
            sealed=sealed,
            server_time_utc=int(self._node.clock.now().utc.timestamp()),
            version=__version__,
        )
        name, default = ("sealedcode", 503) if sealed else ("activecode", 200)
        status = requested_status(name, request.query.get(name), default)
        return json_response(health, status)

    @route("GET", "/v1/sys/init", "Whether there is a master secret", OPEN_TO_ANYBODY)
    def init_status(self, _request: Request) -> schemas.Initialized:
        return schemas.Initialized(self._is_initialized)

    @route("GET", "/v1/sys/seal-status", "Whether this server can decrypt", OPEN_TO_ANYBODY)
    async def seal_status(self, _request: Request) -> schemas.SealStatus:
        await self._audit.check_writable()
        return schemas.SealStatus(initialized=self._is_initialized, sealed=not self._node.health.can_decrypt, version=__version__)

    @route("GET", "/v1/sys/leader", "No server leads the others", OPEN_TO_ANYBODY)
    def leader(self, _request: Request) -> schemas.Leader:
        return schemas.Leader()

    @property
    def _is_initialized(self) -> bool:
        """Whether there is a master secret, as far as this server knows."""
        environment = self._node.view.environment
        return self._node.keyring is not None or environment is None or environment.current_key_id is not None


def _engine_mount_answer(request: Request, path: str, kind: str) -> schemas.Answer[schemas.Mount]:
    mount = schemas.Mount(path, kind, schemas.MountOptions() if kind == "kv" else None)
    return openbao_answer(request, mount)
