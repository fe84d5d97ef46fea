"""Routes for the certificates that every server refuses."""

from __future__ import annotations

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_as
from ssod.api.response import Response, answer
from ssod.api.route_spec import Description
from ssod.api.shapes import revocation_document
from ssod.db.records import Certificate
from ssod.errors import InvalidValue, LastCertificate, RevocationNotFound, VersionConflict
from ssod.schemas.base import Nothing
from ssod.schemas.servers import Revocations
from ssod.servers.revocations import Certificates


class CertificateRoutes:
    def __init__(self, certificates: Certificates) -> None:
        self._certificates = certificates
        self._body = body_as(d.RevocationBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/revocations",
                self.list_revocations,
                Description("List the certificates that this server refuses now", "manage servers", Revocations),
            ),
            Route(
                "PUT",
                "/v1/revocations/{key}",
                self.revoke,
                Description(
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
                Description("Undo a revocation", "manage servers", Nothing, problems=(RevocationNotFound,)),
            ),
        ]

    def list_revocations(self, request: Request) -> Response:
        return answer({"revocations": [revocation_document(each) for each in self._certificates.refused_here(request.call)]})

    async def revoke(self, request: Request) -> Response:
        body = self._body(request.body)
        certificate = Certificate(body.name, request.path[0], body.serial, body.expires_at)
        await self._certificates.revoke(request.call, certificate)
        return answer({})

    async def restore(self, request: Request) -> Response:
        await self._certificates.restore(request.call, request.path[0])
        return answer({})
