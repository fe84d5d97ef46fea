"""Routes for the certificates that every server refuses."""

from ssod.api.handler import Request
from ssod.api.requests import ClientKeyBody, RevocationBody
from ssod.api.route_spec import OPEN_TO_ANYBODY
from ssod.api.routing import RouteGroup, route
from ssod.core.durations import format_timestamp
from ssod.db.records import Certificate
from ssod.errors import InvalidValue, LastCertificateOfServer, RevocationNotFound, VersionConflict
from ssod.schemas.base import Nothing
from ssod.schemas.servers import Client, ClientCertificate, KeyState, Revocations
from ssod.servers.answers import revocation_answer
from ssod.servers.revocations import RevocationService


class RevocationRoutes(RouteGroup):
    def __init__(self, revocations: RevocationService) -> None:
        self._revocations = revocations

    @route("GET", "/v1/revocations", "List the certificates that this server refuses now", "manage servers")
    def list_revocations(self, request: Request) -> Revocations:
        return Revocations(revocations=[revocation_answer(each) for each in self._revocations.list_revocations(request.call)])

    @route("GET", "/v1/revocations/{key}", "Whether this server refuses a key", OPEN_TO_ANYBODY, problems=(InvalidValue,))
    async def key_state(self, request: Request) -> KeyState:
        return KeyState(revoked=await self._revocations.is_revoked(request.call, request.path[0]))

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

    @route("GET", "/v1/clients/{client}", "List the valid certificates of a client", "manage servers", problems=(InvalidValue,))
    async def show_client(self, request: Request) -> Client:
        found = await self._revocations.list_client_certificates(request.call, request.path[0])
        return Client(
            certificates=[
                ClientCertificate(key=each.key, serial=each.serial, expires_at=format_timestamp(each.expires_at)) for each in found
            ]
        )

    @route(
        "PUT",
        "/v1/clients/{client}",
        "Record the key of a client, and revoke its earlier ones",
        "manage servers",
        problems=(InvalidValue, VersionConflict),
    )
    async def replace_client_key(self, request: Request, body: ClientKeyBody) -> Nothing:
        await self._revocations.replace_client_key(
            request.call, Certificate(request.path[0], body.key, body.serial, body.expires_at)
        )
        return Nothing()
