"""Routes for encryption, decryption, applications and their configurations."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from functools import partial

import msgspec

from ssod.api.app import Request
from ssod.api.request_body import body_too_large
from ssod.api.requests import ApplicationBody, ConfigBody, DecryptBatchBody, DecryptBody, EncryptBatchBody, EncryptBody
from ssod.api.response import Response
from ssod.api.route_spec import (
    ANYBODY,
    APPLICATION_ERRORS,
    DECRYPT_ERRORS,
    DRY_RUN,
    ENCRYPT_ERRORS,
    WAIT,
    WRITE_ERRORS,
    QueryParameter,
)
from ssod.api.routing import RouteGroup, retry_after, route
from ssod.applications.ciphertexts import Ciphertexts
from ssod.applications.configs import ConfigResponse, ConfigService, Configuration
from ssod.applications.encryption import EncryptionService
from ssod.applications.plan import ApplicationSpec
from ssod.applications.service import ApplicationService
from ssod.core.limits import BODY_BYTES, SEALED_BODY_BYTES, WAIT_SECONDS
from ssod.db.records import Application, ConfigEntry
from ssod.errors import (
    ApplicationIncomplete,
    ApplicationInUse,
    ApplicationNotFound,
    ConfigNotFound,
    DatabaseUnavailable,
    DataLoss,
    InvalidValue,
    MasterLost,
    VersionConflict,
)
from ssod.node.context import Component, Context
from ssod.schemas import applications as schemas
from ssod.schemas.base import Deleted, format_timestamp

REVEAL = QueryParameter("reveal", bool, "Every value, also of masked fields; audited as a disclosure.")
WITH_DATA = QueryParameter("with_data", bool, "Delete its configurations and mappings with it.")


class ApplicationRoutes(Component, RouteGroup):
    def __init__(
        self, context: Context, encryption: EncryptionService, applications: ApplicationService, configurations: ConfigService
    ) -> None:
        super().__init__(context)
        self._encryption = encryption
        self._applications = applications
        self._configurations = configurations
        self._feed = context.feed

    # Requests for one value are the most frequent ones. To be fast, their handlers use a coroutine only if they must wait.

    @route("POST", "/v1/encrypt", "Encrypt a value", "encrypt", problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS), fast=True)
    def encrypt(self, request: Request, body: EncryptBody) -> schemas.Ciphertext | Awaitable[schemas.Ciphertext]:
        application = self._authority.cached_application(body.application)
        if application is None:
            return retry_after(partial(self._authority.get_application, body.application), partial(self.encrypt, request, body))
        try:
            (ciphertext,) = self._encryption.encrypt(request.call, application, body.context, (body.plaintext,))
        except MasterLost:
            return retry_after(self._encryption.keyring_for_encryption, partial(self.encrypt, request, body))
        return schemas.Ciphertext(ciphertext)

    @route(
        "POST",
        "/v1/decrypt",
        "Decrypt a value",
        "decrypt",
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
        max_body_bytes=SEALED_BODY_BYTES,
        fast=True,
    )
    def decrypt(self, request: Request, body: DecryptBody) -> schemas.Plaintext | Awaitable[schemas.Plaintext]:
        application = self._authority.cached_application(body.application)
        if application is None:
            return retry_after(partial(self._authority.get_application, body.application), partial(self.decrypt, request, body))
        (plaintext,) = self._encryption.decrypt(request.call, application, body.context, (body.ciphertext,))
        return schemas.Plaintext(plaintext)

    @route("POST", "/v1/encrypt-batch", "Encrypt up to 1,000 values", "encrypt", problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS))
    async def encrypt_batch(self, request: Request, body: EncryptBatchBody) -> schemas.Ciphertexts:
        application = self._authority.cached_application(body.application) or await self._authority.get_application(
            body.application
        )
        if not self._node.is_attached:
            await self._encryption.keyring_for_encryption()
        return schemas.Ciphertexts(self._encryption.encrypt(request.call, application, body.context, body.plaintexts))

    @route(
        "POST",
        "/v1/decrypt-batch",
        "Decrypt up to 1,000 values: all, or none",
        "decrypt",
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
        max_body_bytes=SEALED_BODY_BYTES,
    )
    async def decrypt_batch(self, request: Request, body: DecryptBatchBody) -> schemas.Plaintexts:
        application = self._authority.cached_application(body.application) or await self._authority.get_application(
            body.application
        )
        return schemas.Plaintexts(self._encryption.decrypt(request.call, application, body.context, body.ciphertexts))

    @route("GET", "/v1/applications", "List the applications that the caller may see", ANYBODY, problems=(DatabaseUnavailable,))
    async def list_applications(self, request: Request) -> schemas.Applications:
        applications = await self._applications.list_visible(request.call.caller)
        return schemas.Applications(applications=[_application_answer(each) for each in applications])

    @route("GET", "/v1/applications/{application}", "Show an application", "read application", problems=(ApplicationNotFound,))
    async def show_application(self, request: Request) -> schemas.Application:
        return _application_answer(await self._applications.get(request.call, request.path[0]))

    @route(
        "PUT",
        "/v1/applications/{application}",
        "Create or change an application",
        "change application users",
        query=(DRY_RUN,),
        problems=(VersionConflict, DataLoss, ApplicationIncomplete, InvalidValue),
    )
    async def put_application(self, request: Request, body: ApplicationBody) -> schemas.ApplicationWritten:
        flags = {name: value for name, value in msgspec.structs.asdict(body.flags).items() if value is not None}
        application, plan = await self._applications.put(
            request.call,
            ApplicationSpec(
                request.path[0],
                body.description,
                body.contact,
                tuple(body.administrators),
                tuple(body.users),
                tuple(body.fields),
                body.enabled,
                body.type,
                flags,
            ),
            body.if_version,
            accept_loss=body.data_loss == "accept",
            dry_run=request.flag("dry_run"),
        )
        plan_answer = schemas.Plan(changes=plan.changes, destroys=plan.destroys)
        return schemas.ApplicationWritten(**msgspec.structs.asdict(_application_answer(application)), plan=plan_answer)

    @route(
        "DELETE",
        "/v1/applications/{application}",
        "Delete an application",
        "change application",
        query=(WITH_DATA, DRY_RUN),
        problems=(ApplicationNotFound, ApplicationInUse),
    )
    async def delete_application(self, request: Request) -> schemas.ApplicationDeleted:
        destroys = await self._applications.delete(
            request.call, request.path[0], with_data=request.flag("with_data"), dry_run=request.flag("dry_run")
        )
        return schemas.ApplicationDeleted(destroys=destroys)

    @route(
        "GET",
        "/v1/applications/{application}/config",
        "List the configurations of an application",
        "list configuration",
        problems=(ApplicationNotFound,),
    )
    async def list_configs(self, request: Request) -> schemas.Configs:
        entries = await self._configurations.list_configs(request.call, request.path[0])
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
        config = self._configurations.cached_response(request.call, application, name, etags, reveal=reveal)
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
            config = await self._configurations.get_response(request.call, application, name, etags, encode_config, reveal=reveal)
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
        version, changes = await self._configurations.put(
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
        version = await self._configurations.delete(request.call, application, name, dry_run=request.flag("dry_run"))
        return Deleted(version=version)


def _application_answer(application: Application) -> schemas.Application:
    return schemas.Application(
        name=application.name,
        description=application.description,
        contact=application.contact,
        enabled=application.enabled,
        administrators=list(application.administrators),
        users=list(application.users),
        fields=list(application.fields),
        version=application.version,
        type=application.type,
        flags=application.flags,
    )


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
