"""Routes for encryption, decryption, applications and their configurations."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from functools import partial
from typing import Any

import msgspec

from ssod.api import requests as d
from ssod.api.app import Request, Route, retry_after
from ssod.api.bodies import body_decoder
from ssod.api.request_body import body_too_large
from ssod.api.response import Response, json_response
from ssod.api.route_spec import (
    ANYBODY,
    APPLICATION_ERRORS,
    DECRYPT_ERRORS,
    DRY_RUN,
    ENCRYPT_ERRORS,
    WAIT,
    WRITE_ERRORS,
    QueryParameter,
    RouteSpec,
)
from ssod.applications.ciphertexts import Ciphertexts
from ssod.applications.configs import ConfigResponse, ConfigService, Configuration
from ssod.applications.encryption import EncryptionService
from ssod.applications.plan import ApplicationSpec
from ssod.applications.service import ApplicationService
from ssod.core.limits import BODY_BYTES, SEALED_BODY_BYTES, WAIT_SECONDS
from ssod.db.records import Application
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
from ssod.schemas import applications as a
from ssod.schemas.applications import ApplicationDeleted, Config, Configs, ConfigWritten
from ssod.schemas.base import Deleted, format_timestamp

REVEAL = QueryParameter("reveal", bool, "Every value, also of masked fields; audited as a disclosure.")
WITH_DATA = QueryParameter("with_data", bool, "Delete its configurations and mappings with it.")


class ApplicationRoutes(Component):
    def __init__(
        self, context: Context, encryption: EncryptionService, applications: ApplicationService, configurations: ConfigService
    ) -> None:
        super().__init__(context)
        self._encryption = encryption
        self._applications = applications
        self._configurations = configurations
        self._feed = context.feed
        self._encrypt_body = body_decoder(d.EncryptBody)
        self._decrypt_body = body_decoder(d.DecryptBody)
        self._encrypt_batch_body = body_decoder(d.EncryptBatchBody)
        self._decrypt_batch_body = body_decoder(d.DecryptBatchBody)
        self._application_body = body_decoder(d.ApplicationBody)
        self._config_body = body_decoder(d.ConfigBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/encrypt",
                self.encrypt,
                RouteSpec(
                    "Encrypt a value", "encrypt", a.Ciphertext, d.EncryptBody, problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS)
                ),
                fast=True,
            ),
            Route(
                "POST",
                "/v1/decrypt",
                self.decrypt,
                RouteSpec(
                    "Decrypt a value",
                    "decrypt",
                    a.Plaintext,
                    d.DecryptBody,
                    problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
                    max_body_bytes=SEALED_BODY_BYTES,
                ),
                fast=True,
            ),
            Route(
                "POST",
                "/v1/encrypt-batch",
                self.encrypt_batch,
                RouteSpec(
                    "Encrypt up to 1,000 values",
                    "encrypt",
                    a.Ciphertexts,
                    d.EncryptBatchBody,
                    problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS),
                ),
            ),
            Route(
                "POST",
                "/v1/decrypt-batch",
                self.decrypt_batch,
                RouteSpec(
                    "Decrypt up to 1,000 values: all, or none",
                    "decrypt",
                    a.Plaintexts,
                    d.DecryptBatchBody,
                    problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
                    max_body_bytes=SEALED_BODY_BYTES,
                ),
            ),
            Route(
                "GET",
                "/v1/applications",
                self.list_applications,
                RouteSpec(
                    "List the applications that the caller may see", ANYBODY, a.Applications, problems=(DatabaseUnavailable,)
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}",
                self.show_application,
                RouteSpec("Show an application", "read application", a.Application, problems=(ApplicationNotFound,)),
            ),
            Route(
                "PUT",
                "/v1/applications/{application}",
                self.put_application,
                RouteSpec(
                    "Create or change an application",
                    "change application users",
                    a.ApplicationWritten,
                    d.ApplicationBody,
                    query=(DRY_RUN,),
                    problems=(VersionConflict, DataLoss, ApplicationIncomplete, InvalidValue),
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}",
                self.delete_application,
                RouteSpec(
                    "Delete an application",
                    "change application",
                    ApplicationDeleted,
                    query=(WITH_DATA, DRY_RUN),
                    problems=(ApplicationNotFound, ApplicationInUse),
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/config",
                self.list_configs,
                RouteSpec(
                    "List the configurations of an application", "list configuration", Configs, problems=(ApplicationNotFound,)
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/config/{config}",
                self.get_config,
                RouteSpec(
                    "Read a configuration",
                    "read configuration",
                    Config,
                    query=(REVEAL, WAIT),
                    problems=(*APPLICATION_ERRORS, ConfigNotFound, *DECRYPT_ERRORS),
                    conditional=True,
                ),
                cancel_on_disconnect=True,
                fast=True,
            ),
            Route(
                "PUT",
                "/v1/applications/{application}/config/{config}",
                self.put_config,
                RouteSpec(
                    "Replace a configuration",
                    "change configuration",
                    ConfigWritten,
                    d.ConfigBody,
                    query=(DRY_RUN,),
                    problems=(*APPLICATION_ERRORS, *WRITE_ERRORS),
                    max_body_bytes=SEALED_BODY_BYTES,
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}/config/{config}",
                self.delete_config,
                RouteSpec(
                    "Delete a configuration",
                    "change configuration",
                    Deleted,
                    query=(DRY_RUN,),
                    problems=(ApplicationNotFound, ConfigNotFound),
                ),
            ),
        ]

    # Requests for one value are the most frequent ones. To be fast, their handlers use a coroutine only if they must wait.

    def encrypt(self, request: Request) -> Response | Awaitable[Response]:
        body = self._encrypt_body(request.body)
        application = self._authority.cached_application(body.application)
        if application is None:
            return retry_after(partial(self._authority.get_application, body.application), self.encrypt, request)
        try:
            (ciphertext,) = self._encryption.encrypt(request.call, application, body.context, (body.plaintext,))
        except MasterLost:
            return retry_after(self._encryption.keyring_for_encryption, self.encrypt, request)
        return json_response(a.Ciphertext(ciphertext))

    def decrypt(self, request: Request) -> Response | Awaitable[Response]:
        body = self._decrypt_body(request.body)
        application = self._authority.cached_application(body.application)
        if application is None:
            return retry_after(partial(self._authority.get_application, body.application), self.decrypt, request)
        (plaintext,) = self._encryption.decrypt(request.call, application, body.context, (body.ciphertext,))
        return json_response(a.Plaintext(plaintext))

    async def encrypt_batch(self, request: Request) -> Response:
        body = self._encrypt_batch_body(request.body)
        application = self._authority.cached_application(body.application) or await self._authority.get_application(
            body.application
        )
        if not self._node.is_attached:
            await self._encryption.keyring_for_encryption()
        return json_response(a.Ciphertexts(self._encryption.encrypt(request.call, application, body.context, body.plaintexts)))

    async def decrypt_batch(self, request: Request) -> Response:
        body = self._decrypt_batch_body(request.body)
        application = self._authority.cached_application(body.application) or await self._authority.get_application(
            body.application
        )
        return json_response(a.Plaintexts(self._encryption.decrypt(request.call, application, body.context, body.ciphertexts)))

    async def list_applications(self, request: Request) -> Response:
        found = await self._applications.list_visible(request.call.caller)
        return json_response({"applications": [application_document(each) for each in found]})

    async def show_application(self, request: Request) -> Response:
        return json_response(application_document(await self._applications.get(request.call, request.path[0])))

    async def put_application(self, request: Request) -> Response:
        b = self._application_body(request.body)
        flags = {name: value for name, value in msgspec.structs.asdict(b.flags).items() if value is not None}
        application, plan = await self._applications.put(
            request.call,
            ApplicationSpec(
                request.path[0],
                b.description,
                b.contact,
                tuple(b.administrators),
                tuple(b.users),
                tuple(b.fields),
                b.enabled,
                b.type,
                flags,
            ),
            b.if_version,
            accept_loss=b.data_loss == "accept",
            dry_run=request.flag("dry_run"),
        )
        return json_response(application_document(application) | {"plan": plan._asdict()})

    async def delete_application(self, request: Request) -> Response:
        destroys = await self._applications.delete(
            request.call, request.path[0], with_data=request.flag("with_data"), dry_run=request.flag("dry_run")
        )
        return json_response({"destroys": destroys})

    async def list_configs(self, request: Request) -> Response:
        entries = await self._configurations.list_configs(request.call, request.path[0])
        return json_response({"configs": [each._asdict() | {"updated_at": format_timestamp(each.updated_at)} for each in entries]})

    def get_config(self, request: Request) -> Response | Awaitable[Response]:
        application, name = request.path
        reveal, known, wait = request.flag("reveal"), request.entity_tags(), request.seconds("wait", WAIT_SECONDS)
        found = self._configurations.cached_response(request.call, application, name, known, reveal=reveal)
        if found is None or (found.body is None and wait):
            return self._get_config(request)
        return self._config_answer(found)

    async def _get_config(self, request: Request) -> Response:
        """If the caller already has the newest version, wait for a new one, for as long as the caller asked."""
        application, name = request.path
        reveal, known = request.flag("reveal"), request.entity_tags()
        loop = asyncio.get_running_loop()
        until = loop.time() + request.seconds("wait", WAIT_SECONDS)
        while True:
            moment = self._feed.generation
            found = await self._configurations.get_response(request.call, application, name, known, encode_config, reveal=reveal)
            if found.body is not None or not await self._feed.wait(application, moment, until - loop.time()):
                return self._config_answer(found)
            request = await request.reidentify()

    @staticmethod
    def _config_answer(found: ConfigResponse) -> Response:
        headers = ((b"etag", found.etag.encode()),)
        return Response(b"", 304, headers=headers) if found.body is None else Response(found.body, headers=headers)

    async def put_config(self, request: Request) -> Response:
        application, name = request.path
        body = self._config_body(request.body)
        given = get_ciphertexts(request, body.ciphertexts, "properties", body.properties) or body.properties
        if given is None:
            raise InvalidValue("the body holds neither properties nor ciphertexts", next_step="give one of them")
        version, changes = await self._configurations.put(
            request.call, application, name, given, body.if_version, dry_run=request.flag("dry_run")
        )
        return json_response({"version": version, "changes": changes._asdict()})

    async def delete_config(self, request: Request) -> Response:
        application, name = request.path
        version = await self._configurations.delete(request.call, application, name, dry_run=request.flag("dry_run"))
        return json_response({"version": version})


def application_document(application: Application) -> dict[str, Any]:
    document = application._asdict()
    del document["leaving"]
    return document


def encode_config(found: Configuration) -> bytes:
    return msgspec.json.encode(
        {
            "application": found.record.application,
            "name": found.record.name,
            "version": found.record.version,
            "updated_at": format_timestamp(found.record.updated_at),
            "key_id": found.key_id,
            "properties": found.properties,
            "masked": found.masked,
            "cached_at": format_timestamp(found.cached_at),
        }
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
        raise InvalidValue(f"the body holds {name} and ciphertexts", next_step="give one of them")
    return Ciphertexts(ciphertexts)
