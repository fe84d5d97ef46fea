"""Routes for other servers, which need this server's keyring or its local copy."""

from typing import cast

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import CopiedChangesBody, Empty, KeepInCopyBody
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY
from ssod.api.routing import RouteGroup, route
from ssod.errors import AuditUnavailable, NoKeyring, NotEnrolled
from ssod.local_copy.follower import COMPARISON_WAIT_SECONDS, CopyFollower
from ssod.local_copy.lending import KeyringLender
from ssod.local_copy.peer_changes import PeerChanges
from ssod.local_copy.row_confirmer import RowConfirmer
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.local_copy import ComparedCopy, CopiedChanges
from ssod.schemas.peers import Keyring, PeerLedger  # pylint: disable=unused-import  # named in a cast
from ssod.schemas.pending import KeptInCopy


class LocalCopyRoutes(ServiceBase, RouteGroup):
    def __init__(
        self, context: ServiceContext, lender: KeyringLender, follower: CopyFollower, changes: PeerChanges, confirmer: RowConfirmer
    ) -> None:
        super().__init__(context)
        self._lender = lender
        self._follower = follower
        self._changes = changes
        self._confirmer = confirmer
        self._peer_auth = PeerAuthenticator(context)

    @route(
        "POST",
        "/v1/peer/keyring/borrow",
        "Get the keyring from a standby, only to decrypt",
        ENROLLED_SERVERS_ONLY,
        body=Empty,
        problems=(NoKeyring, AuditUnavailable),
    )
    async def borrow_keyring(self, request: Request) -> PeerLedger:
        await self._peer_auth.authenticate(request)
        request.decode_body(Empty)
        await self._lender.merge_ledgers()
        keyring = self._lender.lend(request.call, await self._peer_auth.authenticate(request))
        # The keyring encodes itself, so that its secrets are never put into a struct.
        return PeerLedger(self._node.ledger, cast("Keyring", msgspec.Raw(keyring.to_document())))

    async def _require_standby(self, request: Request) -> None:
        name = await self._peer_auth.authenticate(request)
        if not self._node.view.enrolled[name].may_become_master:
            raise NotEnrolled(f"{name} is not enrolled as a standby")

    @route(
        "POST",
        "/v1/peer/copy/compare",
        "Make this server hand in all that the database has lost",
        ENROLLED_SERVERS_ONLY,
        body=Empty,
    )
    async def compare_copy(self, request: Request) -> ComparedCopy:
        await self._require_standby(request)
        request.decode_body(Empty)
        return ComparedCopy(is_complete=await self._follower.compare_everything(COMPARISON_WAIT_SECONDS))

    @route(
        "POST",
        "/v1/peer/copy/changes",
        "Read the newest changes in this server's local copy",
        ENROLLED_SERVERS_ONLY,
        body=CopiedChangesBody,
    )
    async def list_copied_changes(self, request: Request) -> CopiedChanges:
        await self._peer_auth.authenticate(request)
        body = request.decode_body(CopiedChangesBody)
        return await self._changes.list_changes(body.counts, body.after)

    @route(
        "POST", "/v1/peer/copy/keep", "Keep a configuration in this server's local copy", ENROLLED_SERVERS_ONLY, body=KeepInCopyBody
    )
    async def keep_in_copy(self, request: Request) -> KeptInCopy:
        await self._peer_auth.authenticate(request)
        body = request.decode_body(KeepInCopyBody)
        return await self._confirmer.follow_and_confirm(body.application, body.name, body.version, body.updated_at)
