"""Routes with which enrolled servers fetch the keyring, and notify each other of a new one."""

from ssod import __version__
from ssod.api.handler import Request
from ssod.api.requests import NoticeBody
from ssod.api.response import Response
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY, WAIT_PARAMETER
from ssod.api.routing import RouteGroup, route
from ssod.core.ha.state import Mastership
from ssod.core.limits import MAX_LONG_POLL_SECONDS
from ssod.errors import (
    AuditUnavailable,
    MastershipUnconfirmed,
    NotMaster,
)
from ssod.failover.keyring_service import KeyringService
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.peers import Keyring
from ssod.schemas.servers import NoticeTaken


class PeerKeyringRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, keyrings: KeyringService) -> None:
        super().__init__(context)
        self._keyrings = keyrings
        self._peer_auth = PeerAuthenticator(context)
        self._fetcher = context.ha.fetcher

    @route(
        "GET",
        "/v1/peer/keyring",
        "Get the keyring, or wait for a new one",
        ENROLLED_SERVERS_ONLY,
        answer=Keyring,
        query=(WAIT_PARAMETER,),
        problems=(NotMaster, MastershipUnconfirmed, AuditUnavailable),
        conditional=True,
        cancel_on_disconnect=True,
    )
    async def keyring(self, request: Request) -> Response:
        name = await self._peer_auth.authenticate(request)
        wait = request.query_seconds("wait", MAX_LONG_POLL_SECONDS)
        keyring = self._node.keyring
        etag = keyring.etag if keyring is not None and keyring.etag in request.if_none_match_tags() else None
        epoch, current, document = await self._keyrings.serve_keyring(request.call, name, etag, wait)
        await request.reidentify_caller()  # the certificate may have been revoked during the wait
        headers = [(b"holdfast-epoch", str(epoch).encode()), (b"holdfast-ledger", self._node.ledger.digest.encode())]
        if current is not None:
            headers.append((b"etag", current.encode()))
        return Response(document or b"", 200 if document else 304, headers=tuple(headers))

    @route("POST", "/v1/peer/notice", "Make a server ask the master for the keyring", ENROLLED_SERVERS_ONLY, body=NoticeBody)
    async def notice(self, request: Request) -> NoticeTaken:
        await self._peer_auth.authenticate(request)
        request.decode_body(NoticeBody)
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
