"""Routes for the environment-wide roles, and for SSO as a whole."""

from datetime import datetime

from ssod.access.roles import RoleService
from ssod.access.sso_switch import SsoSwitch
from ssod.api.handler import Request
from ssod.api.requests import RoleBody, SsoBody
from ssod.api.route_spec import DRY_RUN_PARAMETER, OPEN_TO_ANYBODY
from ssod.api.routing import RouteGroup, route
from ssod.core.durations import format_timestamp
from ssod.errors import DatabaseUnavailable, InvalidValue, RoleNotFound, VersionConflict, WouldLockOutCaller
from ssod.schemas import access as schemas


class RoleRoutes(RouteGroup):
    def __init__(self, roles: RoleService, sso: SsoSwitch) -> None:
        self._roles = roles
        self._sso = sso

    @route("GET", "/v1/roles", "List the environment-wide roles and who has them", "read roles")
    async def list_roles(self, request: Request) -> schemas.Roles:
        return schemas.Roles(roles=await self._roles.list_roles(request.call))

    @route(
        "PUT",
        "/v1/roles/{role}",
        "Replace the members of a role on every server",
        "manage roles",
        query=(DRY_RUN_PARAMETER,),
        problems=(RoleNotFound, WouldLockOutCaller, VersionConflict, InvalidValue),
    )
    async def put_role(self, request: Request, body: RoleBody) -> schemas.RoleWritten:
        return await self._roles.replace_members(
            request.call, request.path[0], body.members, dry_run=request.query_flag("dry_run"), keep_lost=body.keep_lost
        )

    @route("GET", "/v1/sso", "Whether SSO is enabled in the environment", OPEN_TO_ANYBODY, problems=(DatabaseUnavailable,))
    async def show_sso(self, _request: Request) -> schemas.Sso:
        return _sso_switch_answer(await self._sso.disabled_at())

    @route("PUT", "/v1/sso", "Enable or disable SSO on every server at once", "enable SSO")
    async def put_sso(self, request: Request, body: SsoBody) -> schemas.Sso:
        return _sso_switch_answer(await self._sso.set_enabled(request.call, enabled=body.enabled))


def _sso_switch_answer(disabled_at: datetime | None) -> schemas.Sso:
    return schemas.Sso(enabled=disabled_at is None, disabled_at=format_timestamp(disabled_at))
