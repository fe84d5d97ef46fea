"""Serves configurations as secrets of OpenBao's KV engine, version 2. The engine `kv/APPLICATION` contains one application, and the
engine `secret` contains all applications.
"""

from __future__ import annotations

from collections.abc import Awaitable
from contextlib import suppress
from http import HTTPStatus
from typing import Annotated, cast

import msgspec

from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, APPLICATION_ERRORS, DECRYPT_ERRORS, WRITE_ERRORS, QueryParameter, RouteSpec
from ssod.applications.configs import ConfigService
from ssod.applications.routes import encode_config
from ssod.applications.service import ApplicationService
from ssod.core.limits import AGENT_SECONDS
from ssod.db.records import ConfigEntry
from ssod.errors import ApplicationNotFound, ConfigNotFound, DatabaseUnavailable, Malformed, NotSupported, VersionConflict
from ssod.openbao import schemas as d
from ssod.schemas.base import format_timestamp

VERSION = QueryParameter("version", Annotated[int, msgspec.Meta(ge=0)], "The newest version, or 0 for that.")
LIST = QueryParameter("list", str, "Clients set it to `true`. Here it changes nothing.")

_DELETE = RouteSpec(
    "Delete a configuration, if it is there", "change configuration", None, problems=(ApplicationNotFound,), openbao=True
)


class _Own(msgspec.Struct):
    """The members of ssod's own answer that are used here."""

    version: int
    updated_at: str
    properties: msgspec.Raw
    cached_at: str | None


_own = msgspec.json.Decoder(_Own)


class OpenBaoKvRoutes:
    """A read returns the data of `GET /v1/applications/A/config/C?reveal=true` in another form."""

    def __init__(self, applications: ApplicationService, configurations: ConfigService) -> None:
        self._applications = applications
        self._configurations = configurations
        self._body = body_decoder(d.SecretBody)
        self._patch_body = body_decoder(d.PatchBody)
        self._metadata_body = body_decoder(d.MetadataBody)

    def routes(self) -> list[Route]:
        return [
            *self._routes("/v1/kv/{application}/data", "/v1/kv/{application}/metadata"),
            *self._routes("/v1/secret/data/{application}", "/v1/secret/metadata/{application}"),
            Route(
                "GET",
                "/v1/secret/metadata",
                self.list_applications,
                RouteSpec(
                    "List the applications that the caller may see, as folders",
                    ANYBODY,
                    d.Answer[d.Keys],
                    query=(LIST,),
                    problems=(ConfigNotFound, DatabaseUnavailable),
                    openbao=True,
                ),
            ),
            Route(
                "GET",
                "/v1/secret/data/{application}",
                self.read_application,
                RouteSpec(
                    "Always absent: an application is a folder",
                    ANYBODY,
                    d.Answer[d.KvSecret],
                    problems=(ConfigNotFound,),
                    openbao=True,
                ),
            ),
        ]

    def _routes(self, data: str, metadata: str) -> list[Route]:
        return [
            Route(
                "GET",
                data + "/{config}",
                self.read,
                RouteSpec(
                    "Read a configuration with every value; audited as a disclosure",
                    "reveal configuration",
                    d.Answer[d.KvSecret],
                    query=(VERSION,),
                    problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS),
                    openbao=True,
                ),
                fast=True,
            ),
            Route(
                "POST",
                data + "/{config}",
                self.write,
                RouteSpec(
                    "Create or replace a configuration",
                    "change configuration",
                    d.Answer[d.Metadata],
                    d.SecretBody,
                    problems=(*APPLICATION_ERRORS, *WRITE_ERRORS),
                    openbao=True,
                ),
            ),
            Route(
                "PATCH",
                data + "/{config}",
                self.patch,
                RouteSpec(
                    "Change some fields of a configuration",
                    "change configuration",
                    d.Answer[d.Metadata],
                    d.PatchBody,
                    problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS, *WRITE_ERRORS),
                    openbao=True,
                ),
            ),
            *(Route("DELETE", path + "/{config}", self.delete, _DELETE) for path in (data, metadata)),
            Route(
                "GET",
                metadata,
                self.list_configurations,
                RouteSpec(
                    "List the configurations of an application",
                    "list configuration",
                    d.Answer[d.Keys],
                    query=(LIST,),
                    problems=(ApplicationNotFound, ConfigNotFound),
                    openbao=True,
                ),
            ),
            Route(
                "GET",
                metadata + "/{config}",
                self.show_metadata,
                RouteSpec(
                    "Show the version of a configuration",
                    "list configuration",
                    d.Answer[d.SecretMetadata],
                    query=(LIST,),
                    problems=(ApplicationNotFound, ConfigNotFound),
                    openbao=True,
                ),
            ),
            Route(
                "POST",
                metadata + "/{config}",
                self.keep_settings,
                RouteSpec(
                    "Accept the settings that every configuration has, and refuse others",
                    "list configuration",
                    None,
                    d.MetadataBody,
                    problems=(ApplicationNotFound, ConfigNotFound),
                    openbao=True,
                ),
            ),
        ]

    # Agents repeat these requests all the time. To be fast, their handlers use a coroutine only if they must wait.

    def read(self, request: Request) -> Response | Awaitable[Response]:
        application, name = request.path
        wanted = _version(request)
        found = self._configurations.cached_response(request.call, application, name, (), reveal=True)
        if found is None or found.body is None:
            return self._read(request, wanted)
        return _secret(request, found.body, wanted)

    async def _read(self, request: Request, wanted: int) -> Response:
        application, name = request.path
        found = await self._configurations.get_response(request.call, application, name, (), encode_config, reveal=True)
        return _secret(request, cast("bytes", found.body), wanted)

    async def write(self, request: Request) -> Response:
        body = self._body(request.body)
        return await self._put(request, body.data, _expected(body.options))

    async def patch(self, request: Request) -> Response:
        """Change some fields, by reading the configuration and writing all fields back. The audit log records both."""
        body = self._patch_body(request.body)
        application, name = request.path
        found = await self._configurations.get(request.call, application, name, reveal=True)
        expected = _expected(body.options)
        if expected not in {None, found.record.version}:
            raise VersionConflict(
                f"the configuration is at version {found.record.version}, and version {expected} was expected",
                next_step="read it again and repeat the change",
            )
        fields = {field: value for field, value in (found.properties | body.data).items() if value is not None}
        return await self._put(request, fields, found.record.version)

    async def _put(self, request: Request, fields: dict[str, str], expected: int | None) -> Response:
        application, name = request.path
        await self._configurations.put(request.call, application, name, fields, expected, dry_run=False)
        entry = await self._entry(request)
        return json_response(
            d.Answer(
                request_id=request.call.tracking_id,
                data=d.Metadata(entry.version, format_timestamp(entry.updated_at)),
            )
        )

    async def delete(self, request: Request) -> Response:
        application, name = request.path
        with suppress(ConfigNotFound):  # clients expect success, even if there is nothing to delete
            await self._configurations.delete(request.call, application, name, dry_run=False)
        return Response(b"", HTTPStatus.NO_CONTENT)

    def read_application(self, request: Request) -> Response:
        raise ConfigNotFound(f"{request.path[0]} is no configuration", next_step="read secret/APPLICATION/CONFIGURATION")

    async def list_applications(self, request: Request) -> Response:
        return _keys(request, [f"{each.name}/" for each in await self._applications.list_visible(request.call.caller)])

    async def list_configurations(self, request: Request) -> Response:
        return _keys(request, [each.name for each in await self._configurations.list_configs(request.call, request.path[0])])

    async def show_metadata(self, request: Request) -> Response:
        entry = await self._entry(request)
        if "list" in request.query:
            return _keys(request, [])  # a configuration has nothing below it
        time = format_timestamp(entry.updated_at)
        versions = {str(entry.version): d.VersionTimes(time)}
        return json_response(
            d.Answer(request_id=request.call.tracking_id, data=d.SecretMetadata(entry.version, entry.version, time, time, versions))
        )

    async def keep_settings(self, request: Request) -> Response:
        """Accept settings that change nothing. Terraform sends back the settings that it has read when it changes a secret."""
        body = self._metadata_body(request.body)
        if (
            body.max_versions not in {None, 0, 1, "0", "1"}
            or body.cas_required not in {None, False, "false"}
            or body.delete_version_after not in {None, 0, "0", "0s"}
            or body.custom_metadata
        ):
            raise NotSupported(
                "a configuration has one version and no settings",
                next_step="leave out max_versions, cas_required, delete_version_after and custom_metadata",
            )
        await self._entry(request)
        return Response(b"", HTTPStatus.NO_CONTENT)

    async def _entry(self, request: Request) -> ConfigEntry:
        application, name = request.path
        for each in await self._configurations.list_configs(request.call, application):
            if each.name == name:
                return each
        raise ConfigNotFound(f"application {application} has no configuration {name!r}", next_step="list them")


def _expected(options: d.Options | None) -> int | None:
    """The version that the client wants to replace. None if it can be any version."""
    return None if options is None or options.cas is None else int(options.cas)


def _version(request: Request) -> int:
    """The requested version; 0 for the newest."""
    try:
        version = int(request.query.get("version") or "0")
    except ValueError:
        version = -1
    if version < 0:
        raise Malformed("version is a number, and not negative")
    return version


def _secret(request: Request, body: bytes, wanted: int) -> Response:
    own = _own.decode(body)
    if wanted > own.version:
        raise ConfigNotFound(f"there is no version {wanted} yet", next_step="read the newest one")
    if wanted not in {0, own.version}:
        raise NotSupported(
            f"version {wanted} is not there any more: ssod keeps the newest one alone, which is {own.version}",
            next_step="read it without a version",
        )
    warnings = [f"the SSO database cannot be reached; this was right at {own.cached_at}"] if own.cached_at else None
    secret = d.KvSecret(cast("dict[str, str]", own.properties), d.Metadata(own.version, own.updated_at))
    return json_response(
        d.Answer(request_id=request.call.tracking_id, data=secret, lease_duration=AGENT_SECONDS, warnings=warnings)
    )


def _keys(request: Request, keys: list[str]) -> Response:
    if not keys:
        raise ConfigNotFound("there is nothing below this path")
    return json_response(d.Answer(request_id=request.call.tracking_id, data=d.Keys(sorted(keys))))
