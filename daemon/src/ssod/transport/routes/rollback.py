"""Routes for rollbacks: servers exchange their ledgers, and an administrator repairs the database."""

from __future__ import annotations

import msgspec

from ssod.errors import ActivationRefused, AuditUnavailable, MastershipUnconfirmed, NoKeyring, NotMaster, StaleEpoch
from ssod.service.authority import Authority
from ssod.service.membership import Membership
from ssod.service.ports import LedgerRequest
from ssod.service.repair import Repair
from ssod.transport import answers as a
from ssod.transport import documents as d
from ssod.transport.app import Request, Route
from ssod.transport.bodies import body_as
from ssod.transport.description import ENROLLED, Description
from ssod.transport.response import Response, answer
from ssod.transport.routes.enrolled import Enrolled
from ssod.wire.rollback import Repaired


class RollbackRoutes:
    def __init__(self, repair: Repair, membership: Membership, authority: Authority) -> None:
        self._repair = repair
        self._membership = membership
        self._enrolled = Enrolled(membership, authority)
        self._repair_body = body_as(d.RepairBody)
        self._ledger_body = body_as(d.LedgerBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/master/repair",
                self.repair,
                Description(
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
                Description(
                    "Get the ledger of this server, and secrets that the caller lacks",
                    ENROLLED,
                    a.PeerLedger,
                    d.LedgerBody,
                    problems=(AuditUnavailable,),
                ),
            ),
        ]

    async def repair(self, request: Request) -> Response:
        return answer((await self._repair.repair(request.call, dry_run=self._repair_body(request.body).dry_run))._asdict())

    async def ledger(self, request: Request) -> Response:
        name = await self._enrolled.name_of(request)
        asked = LedgerRequest(**msgspec.structs.asdict(self._ledger_body(request.body)))
        ledger, keyring = self._membership.sync.answer(request.call, name, asked)
        return answer({"ledger": ledger, "keyring": msgspec.Raw(keyring.document()) if keyring is not None else None})
