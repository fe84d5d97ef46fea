"""Routes for mastership and enrolment, and for requests between enrolled servers."""

from __future__ import annotations

import os
from typing import Any

from ssod import __version__
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ENROLLED, WAIT, RouteSpec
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
from ssod.schemas import peers as a
from ssod.schemas.master import Activated, Deactivated
from ssod.schemas.servers import NoticeTaken, Server, ServerRemoved, Servers
from ssod.servers.answers import noticed_documents, revocation_document, server_document
from ssod.servers.removal import remove_server
from ssod.servers.states import ServerStates


class MasterRoutes(Component):
    def __init__(self, context: Context, mastership: MastershipService, repair: RepairService, servers: ServerRepository) -> None:
        super().__init__(context)
        self._mastership = mastership
        self._repair = repair
        self._servers = servers
        self._enrolled = PeerAuthenticator(context.sync, context.authorizer)
        self._activate_body = body_decoder(d.ActivateBody)
        self._deactivate_body = body_decoder(d.DeactivateBody)
        self._server_body = body_decoder(d.ServerBody)
        self._notice_body = body_decoder(d.NoticeBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/master/activate",
                self.activate,
                RouteSpec(
                    "Make this server the master",
                    "manage master",
                    Activated,
                    d.ActivateBody,
                    problems=(ActivationRefused, StaleEpoch, MastershipUnconfirmed, InvalidValue, NoKeyring),
                ),
            ),
            Route(
                "POST",
                "/v1/master/deactivate",
                self.deactivate,
                RouteSpec(
                    "End the mastership of this server", "manage master", Deactivated, d.DeactivateBody, problems=(StaleEpoch,)
                ),
            ),
            Route("GET", "/v1/servers", self.list_servers, RouteSpec("List the enrolled servers", "manage servers", Servers)),
            Route(
                "PUT",
                "/v1/servers/{server}",
                self.enrol,
                RouteSpec(
                    "Enrol a server. Only enrolled servers get the keyring",
                    "manage servers",
                    Server,
                    d.ServerBody,
                    problems=(VersionConflict, InvalidValue),
                ),
            ),
            Route(
                "DELETE",
                "/v1/servers/{server}",
                self.remove,
                RouteSpec(
                    "Remove a server, and revoke its certificates",
                    "manage servers",
                    ServerRemoved,
                    problems=(ServerNotFound, ServerIsMaster),
                ),
            ),
            Route(
                "GET",
                "/v1/peer/keyring",
                self.keyring,
                RouteSpec(
                    "Get the keyring, or wait for a new one",
                    ENROLLED,
                    a.Keyring,
                    query=(WAIT,),
                    problems=(NotMaster, MastershipUnconfirmed, AuditUnavailable),
                    conditional=True,
                ),
                cancel_on_disconnect=True,
            ),
            Route(
                "POST",
                "/v1/peer/notice",
                self.notice,
                RouteSpec("Make a server ask the master for the keyring", ENROLLED, NoticeTaken, d.NoticeBody),
            ),
        ]

    async def activate(self, request: Request) -> Response:
        body = self._activate_body(request.body)
        changed, noticed = await self._repair.activate(
            request.call, body.expected_epoch, dry_run=body.dry_run, after_restore=body.after_restore
        )
        return json_response(
            {
                "changed": changed,
                "master": self._node.state.master,
                "epoch": self._node.state.epoch,
                "servers": noticed_documents(noticed),
            }
        )

    async def deactivate(self, request: Request) -> Response:
        body = self._deactivate_body(request.body)
        return json_response((await self._mastership.deactivate(request.call, dry_run=body.dry_run))._asdict())

    async def list_servers(self, request: Request) -> Response:
        self._authority.authorize(request.call, "manage servers", audit="never")
        found = await self._offload(self._servers.all)
        return json_response({"servers": [self._server_document(each) for each in found]})

    async def enrol(self, request: Request) -> Response:
        permit = self._authority.authorize(request.call, "manage servers", audit="later")
        body, name = self._server_body(request.body), check_name("server", request.path[0])
        permit.audit("enrol server", name)
        server = await self._offload(self._servers.enrol, name, body.address, body.may_become_master, self._node.clock.now().utc)
        await self._membership.force_report()
        await self._membership.refresh()
        return json_response(self._server_document(server))

    def _server_document(self, server: ServerRecord) -> dict[str, Any]:
        return server_document(self._node.view.to_local_time(server), ServerStates(self._membership), self._node.clock.now().utc)

    async def remove(self, request: Request) -> Response:
        permit = self._authority.authorize(request.call, "manage servers", audit="later")
        name = request.path[0]
        permit.audit("remove server", name)
        await remove_server(name, self._membership, self._servers, self._offload, os.urandom)
        await self._authority.reload()
        revoked = [revocation_document(each) for each in self._authority.revocations if each.name == name]
        return json_response({"revoked": revoked})

    async def keyring(self, request: Request) -> Response:
        name = await self._enrolled.authenticate(request)
        wait = request.seconds("wait", WAIT_SECONDS)
        held = self._node.keyring
        etag = held.etag if held is not None and held.etag in request.entity_tags() else None
        epoch, current, document = await self._mastership.serve_keyring(request.call, name, etag, wait)
        await request.reidentify()  # the certificate may have been revoked during the wait
        headers = [(b"holdfast-epoch", str(epoch).encode()), (b"holdfast-ledger", self._node.ledger.digest.encode())]
        if current is not None:
            headers.append((b"etag", current.encode()))
        return Response(document or b"", 200 if document else 304, headers=tuple(headers))

    async def notice(self, request: Request) -> Response:
        await self._enrolled.authenticate(request)
        self._notice_body(request.body)
        # Do not trust the notice: the database says which server is the master.
        await self._membership.handle_notification()
        node = self._node
        followed = node.is_attached or node.mastership is Mastership.ACTIVE
        return json_response(
            {
                "name": node.state.server,
                "attached": followed,
                "key_id": node.key_id,
                "epoch": node.state.epoch,
                "version": __version__,
                "held_key_ids": node.held_key_ids,
                "sealed_key_id": node.seal.key_id,
            }
        )
