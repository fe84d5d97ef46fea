"""Routes for the configurations of an application."""

import asyncio
from collections.abc import Awaitable, Collection
from functools import partial

import msgspec

from ssod.api.handler import Request
from ssod.api.request_body import body_too_large_error
from ssod.api.requests import ConfigBatchBody, ConfigBody
from ssod.api.response import PROVISIONAL_HEADER, Response
from ssod.api.route_spec import (
    APPLICATION_ERRORS,
    DECRYPT_ERRORS,
    DRY_RUN_PARAMETER,
    WAIT_PARAMETER,
    WRITE_ERRORS,
    QueryParameter,
)
from ssod.api.routing import RouteGroup, route
from ssod.applications.ciphertexts import Ciphertexts, FindFormerValues, PlannedWrite
from ssod.applications.config_reader import ConfigReader, ConfigResponse, DecryptedConfig
from ssod.applications.config_writer import ConfigWriter
from ssod.core.config_notes import ConfigNotes
from ssod.core.crypto.places import config_place
from ssod.core.durations import format_timestamp, format_unix_time
from ssod.core.field_dates import fields_of_date_changes, parse_field_dates
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, MAX_LONG_POLL_SECONDS, MAX_REQUEST_BODY_BYTES, OFFLINE_LONG_POLL_SECONDS
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import ConfigSummary
from ssod.errors import (
    ApplicationNotFound,
    ConfigDeleted,
    ConfigNotFound,
    InvalidValue,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas import applications as schemas
from ssod.schemas.base import Deleted

REVEAL_PARAMETER = QueryParameter("reveal", bool, "Every value, also of masked fields; audited as a disclosure.")


class ConfigRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, configs: ConfigReader, writer: ConfigWriter, find_former: FindFormerValues) -> None:
        super().__init__(context)
        self._configs = configs
        self._writer = writer
        self._find_former = find_former
        self._feed = context.feed

    @route(
        "GET",
        "/v1/applications/{application}/config",
        "List the configurations of an application",
        "list configuration",
        problems=(ApplicationNotFound,),
    )
    async def list_configs(self, request: Request) -> schemas.Configs:
        entries = await self._configs.list_configs(request.call, request.path[0])
        return schemas.Configs(configs=[_config_summary_answer(each) for each in entries])

    @route(
        "GET",
        "/v1/applications/{application}/config/{config}",
        "Read a configuration",
        "read configuration",
        answer=schemas.Config,
        query=(REVEAL_PARAMETER, WAIT_PARAMETER),
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS),
        conditional=True,
        cancel_on_disconnect=True,
    )
    def get_config(self, request: Request) -> Response | Awaitable[Response]:
        application, name = request.path
        reveal, etags, wait = (
            request.query_flag("reveal"),
            request.if_none_match_tags(),
            request.query_seconds("wait", MAX_LONG_POLL_SECONDS),
        )
        config = self._configs.cached_response(request.call, application, name, etags, reveal=reveal)
        if config is None or (config.body is None and wait):
            return self._long_poll_config(request)
        return self._config_response(config)

    @route(
        "POST",
        "/v1/applications/{application}/config-batch",
        "Read up to 1,000 configurations, without masked values",
        "read configuration",
        problems=(*APPLICATION_ERRORS, InvalidValue, *DECRYPT_ERRORS),
        read_only=True,
    )
    async def get_config_batch(self, request: Request, body: ConfigBatchBody) -> schemas.ConfigBatch:
        configs, remaining = await self._configs.get_first(request.call, request.path[0], body.names)
        return schemas.ConfigBatch(configs=list(map(_config_answer, configs)), remaining=list(remaining))

    async def _long_poll_config(self, request: Request) -> Response:
        """If the caller already has the newest version, wait for a new one, for as long as the caller asked."""
        application, name = request.path
        reveal, etags = request.query_flag("reveal"), request.if_none_match_tags()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + request.query_seconds("wait", MAX_LONG_POLL_SECONDS)
        while True:
            generation = self._feed.generation
            config = await self._configs.get_response(request.call, application, name, etags, encode_config_answer, reveal=reveal)
            if config.is_provisional:
                deadline = min(deadline, loop.time() + OFFLINE_LONG_POLL_SECONDS)
            if config.body is not None or not await self._feed.wait(application, generation, deadline - loop.time()):
                return self._config_response(config)
            request = await request.reidentify_caller()

    @staticmethod
    def _config_response(config: ConfigResponse) -> Response:
        etag = b"etag", config.etag.encode()
        headers = (etag, PROVISIONAL_HEADER) if config.is_provisional else (etag,)
        return Response(b"", 304, headers=headers) if config.body is None else Response(config.body, headers=headers)

    @route(
        "PUT",
        "/v1/applications/{application}/config/{config}",
        "Replace a configuration",
        "change configuration",
        query=(DRY_RUN_PARAMETER,),
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, ConfigDeleted, ConfigNotFound),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
    )
    async def put_config(self, request: Request, body: ConfigBody) -> schemas.ConfigWritten:
        application, name = request.path
        values = ciphertexts_from_body(request, body.ciphertexts, "properties", body.properties) or body.properties
        if values is None and not body.generate and not body.expires:
            raise InvalidValue("the body has neither properties nor ciphertexts", next_step="give one of them, or generate")
        options = WriteOptions(
            body.if_version,
            merge=body.merge or values is None,
            must_exist=values is None and not body.generate,
            generate=body.generate,
            dates=parse_field_dates(body.expires),
        )
        dry_run, former = request.query_flag("dry_run"), list[str]()
        version, changes, _unused, others, *_rest = await self._writer.put(
            request.call, application, name, values or {}, options, dry_run=dry_run
        )
        if dry_run and values and (fields := [*changes.added, *changes.changed]):
            planned = PlannedWrite(application, "config", name, values, partial(config_place, application, name), fields)
            former = await self._find_former(request.call, planned)
        return schemas.ConfigWritten(
            version=version,
            changes=schemas.Changes(added=changes.added, changed=changes.changed, removed=changes.removed),
            new_dates=fields_of_date_changes(others),
            former_values=former,
        )

    @route(
        "DELETE",
        "/v1/applications/{application}/config/{config}",
        "Delete a configuration",
        "change configuration",
        query=(DRY_RUN_PARAMETER,),
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def delete_config(self, request: Request) -> Deleted:
        application, name = request.path
        version = await self._writer.delete(request.call, application, name, dry_run=request.query_flag("dry_run"))
        return Deleted(version=version)


def _expiry_times(notes: ConfigNotes, fields: Collection[str]) -> dict[str, str]:
    return {field: format_unix_time(each.at) for field, each in notes.expiries().items() if field in fields}


def _config_summary_answer(entry: ConfigSummary) -> schemas.ConfigLine:
    return schemas.ConfigLine(
        name=entry.name,
        version=entry.version,
        updated_at=format_timestamp(entry.updated_at),
        fields=list(entry.fields),
        expires=_expiry_times(entry.notes, entry.fields),
    )


def _config_answer(config: DecryptedConfig) -> schemas.Config:
    return schemas.Config(
        application=config.record.application,
        name=config.record.name,
        version=config.record.version,
        updated_at=format_timestamp(config.record.updated_at),
        key_id=config.key_id,
        properties=config.properties,
        masked=config.masked,
        cached_at=format_timestamp(config.cached_at),
        expires=_expiry_times(config.record.notes, [*config.properties, *config.masked]),
        rank=None if config.rank is None else list(config.rank),
    )


def encode_config_answer(config: DecryptedConfig) -> bytes:
    return msgspec.json.encode(_config_answer(config))


def ciphertexts_from_body(
    request: Request, ciphertexts: dict[str, str] | None, name: str, values: dict[str, str] | None
) -> Ciphertexts | None:
    """The ciphertexts of a body, or None if it has plain values. Refuses a body that has both. `name` is what the error message
    calls the plain values.

    Raises BodyTooLarge if the plain values are so long that their ciphertexts would not fit into a body.
    """
    if ciphertexts is None:
        if len(request.body) > MAX_REQUEST_BODY_BYTES:
            raise body_too_large_error(MAX_REQUEST_BODY_BYTES)
        return None
    if values is not None:
        raise InvalidValue(f"the body has both {name} and ciphertexts", next_step="give one of them")
    return Ciphertexts(ciphertexts)
