"""Serves the path `config` of the KV engines. Nothing can be changed there, because the settings belong to the applications."""

from ssod.api.handler import Request
from ssod.api.route_spec import OPEN_TO_ANYBODY
from ssod.api.routing import route
from ssod.errors import ApplicationNotFound, OpenBaoFeatureNotSupported
from ssod.node.context import ServiceBase
from ssod.openbao import schemas
from ssod.openbao.app import OpenBaoRoutes
from ssod.openbao.parameters import openbao_answer

_SHOW, _ACCEPT = "Show the settings of the engine", "Accept the settings that the engine has, and refuse others"


class OpenBaoKvSettingsRoutes(ServiceBase, OpenBaoRoutes):
    @route("GET", "/v1/secret/config", _SHOW, OPEN_TO_ANYBODY)
    @route("GET", "/v1/kv/{application}/config", _SHOW, "list configuration", problems=(ApplicationNotFound,))
    async def show(self, request: Request) -> schemas.Answer[schemas.EngineSettings]:
        return openbao_answer(request, schemas.EngineSettings(await self._find_max_versions(request)))

    @route("POST", "/v1/secret/config", _ACCEPT, OPEN_TO_ANYBODY)
    @route("POST", "/v1/kv/{application}/config", _ACCEPT, "list configuration", problems=(ApplicationNotFound,))
    async def accept(self, request: Request, body: schemas.MetadataBody) -> None:
        if not body.changes_nothing(await self._find_max_versions(request)):
            raise OpenBaoFeatureNotSupported(
                "the settings of an engine cannot be changed",
                next_step="leave them out; the number of versions is `history` of each application",
            )

    async def _find_max_versions(self, request: Request) -> int:
        if not request.path:
            return 0
        application = await self._policy.load_application(request.path[0])
        self._authorizer.authorize(request.call, "list configuration", application, audit="never")
        return application.history.versions
