"""Serves configurations as secrets of OpenBao's KV engine, version 2."""

from collections.abc import Awaitable, Sequence
from contextlib import suppress
from typing import cast

import msgspec

from ssod.api.app import Request
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, OPEN_TO_ANYBODY, WRITE_ERRORS, QueryParameter
from ssod.api.routing import route
from ssod.applications.config_repository import WriteOptions
from ssod.applications.config_routes import encode_config_answer
from ssod.applications.config_writer import ConfigWriter
from ssod.applications.configs import ConfigService
from ssod.core.limits import OPENBAO_AGENT_REFRESH_SECONDS
from ssod.errors import (
    ApplicationNotFound,
    ConfigNotFound,
    OpenBaoFeatureNotSupported,
    VersionConflict,
)
from ssod.openbao import schemas
from ssod.openbao.kv_engine import KvEngineRoutes
from ssod.openbao.kv_metadata import require_config_entry
from ssod.openbao.parameters import lenient_body_decoder, openbao_answer, query_count
from ssod.schemas.base import format_timestamp

KV_VERSION_PARAMETER = QueryParameter("version", int, "The newest version, or 0 for that.")

# Clients search an error for these words.
CAS_MISMATCH_MESSAGE = "check-and-set parameter did not match the current version"

_decode_secret_body = lenient_body_decoder(schemas.SecretBody)
_decode_patch_body = lenient_body_decoder(schemas.PatchBody)


class _NativeConfigAnswer(msgspec.Struct):
    """The members of ssod's own answer that are used here."""

    version: int
    updated_at: str
    properties: msgspec.Raw
    cached_at: str | None


_config_answer_decoder = msgspec.json.Decoder(_NativeConfigAnswer)


class OpenBaoKvRoutes(KvEngineRoutes):
    """A read returns the data of `GET /v1/applications/A/config/C?reveal=true` in another form."""

    def __init__(self, configs: ConfigService, writer: ConfigWriter) -> None:
        self._writer = writer
        self._configs = configs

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
        version = query_count(request, "version")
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
        body=schemas.SecretBody,
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS),
    )
    async def write(self, request: Request) -> schemas.Answer[schemas.Metadata]:
        body, ignored = _decode_secret_body(request.body)
        return await self._put_config(request, body.data, _expected_cas_version(body.options), ignored)

    @route(
        "PATCH",
        "/v1/kv/{application}/data/{config}",
        "Change some fields of a configuration",
        "change configuration",
        body=schemas.PatchBody,
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS, *WRITE_ERRORS),
    )
    async def patch(self, request: Request) -> schemas.Answer[schemas.Metadata]:
        """Change some fields, by reading the configuration and writing all fields back. The audit log records both."""
        body, ignored = _decode_patch_body(request.body)
        application, name = request.path
        config = await self._configs.get(request.call, application, name, reveal=True)
        expected = _expected_cas_version(body.options)
        if expected not in {None, config.record.version}:
            raise VersionConflict(CAS_MISMATCH_MESSAGE)
        fields = {field: value for field, value in (config.properties | body.data).items() if value is not None}
        return await self._put_config(request, fields, config.record.version, ignored)

    async def _put_config(
        self, request: Request, fields: dict[str, str], expected: int | None, ignored: Sequence[str]
    ) -> schemas.Answer[schemas.Metadata]:
        application, name = request.path
        try:
            await self._writer.put(request.call, application, name, fields, WriteOptions(expected), dry_run=False)
        except VersionConflict:
            raise VersionConflict(CAS_MISMATCH_MESSAGE) from None
        entry = await require_config_entry(self._configs, request)
        return openbao_answer(request, schemas.Metadata(entry.version, format_timestamp(entry.updated_at)), ignored)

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
            await self._writer.delete(request.call, application, name, dry_run=False)

    @route(
        "GET",
        "/v1/secret/data/{application}",
        "Always absent: an application is a folder",
        OPEN_TO_ANYBODY,
        problems=(ConfigNotFound,),
    )
    def refuse_folder_read(self, request: Request) -> schemas.Answer[schemas.KvSecret]:
        raise ConfigNotFound(f"{request.path[0]} is not a configuration", next_step="read secret/APPLICATION/CONFIGURATION")


def _expected_cas_version(options: schemas.Options | None) -> int | None:
    """The version that the client wants to replace. None if it can be any version."""
    return None if options is None or options.cas is None else int(options.cas)


def _kv_secret_answer(request: Request, body: bytes, version: int) -> schemas.Answer[schemas.KvSecret]:
    config = _config_answer_decoder.decode(body)
    if version > config.version:
        raise ConfigNotFound(f"there is no version {version} yet", next_step="read the newest one")
    if version not in {0, config.version}:
        raise OpenBaoFeatureNotSupported(
            f"version {version} no longer exists: ssod keeps only the newest version, which is {config.version}",
            next_step="read it without a version",
        )
    secret = schemas.KvSecret(cast("dict[str, str]", config.properties), schemas.Metadata(config.version, config.updated_at))
    answer = openbao_answer(request, secret)
    answer.lease_duration = OPENBAO_AGENT_REFRESH_SECONDS
    if config.cached_at:
        answer.warnings = [f"the SSO database cannot be reached; this was current at {config.cached_at}", *(answer.warnings or ())]
    return answer
