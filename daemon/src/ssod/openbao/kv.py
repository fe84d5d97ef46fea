"""Serves configurations as secrets of OpenBao's KV engine, version 2. The engine `kv/APPLICATION` contains one application, and the
engine `secret` contains all applications.
"""

import re
from collections.abc import Awaitable
from contextlib import suppress
from typing import Annotated, cast

import msgspec

from ssod.api.app import Request, Route
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, OPEN_TO_ANYBODY, WRITE_ERRORS, QueryParameter
from ssod.api.routing import route
from ssod.applications.config_routes import encode_config_answer
from ssod.applications.configs import ConfigService
from ssod.applications.service import ApplicationService
from ssod.core.limits import OPENBAO_AGENT_REFRESH_SECONDS
from ssod.db.records import ConfigEntry
from ssod.errors import (
    ApplicationNotFound,
    ConfigNotFound,
    DatabaseUnavailable,
    MalformedRequest,
    OpenBaoFeatureNotSupported,
    VersionConflict,
)
from ssod.openbao import schemas
from ssod.openbao.app import OpenBaoRoutes
from ssod.schemas.base import format_timestamp

KV_VERSION_PARAMETER = QueryParameter("version", Annotated[int, msgspec.Meta(ge=0)], "The newest version, or 0 for that.")
KV_LIST_PARAMETER = QueryParameter("list", str, "Clients set it to `true`. Here it changes nothing.")

_KV_ENGINE_PATH_PATTERN = re.compile(r"/v1/kv/\{application\}/(data|metadata)")


class _NativeConfigAnswer(msgspec.Struct):
    """The members of ssod's own answer that are used here."""

    version: int
    updated_at: str
    properties: msgspec.Raw
    cached_at: str | None


_config_answer_decoder = msgspec.json.Decoder(_NativeConfigAnswer)


class OpenBaoKvRoutes(OpenBaoRoutes):
    """A read returns the data of `GET /v1/applications/A/config/C?reveal=true` in another form."""

    def __init__(self, applications: ApplicationService, configs: ConfigService) -> None:
        self._applications = applications
        self._configs = configs

    def routes(self) -> list[Route]:
        """Each route of the engine `kv/APPLICATION` also exists in the engine `secret`."""
        routes = super().routes()
        in_kv = [each for each in routes if _KV_ENGINE_PATH_PATTERN.match(each.path)]
        in_secret = [each._replace(path=_KV_ENGINE_PATH_PATTERN.sub(r"/v1/secret/\1/{application}", each.path)) for each in in_kv]
        return [*in_kv, *in_secret, *(each for each in routes if each not in in_kv)]

    # Agents repeat these requests all the time. To be fast, their handlers use a coroutine only if they must wait.

    @route(
        "GET",
        "/v1/kv/{application}/data/{config}",
        "Read a configuration with every value; audited as a disclosure",
        "reveal configuration",
        query=(KV_VERSION_PARAMETER,),
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS),
        fast=True,
    )
    def read(self, request: Request) -> schemas.Answer[schemas.KvSecret] | Awaitable[schemas.Answer[schemas.KvSecret]]:
        application, name = request.path
        version = _requested_kv_version(request)
        config = self._configs.cached_response(request.call, application, name, (), reveal=True)
        if config is None or config.body is None:
            return self._read_uncached(request, version)
        return _kv_secret_answer(request, config.body, version)

    async def _read_uncached(self, request: Request, version: int) -> schemas.Answer[schemas.KvSecret]:
        application, name = request.path
        config = await self._configs.get_response(request.call, application, name, (), encode_config_answer, reveal=True)
        return _kv_secret_answer(request, cast("bytes", config.body), version)

    @route(
        "POST",
        "/v1/kv/{application}/data/{config}",
        "Create or replace a configuration",
        "change configuration",
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS),
    )
    async def write(self, request: Request, body: schemas.SecretBody) -> schemas.Answer[schemas.Metadata]:
        return await self._put_config(request, body.data, _expected_cas_version(body.options))

    @route(
        "PATCH",
        "/v1/kv/{application}/data/{config}",
        "Change some fields of a configuration",
        "change configuration",
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS, *WRITE_ERRORS),
    )
    async def patch(self, request: Request, body: schemas.PatchBody) -> schemas.Answer[schemas.Metadata]:
        """Change some fields, by reading the configuration and writing all fields back. The audit log records both."""
        application, name = request.path
        config = await self._configs.get(request.call, application, name, reveal=True)
        expected = _expected_cas_version(body.options)
        if expected not in {None, config.record.version}:
            raise VersionConflict(
                f"the configuration is at version {config.record.version}, and version {expected} was expected",
                next_step="read it again and repeat the change",
            )
        fields = {field: value for field, value in (config.properties | body.data).items() if value is not None}
        return await self._put_config(request, fields, config.record.version)

    async def _put_config(self, request: Request, fields: dict[str, str], expected: int | None) -> schemas.Answer[schemas.Metadata]:
        application, name = request.path
        await self._configs.put(request.call, application, name, fields, expected, dry_run=False)
        entry = await self._require_config_entry(request)
        return schemas.Answer(
            request_id=request.call.tracking_id,
            data=schemas.Metadata(entry.version, format_timestamp(entry.updated_at)),
        )

    @route(
        "DELETE",
        "/v1/kv/{application}/data/{config}",
        "Delete a configuration, if it is there",
        "change configuration",
        problems=(ApplicationNotFound,),
    )
    @route(
        "DELETE",
        "/v1/kv/{application}/metadata/{config}",
        "Delete a configuration, if it is there",
        "change configuration",
        problems=(ApplicationNotFound,),
    )
    async def delete(self, request: Request) -> None:
        application, name = request.path
        with suppress(ConfigNotFound):  # clients expect success, even if there is nothing to delete
            await self._configs.delete(request.call, application, name, dry_run=False)

    @route(
        "GET",
        "/v1/kv/{application}/metadata",
        "List the configurations of an application",
        "list configuration",
        query=(KV_LIST_PARAMETER,),
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def list_configurations(self, request: Request) -> schemas.Answer[schemas.Keys]:
        return _kv_list_answer(request, [each.name for each in await self._configs.list_configs(request.call, request.path[0])])

    @route(
        "GET",
        "/v1/kv/{application}/metadata/{config}",
        "Show the version of a configuration",
        "list configuration",
        query=(KV_LIST_PARAMETER,),
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def show_metadata(self, request: Request) -> schemas.Answer[schemas.SecretMetadata] | schemas.Answer[schemas.Keys]:
        entry = await self._require_config_entry(request)
        if "list" in request.query:
            return _kv_list_answer(request, [])  # a configuration has nothing below it
        time = format_timestamp(entry.updated_at)
        versions = {str(entry.version): schemas.VersionTimes(time)}
        return schemas.Answer(
            request_id=request.call.tracking_id, data=schemas.SecretMetadata(entry.version, entry.version, time, time, versions)
        )

    @route(
        "POST",
        "/v1/kv/{application}/metadata/{config}",
        "Accept the settings that every configuration has, and refuse others",
        "list configuration",
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def accept_default_metadata(self, request: Request, body: schemas.MetadataBody) -> None:
        """Accept settings that change nothing. Terraform sends back the settings that it has read when it changes a secret."""
        if (
            body.max_versions not in {None, 0, 1, "0", "1"}
            or body.cas_required not in {None, False, "false"}
            or body.delete_version_after not in {None, 0, "0", "0s"}
            or body.custom_metadata
        ):
            raise OpenBaoFeatureNotSupported(
                "a configuration has one version and no settings",
                next_step="leave out max_versions, cas_required, delete_version_after and custom_metadata",
            )
        await self._require_config_entry(request)

    @route(
        "GET",
        "/v1/secret/metadata",
        "List the applications that the caller may see, as folders",
        OPEN_TO_ANYBODY,
        query=(KV_LIST_PARAMETER,),
        problems=(ConfigNotFound, DatabaseUnavailable),
    )
    async def list_applications(self, request: Request) -> schemas.Answer[schemas.Keys]:
        return _kv_list_answer(request, [f"{each.name}/" for each in await self._applications.list_visible(request.call.caller)])

    @route(
        "GET",
        "/v1/secret/data/{application}",
        "Always absent: an application is a folder",
        OPEN_TO_ANYBODY,
        problems=(ConfigNotFound,),
    )
    def refuse_folder_read(self, request: Request) -> schemas.Answer[schemas.KvSecret]:
        raise ConfigNotFound(f"{request.path[0]} is not a configuration", next_step="read secret/APPLICATION/CONFIGURATION")

    async def _require_config_entry(self, request: Request) -> ConfigEntry:
        application, name = request.path
        for each in await self._configs.list_configs(request.call, application):
            if each.name == name:
                return each
        raise ConfigNotFound(f"application {application} has no configuration {name!r}", next_step="list them")


def _expected_cas_version(options: schemas.Options | None) -> int | None:
    """The version that the client wants to replace. None if it can be any version."""
    return None if options is None or options.cas is None else int(options.cas)


def _requested_kv_version(request: Request) -> int:
    """The requested version; 0 for the newest."""
    try:
        version = int(request.query.get("version") or "0")
    except ValueError:
        version = -1
    if version < 0:
        raise MalformedRequest("version must be a number that is not negative")
    return version


def _kv_secret_answer(request: Request, body: bytes, version: int) -> schemas.Answer[schemas.KvSecret]:
    config = _config_answer_decoder.decode(body)
    if version > config.version:
        raise ConfigNotFound(f"there is no version {version} yet", next_step="read the newest one")
    if version not in {0, config.version}:
        raise OpenBaoFeatureNotSupported(
            f"version {version} no longer exists: ssod keeps only the newest version, which is {config.version}",
            next_step="read it without a version",
        )
    warnings = [f"the SSO database cannot be reached; this was current at {config.cached_at}"] if config.cached_at else None
    secret = schemas.KvSecret(cast("dict[str, str]", config.properties), schemas.Metadata(config.version, config.updated_at))
    return schemas.Answer(
        request_id=request.call.tracking_id, data=secret, lease_duration=OPENBAO_AGENT_REFRESH_SECONDS, warnings=warnings
    )


def _kv_list_answer(request: Request, keys: list[str]) -> schemas.Answer[schemas.Keys]:
    if not keys:
        raise ConfigNotFound("there is nothing below this path")
    return schemas.Answer(request_id=request.call.tracking_id, data=schemas.Keys(sorted(keys)))
