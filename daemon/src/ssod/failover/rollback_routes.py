"""Routes for rollbacks: servers exchange their ledgers, and an administrator repairs the database."""

from __future__ import annotations

import msgspec

from ssod.access.authorizer import NO_ROLE
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ENROLLED, RouteSpec
from ssod.common.ports import LedgerRequest
from ssod.errors import ActivationRefused, AuditUnavailable, MastershipUnconfirmed, NoKeyring, NotMaster, StaleEpoch
from ssod.failover.rollback_repair import RepairService
from ssod.node.context import Component, Context
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas import peers as a
from ssod.schemas.rollback import Repaired


class RollbackRoutes(Component):
    def __init__(self, context: Context, repair: RepairService) -> None:
        super().__init__(context)
        self._repair = repair
        self._enrolled = PeerAuthenticator(context.sync, context.authorizer)
        self._repair_body = body_decoder(d.RepairBody)
        self._ledger_body = body_decoder(d.LedgerBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/master/repair",
                self.repair,
                RouteSpec(
                    "Write back what the database has lost in a rollback",
                    "manage master",
                    Repaired,
                    d.RepairBody,
                    problems=(NotMaster, ActivationRefused, StaleEpoch, MastershipUnconfirmed, NoKeyring),
                ),
            ),
            Route(
                "POST",
                "/v1/peer/ledger",
                self.ledger,
                RouteSpec(
                    "Get the ledger of this server, and secrets that the caller lacks",
                    ENROLLED,
                    a.PeerLedger,
                    d.LedgerBody,
                    problems=(AuditUnavailable,),
                ),
            ),
        ]

    async def repair(self, request: Request) -> Response:
        return json_response((await self._repair.repair(request.call, dry_run=self._repair_body(request.body).dry_run))._asdict())

    async def ledger(self, request: Request) -> Response:
        name = await self._enrolled.authenticate(request)
        asked = LedgerRequest(**msgspec.structs.asdict(self._ledger_body(request.body)))
        permit = self._authority.authorize(request.call, NO_ROLE, audit="later")
        ledger, keyring = self._membership.ledger_sync.handle_pull(permit, name, asked)
        return json_response({"ledger": ledger, "keyring": msgspec.Raw(keyring.to_document()) if keyring is not None else None})
