"""Routes for the credentials of systemd units: which value each unit gets. The values themselves are sent by
unit_credentials/socket.py.
"""

from __future__ import annotations

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import DRY_RUN, RouteSpec
from ssod.db.records import UnitCredential
from ssod.errors import ApplicationNotFound, InvalidValue, UnitCredentialNotFound, UnitCredentialTaken, VersionConflict
from ssod.schemas import applications as w
from ssod.unit_credentials.service import UnitCredentialService


class UnitCredentialRoutes:
    def __init__(self, units: UnitCredentialService) -> None:
        self._units = units
        self._body = body_decoder(d.UnitCredentialBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/applications/{application}/unit-credentials",
                self.list_all,
                RouteSpec(
                    "List the values that systemd units may load, and under which names",
                    "list configuration",
                    w.UnitCredentials,
                    problems=(ApplicationNotFound,),
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
                self.show,
                RouteSpec(
                    "Show which value a systemd unit may load",
                    "list configuration",
                    w.UnitCredential,
                    problems=(ApplicationNotFound, UnitCredentialNotFound),
                ),
            ),
            Route(
                "PUT",
                "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
                self.put,
                RouteSpec(
                    "Let a systemd unit load a value",
                    "manage unit credentials",
                    w.UnitCredentialWritten,
                    d.UnitCredentialBody,
                    query=(DRY_RUN,),
                    problems=(ApplicationNotFound, UnitCredentialTaken, VersionConflict, InvalidValue),
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}/unit-credentials/{unit}/{credential}",
                self.delete,
                RouteSpec(
                    "Stop a systemd unit from loading a value",
                    "manage unit credentials",
                    w.UnitCredential,
                    query=(DRY_RUN,),
                    problems=(ApplicationNotFound, UnitCredentialNotFound),
                ),
            ),
        ]

    async def list_all(self, request: Request) -> Response:
        found = await self._units.list_grants(request.call, request.path[0])
        return json_response({"unit_credentials": [each._asdict() for each in found]})

    async def show(self, request: Request) -> Response:
        return json_response((await self._units.get(request.call, *request.path))._asdict())

    async def put(self, request: Request) -> Response:
        application, unit, credential = request.path
        body = self._body(request.body)
        wanted = UnitCredential(unit, credential, application, body.config, body.field)
        changed = await self._units.put(request.call, wanted, dry_run=request.flag("dry_run"))
        return json_response(wanted._asdict() | {"changed": changed})

    async def delete(self, request: Request) -> Response:
        return json_response((await self._units.delete(request.call, *request.path, dry_run=request.flag("dry_run")))._asdict())
