"""Routes with which enrolled servers fetch the keyring, and notify each other of a new one."""

from __future__ import annotations

from ssod import __version__
from ssod.api.app import Request
from ssod.api.requests import NoticeBody
from ssod.api.response import Response
from ssod.api.route_spec import ENROLLED, WAIT
from ssod.api.routing import RouteGroup, route
from ssod.core.ha.state import Mastership
from ssod.core.limits import WAIT_SECONDS
from ssod.errors import (
    AuditUnavailable,
    MastershipUnconfirmed,
    NotMaster,
)
from ssod.failover.mastership import MastershipService
from ssod.node.context import Component, Context
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.peers import Keyring
from ssod.schemas.servers import NoticeTaken


class KeyringRoutes(Component, RouteGroup):
    def __init__(self, context: Context, mastership: MastershipService) -> None:
        super().__init__(context)
        self._mastership = mastership
        self._peer_auth = PeerAuthenticator(context)
        self._fetcher = context.ha.fetcher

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
        name = await self._peer_auth.authenticate(request)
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
        await self._peer_auth.authenticate(request)
        request.decode(NoticeBody)
        # Do not trust the notice: the database says which server is the master.
        await self._fetcher.refresh_now()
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
