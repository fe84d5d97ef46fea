"""Routes for the certificates that every server refuses."""

from __future__ import annotations

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.db.records import Certificate
from ssod.errors import InvalidValue, LastCertificate, RevocationNotFound, VersionConflict
from ssod.schemas.base import Nothing
from ssod.schemas.servers import Revocations
from ssod.servers.answers import revocation_document
from ssod.servers.revocations import RevocationService


class RevocationRoutes:
    def __init__(self, certificates: RevocationService) -> None:
        self._certificates = certificates
        self._body = body_decoder(d.RevocationBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/revocations",
                self.list_revocations,
                RouteSpec("List the certificates that this server refuses now", "manage servers", Revocations),
            ),
            Route(
                "PUT",
                "/v1/revocations/{key}",
                self.revoke,
                RouteSpec(
                    "Revoke a certificate on every server",
                    "manage servers",
                    Nothing,
                    d.RevocationBody,
                    problems=(LastCertificate, InvalidValue, VersionConflict),
                ),
            ),
            Route(
                "DELETE",
                "/v1/revocations/{key}",
                self.restore,
                RouteSpec("Undo a revocation", "manage servers", Nothing, problems=(RevocationNotFound,)),
            ),
        ]

    def list_revocations(self, request: Request) -> Response:
        return json_response(
            {"revocations": [revocation_document(each) for each in self._certificates.list_revocations(request.call)]}
        )

    async def revoke(self, request: Request) -> Response:
        body = self._body(request.body)
        certificate = Certificate(body.name, request.path[0], body.serial, body.expires_at)
        await self._certificates.revoke(request.call, certificate)
        return json_response({})

    async def restore(self, request: Request) -> Response:
        await self._certificates.restore(request.call, request.path[0])
        return json_response({})
