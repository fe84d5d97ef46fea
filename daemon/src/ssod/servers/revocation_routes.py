"""Routes for the certificates that every server refuses."""

from ssod.api.handler import Request
from ssod.api.requests import RevocationBody
from ssod.api.routing import RouteGroup, route
from ssod.db.records import Certificate
from ssod.errors import InvalidValue, LastCertificateOfServer, RevocationNotFound, VersionConflict
from ssod.schemas.base import Nothing
from ssod.schemas.servers import Revocations
from ssod.servers.answers import revocation_answer
from ssod.servers.revocations import RevocationService


class RevocationRoutes(RouteGroup):
    def __init__(self, revocations: RevocationService) -> None:
        self._revocations = revocations

    @route("GET", "/v1/revocations", "List the certificates that this server refuses now", "manage servers")
    def list_revocations(self, request: Request) -> Revocations:
        return Revocations(revocations=[revocation_answer(each) for each in self._revocations.list_revocations(request.call)])

    @route(
        "PUT",
        "/v1/revocations/{key}",
        "Revoke a certificate on every server",
        "manage servers",
        problems=(LastCertificateOfServer, InvalidValue, VersionConflict),
    )
    async def revoke(self, request: Request, body: RevocationBody) -> Nothing:
        certificate = Certificate(body.name, request.path[0], body.serial, body.expires_at)
        await self._revocations.revoke(request.call, certificate)
        return Nothing()

    @route("DELETE", "/v1/revocations/{key}", "Undo a revocation", "manage servers", problems=(RevocationNotFound,))
    async def restore(self, request: Request) -> Nothing:
        await self._revocations.undo_revocation(request.call, request.path[0])
        return Nothing()
