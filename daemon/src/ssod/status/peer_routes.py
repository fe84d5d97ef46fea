"""Routes with which one server returns the state of all servers."""

from ssod.api.handler import Request
from ssod.api.requests import LookBody
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY
from ssod.api.routing import RouteGroup, route
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas import peers as schemas
from ssod.status.peer_status import PeerStatusCollector


class PeerStatusRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, collector: PeerStatusCollector) -> None:
        super().__init__(context)
        self._collector = collector
        self._peer_auth = PeerAuthenticator(context)

    @route("POST", "/v1/look", "Ask every enrolled server for its state", "manage servers", body=LookBody)
    async def list_statuses(self, request: Request) -> schemas.Looks:
        self._authorizer.authorize(request.call, "manage servers", audit="never")
        return schemas.Looks(await self._collector.collect(request.call, selftest=request.decode_body(LookBody).selftest))

    @route("POST", "/v1/peer/look", "Show the state of this server to another one", ENROLLED_SERVERS_ONLY, body=LookBody)
    async def local_status(self, request: Request) -> schemas.PeerLook:
        await self._peer_auth.authenticate(request)
        return await self._collector.local_status(request.call, selftest=request.decode_body(LookBody).selftest)
