"""Routes for the credentials of systemd units: which value each unit gets. The values themselves are sent by
unit_credentials/socket.py.
"""

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import UnitCredentialBody
from ssod.api.route_spec import DRY_RUN_PARAMETER
from ssod.api.routing import RouteGroup, route
from ssod.db.records import UnitCredential
from ssod.errors import ApplicationNotFound, InvalidValue, UnitCredentialNotFound, UnitCredentialTaken, VersionConflict
from ssod.schemas import applications as schemas
from ssod.unit_credentials.service import UnitCredentialService


class UnitCredentialRoutes(RouteGroup):
    def __init__(self, units: UnitCredentialService) -> None:
        self._units = units

    @route(
        "GET",
        "/v1/applications/{application}/unit-credentials",
        "List the values that systemd units may load, and under which names",
        "list configuration",
        problems=(ApplicationNotFound,),
    )
    async def list_grants(self, request: Request) -> schemas.UnitCredentials:
        grants = await self._units.list_grants(request.call, request.path[0])
        return schemas.UnitCredentials(unit_credentials=[_unit_grant_answer(each) for each in grants])

    @route(
        "GET",
        "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
        "Show which value a systemd unit may load",
        "list configuration",
        problems=(ApplicationNotFound, UnitCredentialNotFound),
    )
    async def show(self, request: Request) -> schemas.UnitCredential:
        return _unit_grant_answer(await self._units.get_grant(request.call, *request.path))

    @route(
        "PUT",
        "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
        "Let a systemd unit load a value",
        "manage unit credentials",
        query=(DRY_RUN_PARAMETER,),
        problems=(ApplicationNotFound, UnitCredentialTaken, VersionConflict, InvalidValue),
    )
    async def put(self, request: Request, body: UnitCredentialBody) -> schemas.UnitCredentialWritten:
        application, unit, credential = request.path
        grant = UnitCredential(unit, credential, application, body.config, body.field)
        changed = await self._units.put_grant(request.call, grant, dry_run=request.query_flag("dry_run"))
        return schemas.UnitCredentialWritten(**msgspec.structs.asdict(_unit_grant_answer(grant)), changed=changed)

    @route(
        "DELETE",
        "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
        "Stop a systemd unit from loading a value",
        "manage unit credentials",
        query=(DRY_RUN_PARAMETER,),
        problems=(ApplicationNotFound, UnitCredentialNotFound),
    )
    async def delete(self, request: Request) -> schemas.UnitCredential:
        return _unit_grant_answer(
            await self._units.delete_grant(request.call, *request.path, dry_run=request.query_flag("dry_run"))
        )


def _unit_grant_answer(grant: UnitCredential) -> schemas.UnitCredential:
    return schemas.UnitCredential(
        unit=grant.unit, credential=grant.credential, application=grant.application, config=grant.config, field=grant.field
    )
