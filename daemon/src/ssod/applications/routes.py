"""Routes for encryption, decryption, applications and their configurations."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from functools import partial

import msgspec

from ssod.access.authorizer import Authority
from ssod.api import answers as a
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_as
from ssod.api.response import Response, answer
from ssod.api.route_spec import ANYBODY, DRY_RUN, ENCRYPTING, IN_APPLICATION, OPENING, STORING, WAIT, Description, Query
from ssod.api.shapes import after, application_document, config_bytes, entity_tags, sealed_values, time_text
from ssod.applications.configs import Answer, Configurations
from ssod.applications.encryption import Encryption
from ssod.applications.plan import Wanted
from ssod.applications.service import Applications
from ssod.common.change_feed import Feed
from ssod.core.limits import SEALED_BODY_BYTES, WAIT_SECONDS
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
from ssod.node.state import Node
from ssod.schemas.applications import ApplicationDeleted, Config, Configs, ConfigWritten
from ssod.schemas.base import Deleted

REVEAL = Query("reveal", bool, "Every value, also of masked fields; audited as a disclosure.")
WITH_DATA = Query("with_data", bool, "Delete its configurations and mappings with it.")


class DataRoutes:
    def __init__(
        self,
        authority: Authority,
        encryption: Encryption,
        applications: Applications,
        configurations: Configurations,
        node: Node,
        feed: Feed,
    ) -> None:
        self._authority = authority
        self._encryption = encryption
        self._applications = applications
        self._configurations = configurations
        self._node = node
        self._feed = feed
        self._encrypt_body = body_as(d.EncryptBody)
        self._decrypt_body = body_as(d.DecryptBody)
        self._encrypt_batch_body = body_as(d.EncryptBatchBody)
        self._decrypt_batch_body = body_as(d.DecryptBatchBody)
        self._application_body = body_as(d.ApplicationBody)
        self._config_body = body_as(d.ConfigBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/encrypt",
                self.encrypt,
                Description("Encrypt a value", "encrypt", d.Ciphertext, d.EncryptBody, problems=(*IN_APPLICATION, *ENCRYPTING)),
                prompt=True,
            ),
            Route(
                "POST",
                "/v1/decrypt",
                self.decrypt,
                Description(
                    "Decrypt a value",
                    "decrypt",
                    d.Plaintext,
                    d.DecryptBody,
                    problems=(*IN_APPLICATION, *OPENING),
                    body_bytes=SEALED_BODY_BYTES,
                ),
                prompt=True,
            ),
            Route(
                "POST",
                "/v1/encrypt-batch",
                self.encrypt_batch,
                Description(
                    "Encrypt up to 1,000 values",
                    "encrypt",
                    d.Ciphertexts,
                    d.EncryptBatchBody,
                    problems=(*IN_APPLICATION, *ENCRYPTING),
                ),
            ),
            Route(
                "POST",
                "/v1/decrypt-batch",
                self.decrypt_batch,
                Description(
                    "Decrypt up to 1,000 values: all, or none",
                    "decrypt",
                    d.Plaintexts,
                    d.DecryptBatchBody,
                    problems=(*IN_APPLICATION, *OPENING),
                    body_bytes=SEALED_BODY_BYTES,
                ),
            ),
            Route(
                "GET",
                "/v1/applications",
                self.list_applications,
                Description(
                    "List the applications that the caller may see", ANYBODY, a.Applications, problems=(DatabaseUnavailable,)
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}",
                self.show_application,
                Description("Show an application", "read application", a.Application, problems=(ApplicationNotFound,)),
            ),
            Route(
                "PUT",
                "/v1/applications/{application}",
                self.put_application,
                Description(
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
                Description(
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
                Description(
                    "List the configurations of an application", "list configuration", Configs, problems=(ApplicationNotFound,)
                ),
            ),
            Route(
                "GET",
                "/v1/applications/{application}/config/{config}",
                self.get_config,
                Description(
                    "Read a configuration",
                    "read configuration",
                    Config,
                    query=(REVEAL, WAIT),
                    problems=(*IN_APPLICATION, ConfigNotFound, *OPENING),
                    conditional=True,
                ),
                alone=True,
                prompt=True,
            ),
            Route(
                "PUT",
                "/v1/applications/{application}/config/{config}",
                self.put_config,
                Description(
                    "Replace a configuration",
                    "change configuration",
                    ConfigWritten,
                    d.ConfigBody,
                    query=(DRY_RUN,),
                    problems=(*IN_APPLICATION, *STORING),
                    body_bytes=SEALED_BODY_BYTES,
                ),
            ),
            Route(
                "DELETE",
                "/v1/applications/{application}/config/{config}",
                self.delete_config,
                Description(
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
        application = self._authority.known(body.application)
        if application is None:
            return after(partial(self._authority.find, body.application), self.encrypt, request)
        try:
            (ciphertext,) = self._encryption.encrypt(request.call, application, body.context, (body.plaintext,))
        except MasterLost:
            return after(self._encryption.keyring_for_encryption, self.encrypt, request)
        return answer(d.Ciphertext(ciphertext))

    def decrypt(self, request: Request) -> Response | Awaitable[Response]:
        body = self._decrypt_body(request.body)
        application = self._authority.known(body.application)
        if application is None:
            return after(partial(self._authority.find, body.application), self.decrypt, request)
        (plaintext,) = self._encryption.decrypt(request.call, application, body.context, (body.ciphertext,))
        return answer(d.Plaintext(plaintext))

    async def encrypt_batch(self, request: Request) -> Response:
        body = self._encrypt_batch_body(request.body)
        application = self._authority.known(body.application) or await self._authority.find(body.application)
        if not self._node.attached:
            await self._encryption.keyring_for_encryption()
        return answer(d.Ciphertexts(self._encryption.encrypt(request.call, application, body.context, body.plaintexts)))

    async def decrypt_batch(self, request: Request) -> Response:
        body = self._decrypt_batch_body(request.body)
        application = self._authority.known(body.application) or await self._authority.find(body.application)
        return answer(d.Plaintexts(self._encryption.decrypt(request.call, application, body.context, body.ciphertexts)))

    async def list_applications(self, request: Request) -> Response:
        found = await self._applications.visible(request.call)
        return answer({"applications": [application_document(each) for each in found]})

    async def show_application(self, request: Request) -> Response:
        return answer(application_document(await self._applications.show(request.call, request.path[0])))

    async def put_application(self, request: Request) -> Response:
        b = self._application_body(request.body)
        flags = {name: value for name, value in msgspec.structs.asdict(b.flags).items() if value is not None}
        application, plan = await self._applications.put(
            request.call,
            Wanted(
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
        return answer(application_document(application) | {"plan": plan._asdict()})

    async def delete_application(self, request: Request) -> Response:
        destroys = await self._applications.delete(
            request.call, request.path[0], with_data=request.flag("with_data"), dry_run=request.flag("dry_run")
        )
        return answer({"destroys": destroys})

    async def list_configs(self, request: Request) -> Response:
        entries = await self._configurations.names(request.call, request.path[0])
        return answer({"configs": [each._asdict() | {"updated_at": time_text(each.updated_at)} for each in entries]})

    def get_config(self, request: Request) -> Response | Awaitable[Response]:
        application, name = request.path
        reveal, known, wait = request.flag("reveal"), entity_tags(request), request.seconds("wait", WAIT_SECONDS)
        found = self._configurations.at_hand(request.call, application, name, known, reveal=reveal)
        if found is None or (found.body is None and wait):
            return self._get_config(request)
        return self._config_answer(found)

    async def _get_config(self, request: Request) -> Response:
        """If the caller already has the newest version, wait for a new one, for as long as the caller asked."""
        application, name = request.path
        reveal, known = request.flag("reveal"), entity_tags(request)
        loop = asyncio.get_running_loop()
        until = loop.time() + request.seconds("wait", WAIT_SECONDS)
        while True:
            moment = self._feed.moment
            found = await self._configurations.answer(request.call, application, name, known, config_bytes, reveal=reveal)
            if found.body is not None or not await self._feed.wait(application, moment, until - loop.time()):
                return self._config_answer(found)
            request = await request.identified_again()

    @staticmethod
    def _config_answer(found: Answer) -> Response:
        headers = ((b"etag", found.etag.encode()),)
        return Response(b"", 304, headers=headers) if found.body is None else Response(found.body, headers=headers)

    async def put_config(self, request: Request) -> Response:
        application, name = request.path
        body = self._config_body(request.body)
        given = sealed_values(request, body.ciphertexts, "properties", body.properties) or body.properties
        if given is None:
            raise InvalidValue("the body holds neither properties nor ciphertexts", next_step="give one of them")
        version, changes = await self._configurations.put(
            request.call, application, name, given, body.if_version, dry_run=request.flag("dry_run")
        )
        return answer({"version": version, "changes": changes._asdict()})

    async def delete_config(self, request: Request) -> Response:
        application, name = request.path
        version = await self._configurations.delete(request.call, application, name, dry_run=request.flag("dry_run"))
        return answer({"version": version})
