"""Reads and writes configurations as secrets of OpenBao's KV engine, version 2."""

from collections.abc import Awaitable, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import TypeVar, cast

import msgspec

from ssod.api.handler import Request
from ssod.api.response import Response, encode_json
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, OPEN_TO_ANYBODY, WRITE_ERRORS, QueryParameter
from ssod.api.routing import route
from ssod.applications.config_reader import ConfigReader
from ssod.applications.config_routes import encode_config_answer
from ssod.applications.config_writer import ConfigWriter
from ssod.core.durations import format_timestamp
from ssod.core.history import Version
from ssod.core.limits import OPENBAO_AGENT_REFRESH_SECONDS
from ssod.db.entry_writer import WriteOptions
from ssod.errors import ConfigNotFound, VersionConflict, VersionNotFound
from ssod.history.service import HistoryService
from ssod.openbao import schemas
from ssod.openbao.kv_engine import KvEngineRoutes
from ssod.openbao.kv_metadata import listed_versions, version_times
from ssod.openbao.parameters import lenient_body_decoder, openbao_answer, query_count

T = TypeVar("T")

KV_VERSION_PARAMETER = QueryParameter("version", int, "The version; 0 for the newest. Only administrators can read an old one.")

# Clients search an error for these words.
CAS_MISMATCH_MESSAGE = "check-and-set parameter did not match the current version"

# A deleted version has status 404 and a body, so it needs its own response.
ReadResult = schemas.Answer[schemas.KvSecret] | Response

_decode_secret_body = lenient_body_decoder(schemas.SecretBody)
_decode_patch_body = lenient_body_decoder(schemas.PatchBody)


class _NativeConfigAnswer(msgspec.Struct):
    """The members of ssod's own answer that are used here."""

    version: int
    updated_at: str
    properties: msgspec.Raw
    masked: msgspec.Raw
    cached_at: str | None


_config_answer_decoder = msgspec.json.Decoder(_NativeConfigAnswer)


class OpenBaoKvRoutes(KvEngineRoutes):
    """A read returns the data of `GET /v1/applications/A/config/C?reveal=true` in another form."""

    def __init__(self, configs: ConfigReader, writer: ConfigWriter, history: HistoryService) -> None:
        self._configs = configs
        self._writer = writer
        self._history = history

    @route(
        "GET",
        "/v1/kv/{application}/data/{config}",
        "Read a configuration with every value; audited as a disclosure",
        "reveal configuration",
        query=(KV_VERSION_PARAMETER,),
        problems=(*APPLICATION_ERRORS, ConfigNotFound, VersionNotFound, *DECRYPT_ERRORS),
    )
    def read(self, request: Request) -> ReadResult | Awaitable[ReadResult]:
        """Agents repeat this request all the time. To be fast, it uses a coroutine only if it must wait."""
        application, name = request.path
        number = query_count(request, "version") if request.query else 0
        config = self._configs.cached_response(request.call, application, name, (), reveal=True, version=number)
        if config is None or config.body is None:
            return self._read_uncached(request, number)
        return _kv_secret_answer(request, _config_answer_decoder.decode(config.body))

    async def _read_uncached(self, request: Request, number: int) -> ReadResult:
        found = await self._read_version(request, number, reveal=True)
        if isinstance(found, Version):
            return _absent_version_response(request, {"data": None, "metadata": _version_metadata(found)})
        return _kv_secret_answer(request, found)

    @route(
        "GET",
        "/v1/kv/{application}/subkeys/{config}",
        "Show which fields a configuration has, without their values",
        "read configuration",
        query=(KV_VERSION_PARAMETER, QueryParameter("depth", int, "It has no effect, because a value has no parts.")),
        problems=(*APPLICATION_ERRORS, ConfigNotFound, VersionNotFound, *DECRYPT_ERRORS),
    )
    async def read_subkeys(self, request: Request) -> schemas.Answer[schemas.Subkeys] | Response:
        found = await self._read_version(request, query_count(request, "version"), reveal=False)
        if isinstance(found, Version):
            return _absent_version_response(request, {"subkeys": None, "metadata": _version_metadata(found)})
        fields = sorted([*msgspec.json.decode(found.properties), *msgspec.json.decode(found.masked)])
        return _config_answer(
            request, found, schemas.Subkeys(dict.fromkeys(fields), schemas.Metadata(found.version, found.updated_at))
        )

    async def _read_version(self, request: Request, number: int, *, reveal: bool) -> _NativeConfigAnswer | Version:
        """The configuration, or its entry in the history if this version is deleted or destroyed. 0 is the newest version."""
        application, name = request.path
        with suppress(ConfigNotFound):
            if not number or number == await self._configs.current_version(request.call, application, name, number):
                response = await self._configs.get_response(
                    request.call, application, name, (), encode_config_answer, reveal=reveal
                )
                config = _config_answer_decoder.decode(cast("bytes", response.body))
                if number in (0, config.version):  # a write may have replaced it meanwhile
                    return config
        version = await self._find_version(request, number)
        if version is None:
            raise VersionNotFound(f"{application}/{name} does not have this version")
        if version.state != "kept":
            return version
        old = await self._history.get_config_version(request.call, application, name, version.number, reveal=reveal)
        return _config_answer_decoder.decode(encode_config_answer(old))

    async def _find_version(self, request: Request, number: int) -> Version | None:
        """The version with this number, or the newest one for 0. None if the metadata does not list it, or if it is current."""
        history = await self._history.config_versions(request.call, *request.path)
        number = number or history.versions[0].number
        return next((each for each in listed_versions(history) if each.number == number and each.state != "current"), None)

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
        return await self._put(request, body.data, _write_options(body.options), ignored)

    @route(
        "PATCH",
        "/v1/kv/{application}/data/{config}",
        "Change some fields of a configuration",
        "change configuration",
        body=schemas.PatchBody,
        problems=(*APPLICATION_ERRORS, ConfigNotFound, *WRITE_ERRORS),
    )
    async def patch(self, request: Request) -> schemas.Answer[schemas.Metadata] | Response:
        body, ignored = _decode_patch_body(request.body)
        values = {field: value for field, value in body.data.items() if value is not None}
        options = _write_options(body.options)._replace(merge=True, remove=body.data.keys() - values.keys(), must_exist=True)
        try:
            return await self._put(request, values, options, ignored)
        except ConfigNotFound:
            newest = await self._find_version(request, 0)
            if newest is None:
                raise
            if options.if_version not in {None, newest.number}:
                raise VersionConflict(CAS_MISMATCH_MESSAGE) from None
            return _absent_version_response(request, _version_metadata(newest))

    async def _put(
        self, request: Request, values: dict[str, str], options: WriteOptions, ignored: Sequence[str]
    ) -> schemas.Answer[schemas.Metadata]:
        application, name = request.path
        try:
            written = await self._writer.put(request.call, application, name, values, options, dry_run=False)
        except VersionConflict:
            raise VersionConflict(CAS_MISMATCH_MESSAGE) from None
        return openbao_answer(request, schemas.Metadata(written.version, format_timestamp(written.updated_at)), ignored)

    @route(
        "GET",
        "/v1/secret/data/{application}",
        "Always absent: an application is a folder",
        OPEN_TO_ANYBODY,
        problems=(ConfigNotFound,),
    )
    def refuse_folder_read(self, request: Request) -> schemas.Answer[schemas.KvSecret]:
        raise ConfigNotFound(f"{request.path[0]} is not a configuration", next_step="read secret/APPLICATION/CONFIGURATION")


def _write_options(options: schemas.Options | None) -> WriteOptions:
    return WriteOptions() if options is None or options.cas is None else WriteOptions(int(options.cas), is_cas=True)


def _version_metadata(version: Version) -> schemas.Metadata:
    return schemas.Metadata(version.number, **msgspec.structs.asdict(version_times(version)))


def _absent_version_response(request: Request, data: object) -> Response:
    """By `data`, clients tell a deleted or destroyed version from one that has never existed."""
    return Response(encode_json(msgspec.structs.asdict(openbao_answer(request, data)) | {"errors": []}), HTTPStatus.NOT_FOUND)


def _kv_secret_answer(request: Request, config: _NativeConfigAnswer) -> schemas.Answer[schemas.KvSecret]:
    secret = schemas.KvSecret(cast("dict[str, str]", config.properties), schemas.Metadata(config.version, config.updated_at))
    return _config_answer(request, config, secret)


def _config_answer(request: Request, config: _NativeConfigAnswer, data: T) -> schemas.Answer[T]:
    answer = openbao_answer(request, data)
    answer.lease_duration = OPENBAO_AGENT_REFRESH_SECONDS
    if config.cached_at:
        warning = f"the SSO database cannot be reached, or has lost changes; this was current at {config.cached_at}"
        answer.warnings = [warning, *(answer.warnings or ())]
    return answer
