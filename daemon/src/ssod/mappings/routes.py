"""Routes for credential mappings, for a caller's own credentials, and for tickets."""

from __future__ import annotations

from typing import Annotated, Any

import msgspec

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, DRY_RUN, WRITE_ERRORS, QueryParameter, RouteSpec
from ssod.applications.routes import get_ciphertexts
from ssod.core.limits import SEALED_BODY_BYTES
from ssod.db.records import Mapping
from ssod.errors import (
    ApplicationNotFound,
    ExternalIdTaken,
    InvalidValue,
    Malformed,
    MappingDisabled,
    MappingNotFound,
    NoCredentials,
    NoKeyring,
    NotBackedUp,
    TicketRejected,
    TicketsNotAllowed,
    VersionConflict,
)
from ssod.mappings.credentials import CredentialService, DecryptedCredentials
from ssod.mappings.service import MappingResult, MappingService, MappingSpec, format_key_ids
from ssod.mappings.tickets import TicketService
from ssod.schemas import mappings as w
from ssod.schemas.base import Deleted, format_timestamp

PAGE = (
    QueryParameter("after", str, "Begin behind this principal."),
    QueryParameter("limit", Annotated[int, msgspec.Meta(ge=1, le=d.BATCH)], "How many at most."),
    QueryParameter("external_id", str, "Only those of this external account."),
)
OWN = (*APPLICATION_ERRORS, InvalidValue, MappingNotFound)
LOOKED_UP = (*OWN, MappingDisabled, NoCredentials, *DECRYPT_ERRORS)


def mapping_document(mapping: Mapping) -> dict[str, Any]:
    return {
        "principal": mapping.principal,
        "external_id": mapping.external_id,
        "position": mapping.position,
        "enabled": mapping.enabled,
        "disabled_by_user": mapping.disabled_by_user,
        "disabled_by_administrator": mapping.disabled_by_administrator,
        "fields": sorted(mapping.key_ids),
        "key_id": format_key_ids(mapping) or None,
        "version": mapping.version,
        "updated_at": format_timestamp(mapping.updated_at),
    }


def _written_document(written: MappingResult) -> dict[str, Any]:
    return mapping_document(written.mapping) | {"changes": written.changes._asdict() | {"mapping": written.attributes}}


def _disclosed_document(disclosed: DecryptedCredentials) -> dict[str, Any]:
    return disclosed._asdict() | {"cached_at": format_timestamp(disclosed.cached_at)}


class MappingRoutes:
    """Credential mappings. Callers with the necessary role can write values, but only the owner of a value can read it."""

    def __init__(self, mappings: MappingService, credentials: CredentialService, tickets: TicketService) -> None:
        self._mappings = mappings
        self._credentials = credentials
        self._tickets = tickets
        self._mapping_body = body_decoder(d.MappingBody)
        self._load_body = body_decoder(d.LoadBody)
        self._own_mapping_body = body_decoder(d.OwnMappingBody)
        self._redeem_body = body_decoder(d.RedeemBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/applications/{application}/mappings",
                self.page,
                RouteSpec(
                    "List mappings, without their credentials",
                    "list mappings",
                    w.Mappings,
                    query=PAGE,
                    problems=(ApplicationNotFound, InvalidValue),
                ),
            ),
            Route(
                "POST",
                "/v1/applications/{application}/mappings/load",
                self.load,
                RouteSpec(
                    "Create or change up to 1,000 mappings: all, or none",
                    "manage mappings",
                    w.Loaded,
                    d.LoadBody,
                    query=(DRY_RUN,),
                    problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, ExternalIdTaken),
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/mappings/{principal}",
                self.get,
                RouteSpec(
                    "Show a mapping, without its credentials",
                    "read mapping",
                    w.Mapping,
                    problems=(ApplicationNotFound, MappingNotFound),
                ),
            ),
            Route(
                "PUT",
                "/v1/applications/{application}/mappings/{principal}",
                self.put,
                RouteSpec(
                    "Create or change a mapping",
                    "manage mappings",
                    w.MappingWritten,
                    d.MappingBody,
                    query=(DRY_RUN,),
                    problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, ExternalIdTaken),
                    max_body_bytes=SEALED_BODY_BYTES,
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}/mappings/{principal}",
                self.delete,
                RouteSpec(
                    "Delete a mapping",
                    "manage mappings",
                    Deleted,
                    query=(DRY_RUN,),
                    problems=(ApplicationNotFound, MappingNotFound, VersionConflict),
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/mapping",
                self.get_own,
                RouteSpec("Show the caller's own mapping", "manage own mapping", w.Mapping, problems=OWN),
            ),
            Route(
                "PUT",
                "/v1/applications/{application}/mapping",
                self.put_own,
                RouteSpec(
                    "Create or change the caller's own mapping",
                    "manage own mapping",
                    w.MappingWritten,
                    d.OwnMappingBody,
                    query=(DRY_RUN,),
                    problems=(*OWN, *WRITE_ERRORS, ExternalIdTaken),
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}/mapping",
                self.delete_own,
                RouteSpec(
                    "Delete the caller's own mapping",
                    "manage own mapping",
                    Deleted,
                    query=(DRY_RUN,),
                    problems=(*OWN, MappingDisabled, VersionConflict),
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/credentials",
                self.look_up,
                RouteSpec(
                    "Look up the caller's own credentials; audited as a disclosure",
                    "look up own credentials",
                    w.Credentials,
                    problems=LOOKED_UP,
                ),
            ),
            Route(
                "POST",
                "/v1/applications/{application}/tickets",
                self.issue,
                RouteSpec(
                    "Issue a ticket for the caller",
                    "issue ticket",
                    w.Ticket,
                    d.Empty,
                    problems=(*APPLICATION_ERRORS, TicketsNotAllowed, InvalidValue, NoKeyring, NotBackedUp),
                ),
            ),
            Route(
                "POST",
                "/v1/applications/{application}/tickets/redeem",
                self.redeem,
                RouteSpec(
                    "Exchange a ticket for the credentials of the user who issued it",
                    "redeem ticket",
                    w.Credentials,
                    d.RedeemBody,
                    problems=(*LOOKED_UP, TicketsNotAllowed, TicketRejected),
                ),
            ),
        ]

    async def page(self, request: Request) -> Response:
        limit = _limit(request.query.get("limit", str(d.BATCH)))
        after, external_id = request.query.get("after", ""), request.query.get("external_id")
        found = await self._mappings.list_page(request.call, request.path[0], after, limit, external_id)
        following = found[-1].principal if len(found) == limit else None
        return json_response({"mappings": [mapping_document(each) for each in found], "next": following})

    async def get(self, request: Request) -> Response:
        application, principal = request.path
        return json_response(mapping_document(await self._mappings.get(request.call, application, principal)))

    async def put(self, request: Request) -> Response:
        application, principal = request.path
        body = self._mapping_body(request.body)
        wanted = MappingSpec(
            principal,
            body.external_id,
            body.position,
            disabled_by_administrator=body.disabled_by_administrator,
            credentials=body.credentials,
        )
        written = await self._mappings.put(
            request.call,
            application,
            wanted,
            body.if_version,
            dry_run=request.flag("dry_run"),
            ciphertexts=get_ciphertexts(request, body.ciphertexts, "credentials", body.credentials),
        )
        return json_response(_written_document(written))

    async def delete(self, request: Request) -> Response:
        application, principal = request.path
        version = await self._mappings.delete(request.call, application, principal, dry_run=request.flag("dry_run"))
        return json_response({"version": version})

    async def load(self, request: Request) -> Response:
        wanted = [
            MappingSpec(each.principal, each.external_id, each.position, credentials=each.credentials)
            for each in self._load_body(request.body).mappings
        ]
        loaded = await self._mappings.put_many(request.call, request.path[0], wanted, dry_run=request.flag("dry_run"))
        return json_response(loaded._asdict())

    async def get_own(self, request: Request) -> Response:
        return json_response(mapping_document(await self._mappings.get_own(request.call, request.path[0])))

    async def put_own(self, request: Request) -> Response:
        body = self._own_mapping_body(request.body)
        disabled = None if body.enabled is None else not body.enabled
        wanted = MappingSpec(request.call.caller.name, body.external_id, disabled_by_user=disabled, credentials=body.credentials)
        written = await self._mappings.put_own(request.call, request.path[0], wanted, dry_run=request.flag("dry_run"))
        return json_response(_written_document(written))

    async def delete_own(self, request: Request) -> Response:
        version = await self._mappings.delete_own(request.call, request.path[0], dry_run=request.flag("dry_run"))
        return json_response({"version": version})

    async def look_up(self, request: Request) -> Response:
        return json_response(_disclosed_document(await self._credentials.lookup(request.call, request.path[0])))

    async def issue(self, request: Request) -> Response:
        body_decoder(d.Empty)(request.body)
        ticket, expires_at = await self._tickets.issue(request.call, request.path[0])
        return json_response({"ticket": ticket, "expires_at": format_timestamp(expires_at)})

    async def redeem(self, request: Request) -> Response:
        body = self._redeem_body(request.body)
        disclosed = await self._tickets.redeem(request.call, request.path[0], body.ticket, body.sender)
        return json_response(_disclosed_document(disclosed))


def _limit(text: str) -> int:
    if not (text.isascii() and text.isdecimal() and len(text) <= 4 and 1 <= int(text) <= d.BATCH):
        raise Malformed(f"limit is a number from 1 to {d.BATCH}")
    return int(text)
