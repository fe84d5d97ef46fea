"""Routes for the environment-wide roles, and for SSO as a whole."""

from __future__ import annotations

from datetime import datetime

from ssod.access.roles import RoleService
from ssod.access.sso_switch import SsoSwitch
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, DRY_RUN, RouteSpec
from ssod.errors import DatabaseUnavailable, InvalidValue, RoleNotFound, VersionConflict, WouldLockOut
from ssod.schemas import access as w
from ssod.schemas.base import format_timestamp


class RoleRoutes:
    def __init__(self, roles: RoleService, sso: SsoSwitch) -> None:
        self._roles = roles
        self._sso = sso
        self._role_body = body_decoder(d.RoleBody)
        self._sso_body = body_decoder(d.SsoBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/roles",
                self.list_roles,
                RouteSpec("List the environment-wide roles and who has them", "read roles", w.Roles),
            ),
            Route(
                "PUT",
                "/v1/roles/{role}",
                self.put_role,
                RouteSpec(
                    "Replace the members of a role on every server",
                    "manage roles",
                    w.RoleWritten,
                    d.RoleBody,
                    query=(DRY_RUN,),
                    problems=(RoleNotFound, WouldLockOut, VersionConflict, InvalidValue),
                ),
            ),
            Route(
                "GET",
                "/v1/sso",
                self.show_sso,
                RouteSpec("Whether SSO is enabled in the environment", ANYBODY, w.Sso, problems=(DatabaseUnavailable,)),
            ),
            Route(
                "PUT",
                "/v1/sso",
                self.put_sso,
                RouteSpec("Enable or disable SSO on every server at once", "enable SSO", w.Sso, d.SsoBody),
            ),
        ]

    async def list_roles(self, request: Request) -> Response:
        return json_response({"roles": [each._asdict() for each in await self._roles.list_roles(request.call)]})

    async def put_role(self, request: Request) -> Response:
        body = self._role_body(request.body)
        role, changes = await self._roles.put(request.call, request.path[0], body.members, dry_run=request.flag("dry_run"))
        return json_response(role._asdict() | {"changes": changes._asdict()})

    async def show_sso(self, _request: Request) -> Response:
        return self._answer(await self._sso.disabled_at())

    async def put_sso(self, request: Request) -> Response:
        return self._answer(await self._sso.set_enabled(request.call, enabled=self._sso_body(request.body).enabled))

    @staticmethod
    def _answer(disabled_at: datetime | None) -> Response:
        return json_response({"enabled": disabled_at is None, "disabled_at": format_timestamp(disabled_at)})
