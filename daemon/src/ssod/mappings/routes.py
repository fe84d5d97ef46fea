"""Routes for credential mappings, for a caller's own credentials, and for tickets."""

from functools import partial
from typing import Annotated

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import MAX_ITEMS_PER_BATCH, Empty, LoadBody, MappingBody, OwnMappingBody, RedeemBody
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, DRY_RUN_PARAMETER, WRITE_ERRORS, QueryParameter
from ssod.api.routing import RouteGroup, route
from ssod.applications.ciphertexts import FindFormerValues, PlannedWrite
from ssod.applications.config_routes import ciphertexts_from_body
from ssod.core.crypto.places import credential_place
from ssod.core.durations import format_timestamp
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES
from ssod.db.records import Mapping
from ssod.errors import (
    ApplicationNotFound,
    ExternalIdTaken,
    InvalidValue,
    MalformedRequest,
    MappingDisabled,
    MappingNotFound,
    NoCredentials,
    NoKeyring,
    NotBackedUp,
    RowNotTrusted,
    TicketRejected,
    TicketsNotAllowed,
    VersionConflict,
)
from ssod.mappings.credentials import CredentialService, DecryptedCredentials
from ssod.mappings.service import MappingService, MappingSpec, MappingWriteResult, format_mapping_key_ids
from ssod.mappings.tickets import TicketService
from ssod.schemas import mappings as schemas
from ssod.schemas.base import Deleted

MAPPING_LIST_PARAMETERS = (
    QueryParameter("after", str, "Begin behind this principal."),
    QueryParameter("limit", Annotated[int, msgspec.Meta(ge=1, le=MAX_ITEMS_PER_BATCH)], "How many at most."),
    QueryParameter("external_id", str, "Only those of this external account."),
)
OWN_MAPPING_ERRORS = (*APPLICATION_ERRORS, InvalidValue, MappingNotFound, RowNotTrusted)
CREDENTIAL_LOOKUP_ERRORS = (*OWN_MAPPING_ERRORS, MappingDisabled, NoCredentials, *DECRYPT_ERRORS)


def _mapping_answer(mapping: Mapping) -> schemas.Mapping:
    return schemas.Mapping(
        principal=mapping.principal,
        external_id=mapping.external_id,
        position=mapping.position,
        enabled=mapping.enabled,
        disabled_by_user=mapping.disabled_by_user,
        disabled_by_administrator=mapping.disabled_by_administrator,
        fields=sorted(mapping.key_ids),
        key_id=format_mapping_key_ids(mapping) or None,
        version=mapping.version,
        updated_at=format_timestamp(mapping.updated_at),
    )


def _mapping_written_answer(result: MappingWriteResult) -> schemas.MappingWritten:
    fields = result.changes
    changes = schemas.MappingChanges(added=fields.added, changed=fields.changed, removed=fields.removed, mapping=result.attributes)
    return schemas.MappingWritten(**msgspec.structs.asdict(_mapping_answer(result.mapping)), changes=changes)


def _credentials_answer(decrypted: DecryptedCredentials) -> schemas.Credentials:
    return schemas.Credentials(
        application=decrypted.application,
        principal=decrypted.principal,
        external_id=decrypted.external_id,
        credentials=decrypted.credentials,
        key_id=decrypted.key_id,
        cached_at=format_timestamp(decrypted.cached_at),
    )


class MappingRoutes(RouteGroup):
    """Credential mappings. Callers with the necessary role can write values, but only the owner of a value can read it."""

    def __init__(
        self, mappings: MappingService, credentials: CredentialService, tickets: TicketService, find_former: FindFormerValues
    ) -> None:
        self._mappings = mappings
        self._credentials = credentials
        self._tickets = tickets
        self._find_former = find_former

    @route(
        "GET",
        "/v1/applications/{application}/mappings",
        "List mappings, without their credentials",
        "list mappings",
        query=MAPPING_LIST_PARAMETERS,
        problems=(ApplicationNotFound, InvalidValue),
    )
    async def list_page(self, request: Request) -> schemas.Mappings:
        limit = _parse_page_limit(request.query.get("limit", str(MAX_ITEMS_PER_BATCH)))
        after, external_id = request.query.get("after", ""), request.query.get("external_id")
        mappings = await self._mappings.list_page(request.call, request.path[0], after, limit, external_id)
        next_after = mappings[-1].principal if len(mappings) == limit else None
        return schemas.Mappings(mappings=[_mapping_answer(each) for each in mappings], next=next_after)

    @route(
        "POST",
        "/v1/applications/{application}/mappings/load",
        "Create or change up to 1,000 mappings: all, or none",
        "manage mappings",
        query=(DRY_RUN_PARAMETER,),
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, ExternalIdTaken),
    )
    async def put_many(self, request: Request, body: LoadBody) -> schemas.Loaded:
        specs = [
            MappingSpec(each.principal, each.external_id, each.position, credentials=each.credentials) for each in body.mappings
        ]
        return await self._mappings.put_many(request.call, request.path[0], specs, dry_run=request.query_flag("dry_run"))

    @route(
        "GET",
        "/v1/applications/{application}/mappings/{principal}",
        "Show a mapping, without its credentials",
        "read mapping",
        problems=(ApplicationNotFound, MappingNotFound),
    )
    async def get(self, request: Request) -> schemas.Mapping:
        application, principal = request.path
        return _mapping_answer(await self._mappings.get(request.call, application, principal))

    @route(
        "PUT",
        "/v1/applications/{application}/mappings/{principal}",
        "Create or change a mapping",
        "manage mappings",
        query=(DRY_RUN_PARAMETER,),
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, ExternalIdTaken),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
    )
    async def put(self, request: Request, body: MappingBody) -> schemas.MappingWritten:
        application, principal = request.path
        spec = MappingSpec(
            principal,
            body.external_id,
            body.position,
            disabled_by_administrator=body.disabled_by_administrator,
            credentials=body.credentials,
        )
        dry_run = request.query_flag("dry_run")
        ciphertexts = ciphertexts_from_body(request, body.ciphertexts, "credentials", body.credentials)
        result = await self._mappings.put(
            request.call, application, spec, body.if_version, dry_run=dry_run, ciphertexts=ciphertexts
        )
        answer, values = _mapping_written_answer(result), ciphertexts or body.credentials
        if dry_run and values and (fields := [*result.changes.added, *result.changes.changed]):
            place = partial(credential_place, application, principal)
            planned = PlannedWrite(application, "mapping", result.mapping.principal, values, place, fields)
            return msgspec.structs.replace(answer, former_values=await self._find_former(request.call, planned))
        return answer

    @route(
        "DELETE",
        "/v1/applications/{application}/mappings/{principal}",
        "Delete a mapping",
        "manage mappings",
        query=(DRY_RUN_PARAMETER,),
        problems=(ApplicationNotFound, MappingNotFound, VersionConflict),
    )
    async def delete(self, request: Request) -> Deleted:
        application, principal = request.path
        version = await self._mappings.delete(request.call, application, principal, dry_run=request.query_flag("dry_run"))
        return Deleted(version=version)

    @route(
        "GET",
        "/v1/applications/{application}/mapping",
        "Show the caller's own mapping",
        "manage own mapping",
        problems=OWN_MAPPING_ERRORS,
    )
    async def get_own(self, request: Request) -> schemas.Mapping:
        return _mapping_answer(await self._mappings.get_own(request.call, request.path[0]))

    @route(
        "PUT",
        "/v1/applications/{application}/mapping",
        "Create or change the caller's own mapping",
        "manage own mapping",
        query=(DRY_RUN_PARAMETER,),
        problems=(*OWN_MAPPING_ERRORS, *WRITE_ERRORS, ExternalIdTaken),
    )
    async def put_own(self, request: Request, body: OwnMappingBody) -> schemas.MappingWritten:
        disabled = None if body.enabled is None else not body.enabled
        spec = MappingSpec(request.call.caller.name, body.external_id, disabled_by_user=disabled, credentials=body.credentials)
        result = await self._mappings.put_own(request.call, request.path[0], spec, dry_run=request.query_flag("dry_run"))
        return _mapping_written_answer(result)

    @route(
        "DELETE",
        "/v1/applications/{application}/mapping",
        "Delete the caller's own mapping",
        "manage own mapping",
        query=(DRY_RUN_PARAMETER,),
        problems=(*OWN_MAPPING_ERRORS, MappingDisabled, VersionConflict),
    )
    async def delete_own(self, request: Request) -> Deleted:
        version = await self._mappings.delete_own(request.call, request.path[0], dry_run=request.query_flag("dry_run"))
        return Deleted(version=version)

    @route(
        "GET",
        "/v1/applications/{application}/credentials",
        "Look up the caller's own credentials; audited as a disclosure",
        "look up own credentials",
        problems=CREDENTIAL_LOOKUP_ERRORS,
    )
    async def look_up_credentials(self, request: Request) -> schemas.Credentials:
        return _credentials_answer(await self._credentials.look_up_own(request.call, request.path[0]))

    @route(
        "POST",
        "/v1/applications/{application}/tickets",
        "Issue a ticket for the caller",
        "issue ticket",
        problems=(*APPLICATION_ERRORS, TicketsNotAllowed, InvalidValue, NoKeyring, NotBackedUp),
    )
    async def issue_ticket(self, request: Request, _body: Empty) -> schemas.Ticket:
        ticket, expires_at = await self._tickets.issue(request.call, request.path[0])
        return schemas.Ticket(ticket=ticket, expires_at=format_timestamp(expires_at))

    @route(
        "POST",
        "/v1/applications/{application}/tickets/redeem",
        "Exchange a ticket for the credentials of the user who issued it",
        "redeem ticket",
        problems=(*CREDENTIAL_LOOKUP_ERRORS, TicketsNotAllowed, TicketRejected),
    )
    async def redeem_ticket(self, request: Request, body: RedeemBody) -> schemas.Credentials:
        decrypted = await self._tickets.redeem(request.call, request.path[0], body.ticket, body.sender)
        return _credentials_answer(decrypted)


def _parse_page_limit(text: str) -> int:
    if not (text.isascii() and text.isdecimal() and len(text) <= 4 and 1 <= int(text) <= MAX_ITEMS_PER_BATCH):
        raise MalformedRequest(f"limit must be a number from 1 to {MAX_ITEMS_PER_BATCH}")
    return int(text)
