"""The route that returns where the audit log of this server ends."""

from __future__ import annotations

from ssod.access.authorizer import Authority
from ssod.api.app import Request, Route
from ssod.api.response import Response, answer
from ssod.api.route_spec import Description
from ssod.common.ports import Audit
from ssod.schemas.status import AuditHead


class AuditRoutes:
    def __init__(self, authority: Authority, audit: Audit) -> None:
        self._authority = authority
        self._audit = audit

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/audit/head",
                self.head,
                Description("Show the last line number and hash of the audit log", "read audit", AuditHead),
            )
        ]

    def head(self, request: Request) -> Response:
        self._authority.everywhere(request.call.caller, "read audit")
        head = self._audit.head
        return answer({"sequence": head.sequence, "head": head.chain})
