"""Routes that list, enrol and remove servers."""

from ssod.api.handler import Request
from ssod.api.requests import ServerBody
from ssod.api.routing import RouteGroup, route
from ssod.core.names import require_valid_name
from ssod.db.records import ServerRecord
from ssod.db.servers import ServerRepository
from ssod.errors import (
    InvalidValue,
    RowNotTrusted,
    ServerIsMaster,
    ServerNotFound,
    VersionConflict,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.servers import Server, ServerRemoved, Servers
from ssod.servers.answers import revocation_answer, server_answer
from ssod.servers.removal import remove_server
from ssod.servers.states import ServerStates


class ServerRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, servers: ServerRepository) -> None:
        super().__init__(context)
        self._servers = servers
        self._context = context
        self._heartbeat = context.ha.heartbeat
        self._fetcher = context.ha.fetcher
        self._followers = context.ha.followers

    @route("GET", "/v1/servers", "List the enrolled servers", "manage servers")
    async def list_servers(self, request: Request) -> Servers:
        self._authorizer.authorize(request.call, "manage servers", audit="never")
        servers = await self._executor(self._servers.all)
        return Servers(servers=[self._server_answer(each) for each in servers])

    @route(
        "PUT",
        "/v1/servers/{server}",
        "Enrol a server. Only enrolled servers get the keyring",
        "manage servers",
        body=ServerBody,
        problems=(VersionConflict, InvalidValue),
    )
    async def enrol(self, request: Request) -> Server:
        permit = self._authorizer.authorize(request.call, "manage servers", audit="later")
        body, name = request.decode_body(ServerBody), require_valid_name("server", request.path[0])
        permit.audit("enrol server", name)
        server = await self._executor(self._servers.enrol, name, body.address, body.may_become_master, self._node.clock.now().utc)
        await self._heartbeat.force_report()
        await self._fetcher.refresh()
        return self._server_answer(server)

    @route(
        "DELETE",
        "/v1/servers/{server}",
        "Remove a server, and revoke its certificates",
        "manage servers",
        problems=(ServerNotFound, ServerIsMaster, RowNotTrusted),
    )
    async def remove(self, request: Request) -> ServerRemoved:
        permit = self._authorizer.authorize(request.call, "manage servers", audit="later")
        name = request.path[0]
        permit.audit("remove server", name)
        await remove_server(self._context, name)
        await self._policy.reload()
        revoked = [revocation_answer(each) for each in self._revocation_list.revocations if each.name == name]
        return ServerRemoved(revoked=revoked)

    def _server_answer(self, server: ServerRecord) -> Server:
        return server_answer(
            self._node.view.with_local_last_seen(server), ServerStates(self._node, self._followers), self._node.clock.now().utc
        )
