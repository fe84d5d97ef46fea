"""Routes for the configurations of an application."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable

import msgspec

from ssod.api.app import Request
from ssod.api.request_body import body_too_large
from ssod.api.requests import ConfigBody
from ssod.api.response import Response
from ssod.api.route_spec import (
    APPLICATION_ERRORS,
    DECRYPT_ERRORS,
    DRY_RUN,
    WAIT,
    WRITE_ERRORS,
    QueryParameter,
)
from ssod.api.routing import RouteGroup, route
from ssod.applications.ciphertexts import Ciphertexts
from ssod.applications.configs import ConfigResponse, ConfigService, Configuration
from ssod.core.limits import BODY_BYTES, SEALED_BODY_BYTES, WAIT_SECONDS
from ssod.db.records import ConfigEntry
from ssod.errors import (
    ApplicationNotFound,
    ConfigNotFound,
    InvalidValue,
)
from ssod.node.context import Component, Context
from ssod.schemas import applications as schemas
from ssod.schemas.base import Deleted, format_timestamp

REVEAL = QueryParameter("reveal", bool, "Every value, also of masked fields; audited as a disclosure.")


class ConfigRoutes(Component, RouteGroup):
    def __init__(self, context: Context, configs: ConfigService) -> None:
        super().__init__(context)
        self._configs = configs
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
        return schemas.Configs(configs=[_config_line(each) for each in entries])

    @route(
        "GET",
        "/v1/applications/{application}/config/{config}",
        "Read a configuration",
        "read configuration",
        answer=schemas.Config,
        query=(REVEAL, WAIT),
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS),
        conditional=True,
        cancel_on_disconnect=True,
        fast=True,
    )
    def get_config(self, request: Request) -> Response | Awaitable[Response]:
        application, name = request.path
        reveal, etags, wait = request.flag("reveal"), request.entity_tags(), request.seconds("wait", WAIT_SECONDS)
        config = self._configs.cached_response(request.call, application, name, etags, reveal=reveal)
        if config is None or (config.body is None and wait):
            return self._wait_for_config(request)
        return self._config_response(config)

    async def _wait_for_config(self, request: Request) -> Response:
        """If the caller already has the newest version, wait for a new one, for as long as the caller asked."""
        application, name = request.path
        reveal, etags = request.flag("reveal"), request.entity_tags()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + request.seconds("wait", WAIT_SECONDS)
        while True:
            generation = self._feed.generation
            config = await self._configs.get_response(request.call, application, name, etags, encode_config, reveal=reveal)
            if config.body is not None or not await self._feed.wait(application, generation, deadline - loop.time()):
                return self._config_response(config)
            request = await request.reidentify()

    @staticmethod
    def _config_response(config: ConfigResponse) -> Response:
        headers = ((b"etag", config.etag.encode()),)
        return Response(b"", 304, headers=headers) if config.body is None else Response(config.body, headers=headers)

    @route(
        "PUT",
        "/v1/applications/{application}/config/{config}",
        "Replace a configuration",
        "change configuration",
        query=(DRY_RUN,),
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS),
        max_body_bytes=SEALED_BODY_BYTES,
    )
    async def put_config(self, request: Request, body: ConfigBody) -> schemas.ConfigWritten:
        application, name = request.path
        values = get_ciphertexts(request, body.ciphertexts, "properties", body.properties) or body.properties
        if values is None:
            raise InvalidValue("the body has neither properties nor ciphertexts", next_step="give one of them")
        version, changes = await self._configs.put(
            request.call, application, name, values, body.if_version, dry_run=request.flag("dry_run")
        )
        field_changes = schemas.Changes(added=changes.added, changed=changes.changed, removed=changes.removed)
        return schemas.ConfigWritten(version=version, changes=field_changes)

    @route(
        "DELETE",
        "/v1/applications/{application}/config/{config}",
        "Delete a configuration",
        "change configuration",
        query=(DRY_RUN,),
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def delete_config(self, request: Request) -> Deleted:
        application, name = request.path
        version = await self._configs.delete(request.call, application, name, dry_run=request.flag("dry_run"))
        return Deleted(version=version)


def _config_line(entry: ConfigEntry) -> schemas.ConfigLine:
    updated_at = format_timestamp(entry.updated_at)
    return schemas.ConfigLine(name=entry.name, version=entry.version, updated_at=updated_at, fields=list(entry.fields))


def encode_config(config: Configuration) -> bytes:
    return msgspec.json.encode(
        schemas.Config(
            application=config.record.application,
            name=config.record.name,
            version=config.record.version,
            updated_at=format_timestamp(config.record.updated_at),
            key_id=config.key_id,
            properties=config.properties,
            masked=config.masked,
            cached_at=format_timestamp(config.cached_at),
        )
    )


def get_ciphertexts(
    request: Request, ciphertexts: dict[str, str] | None, name: str, values: dict[str, str] | None
) -> Ciphertexts | None:
    """The ciphertexts of a body, or None if it has plain values. Refuses a body that has both. `name` is what the error message
    calls the plain values.

    Raises BodyTooLarge if the plain values are so long that their ciphertexts would not fit into a body.
    """
    if ciphertexts is None:
        if len(request.body) > BODY_BYTES:
            raise body_too_large(BODY_BYTES)
        return None
    if values is not None:
        raise InvalidValue(f"the body has both {name} and ciphertexts", next_step="give one of them")
    return Ciphertexts(ciphertexts)
