"""The route that returns where the audit log of this server ends."""

from __future__ import annotations

from ssod.api.app import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.node.context import Component, Context
from ssod.schemas.status import AuditHead


class AuditRoutes(Component):
    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._audit = context.audit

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
