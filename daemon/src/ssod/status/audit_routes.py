"""The route that returns where the audit log of this server ends."""

from __future__ import annotations

from ssod.access.authorizer import Authorizer
from ssod.api.app import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.common.ports import Audit
from ssod.schemas.status import AuditHead


class AuditRoutes:
    def __init__(self, authority: Authorizer, audit: Audit) -> None:
        self._authority = authority
        self._audit = audit

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/audit/head",
                self.head,
                RouteSpec("Show the last line number and hash of the audit log", "read audit", AuditHead),
            )
        ]

    def head(self, request: Request) -> Response:
        self._authority.authorize(request.call, "read audit", audit="never")
        head = self._audit.head
        return json_response({"sequence": head.sequence, "head": head.chain})
