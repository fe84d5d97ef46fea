"""Routes for mastership and enrolment, and for requests between enrolled servers."""

from __future__ import annotations

import os

from ssod import __version__
from ssod.api.app import Request
from ssod.api.requests import ActivateBody, DeactivateBody, NoticeBody, ServerBody
from ssod.api.response import Response
from ssod.api.route_spec import ENROLLED, WAIT
from ssod.api.routing import RouteGroup, route
from ssod.core.ha.state import Mastership
from ssod.core.limits import WAIT_SECONDS
from ssod.core.names import check_name
from ssod.db.environment import ServerRepository
from ssod.db.records import ServerRecord
from ssod.errors import (
    ActivationRefused,
    AuditUnavailable,
    InvalidValue,
    MastershipUnconfirmed,
    NoKeyring,
    NotMaster,
    ServerIsMaster,
    ServerNotFound,
    StaleEpoch,
    VersionConflict,
)
from ssod.failover.mastership import MastershipService
from ssod.failover.rollback_repair import RepairService
from ssod.node.context import Component, Context
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.master import Activated, Deactivated
from ssod.schemas.peers import Keyring
from ssod.schemas.servers import NoticeTaken, Server, ServerRemoved, Servers
from ssod.servers.answers import notice_answer, revocation_answer, server_answer
from ssod.servers.removal import remove_server
from ssod.servers.states import ServerStates


class MasterRoutes(Component, RouteGroup):
    def __init__(self, context: Context, mastership: MastershipService, repair: RepairService, servers: ServerRepository) -> None:
        super().__init__(context)
        self._mastership = mastership
        self._repair = repair
        self._servers = servers
        self._enrolled = PeerAuthenticator(context)
        self._ha = context.ha

    @route(
        "POST",
        "/v1/master/activate",
        "Make this server the master",
        "manage master",
        problems=(ActivationRefused, StaleEpoch, MastershipUnconfirmed, InvalidValue, NoKeyring),
    )
    async def activate(self, request: Request, body: ActivateBody) -> Activated:
        changed, noticed = await self._repair.activate(
            request.call, body.expected_epoch, dry_run=body.dry_run, after_restore=body.after_restore
        )
        return Activated(
            changed=changed,
            master=self._node.state.master,
            epoch=self._node.state.epoch,
            servers=[notice_answer(each) for each in noticed],
        )

    @route("POST", "/v1/master/deactivate", "End the mastership of this server", "manage master", problems=(StaleEpoch,))
    async def deactivate(self, request: Request, body: DeactivateBody) -> Deactivated:
        result = await self._mastership.deactivate(request.call, dry_run=body.dry_run)
        return Deactivated(changed=result.changed, epoch=result.epoch, recorded=result.recorded)

    @route("GET", "/v1/servers", "List the enrolled servers", "manage servers")
    async def list_servers(self, request: Request) -> Servers:
        self._authority.authorize(request.call, "manage servers", audit="never")
        servers = await self._offload(self._servers.all)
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
        permit = self._authority.authorize(request.call, "manage servers", audit="later")
        body, name = request.decode(ServerBody), check_name("server", request.path[0])
        permit.audit("enrol server", name)
        server = await self._offload(self._servers.enrol, name, body.address, body.may_become_master, self._node.clock.now().utc)
        await self._ha.heartbeat.force_report()
        await self._ha.fetcher.refresh()
        return self._server_answer(server)

    def _server_answer(self, server: ServerRecord) -> Server:
        return server_answer(
            self._node.view.to_local_time(server), ServerStates(self._node, self._ha.followers), self._node.clock.now().utc
        )

    @route(
        "DELETE",
        "/v1/servers/{server}",
        "Remove a server, and revoke its certificates",
        "manage servers",
        problems=(ServerNotFound, ServerIsMaster),
    )
    async def remove(self, request: Request) -> ServerRemoved:
        permit = self._authority.authorize(request.call, "manage servers", audit="later")
        name = request.path[0]
        permit.audit("remove server", name)
        await remove_server(name, self._ha, self._servers, self._offload, os.urandom)
        await self._authority.reload()
        revoked = [revocation_answer(each) for each in self._authority.revocations if each.name == name]
        return ServerRemoved(revoked=revoked)

    @route(
        "GET",
        "/v1/peer/keyring",
        "Get the keyring, or wait for a new one",
        ENROLLED,
        answer=Keyring,
        query=(WAIT,),
        problems=(NotMaster, MastershipUnconfirmed, AuditUnavailable),
        conditional=True,
        cancel_on_disconnect=True,
    )
    async def keyring(self, request: Request) -> Response:
        name = await self._enrolled.authenticate(request)
        wait = request.seconds("wait", WAIT_SECONDS)
        keyring = self._node.keyring
        etag = keyring.etag if keyring is not None and keyring.etag in request.entity_tags() else None
        epoch, current, document = await self._mastership.serve_keyring(request.call, name, etag, wait)
        await request.reidentify()  # the certificate may have been revoked during the wait
        headers = [(b"holdfast-epoch", str(epoch).encode()), (b"holdfast-ledger", self._node.ledger.digest.encode())]
        if current is not None:
            headers.append((b"etag", current.encode()))
        return Response(document or b"", 200 if document else 304, headers=tuple(headers))

    @route("POST", "/v1/peer/notice", "Make a server ask the master for the keyring", ENROLLED, body=NoticeBody)
    async def notice(self, request: Request) -> NoticeTaken:
        await self._enrolled.authenticate(request)
        request.decode(NoticeBody)
        # Do not trust the notice: the database says which server is the master.
        await self._ha.fetcher.refresh_now()
        node = self._node
        is_attached = node.is_attached or node.mastership is Mastership.ACTIVE
        return NoticeTaken(
            name=node.state.server,
            attached=is_attached,
            key_id=node.key_id,
            epoch=node.state.epoch,
            version=__version__,
            held_key_ids=node.held_key_ids,
            sealed_key_id=node.seal.key_id,
        )
