"""Routes against lost changes: servers exchange their ledgers, and an administrator repairs the database."""

from typing import cast

import msgspec

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.api.handler import Request
from ssod.api.requests import Empty, LedgerBody, RepairBody
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY
from ssod.api.routing import RouteGroup, route
from ssod.common.ports import LedgerRequest
from ssod.errors import ActivationRefused, AuditUnavailable, MastershipUnconfirmed, NoKeyring, NotMaster, StaleEpoch
from ssod.failover.repair import RepairService
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.peers import DatabaseEpoch, Keyring, PeerLedger  # pylint: disable=unused-import  # named in a cast
from ssod.schemas.repair import Repaired


class RepairRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, repair: RepairService) -> None:
        super().__init__(context)
        self._ledger_sync = context.ha.ledger_sync
        self._repair = repair
        self._peer_auth = PeerAuthenticator(context)

    @route(
        "POST",
        "/v1/master/repair",
        "Write back what the database has lost in a rollback",
        "manage master",
        problems=(NotMaster, ActivationRefused, StaleEpoch, MastershipUnconfirmed, NoKeyring),
    )
    async def repair(self, request: Request, body: RepairBody) -> Repaired:
        result = await self._repair.repair(request.call, dry_run=body.dry_run, newer_rows=body.newer_rows)
        return Repaired(
            changed=result.changed,
            repaired=result.repaired,
            lost=result.lost,
            missing_key_ids=result.missing_key_ids,
            newer=result.newer,
        )

    @route(
        "POST",
        "/v1/peer/ledger",
        "Get the ledger of this server, and secrets that the caller lacks",
        ENROLLED_SERVERS_ONLY,
        body=LedgerBody,
        problems=(AuditUnavailable,),
    )
    async def ledger(self, request: Request) -> PeerLedger:
        # A starting server answers before it has asked the others, so it may not know yet that the caller was removed.
        knows_removals = self._policy.is_loaded()
        # A restored database may lack the caller, which must still learn of withdrawn rights. It gets no secret.
        name = await self._peer_auth.authenticate(request, accept_any_ssod=True)
        body = request.decode_body(LedgerBody)
        pull = LedgerRequest(body.digest, body.held_key_ids, body.wants_secrets and knows_removals, body.call_back)
        permit = self._authorizer.authorize(request.call, NO_ROLE_REQUIRED, audit="later")
        ledger, keyring = self._ledger_sync.handle_pull(permit, name, pull)
        # The keyring encodes itself, so that its secrets are never put into a struct.
        return PeerLedger(ledger, cast("Keyring", msgspec.Raw(keyring.to_document())) if keyring is not None else None)

    @route("POST", "/v1/peer/epoch", "Read the epoch in the database of this server", ENROLLED_SERVERS_ONLY, body=Empty)
    async def epoch(self, request: Request) -> DatabaseEpoch:
        await self._peer_auth.require_ssod(request)  # a restored database may lack the caller, and the status shows the epoch too
        request.decode_body(Empty)
        return await self._repair.read_epoch()
