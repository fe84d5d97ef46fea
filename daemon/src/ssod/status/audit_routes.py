"""The route that returns where the audit log of this server ends."""

from ssod.api.handler import Request
from ssod.api.routing import RouteGroup, route
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.status import AuditHead


class AuditRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext) -> None:
        super().__init__(context)
        self._audit = context.audit

    @route("GET", "/v1/audit/head", "Show the last line number and hash of the audit log", "read audit")
    def head(self, request: Request) -> AuditHead:
        self._authorizer.authorize(request.call, "read audit", audit="never")
        head = self._audit.head
        return AuditHead(sequence=head.sequence, head=head.chain)
