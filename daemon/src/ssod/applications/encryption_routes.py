"""Routes that encrypt and decrypt values."""

from collections.abc import Awaitable
from functools import partial

from ssod.api.handler import Request
from ssod.api.requests import DecryptBatchBody, DecryptBody, EncryptBatchBody, EncryptBody
from ssod.api.route_spec import (
    APPLICATION_ERRORS,
    DECRYPT_ERRORS,
    ENCRYPT_ERRORS,
)
from ssod.api.routing import RouteGroup, handle_after_prerequisite, route
from ssod.applications.encryption import EncryptionService
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES
from ssod.errors import (
    MasterLost,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas import applications as schemas


class EncryptionRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._encryption = encryption

    # Requests for one value are the most frequent ones. To be fast, their handlers use a coroutine only if they must wait.

    @route("POST", "/v1/encrypt", "Encrypt a value", "encrypt", problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS), read_only=True)
    def encrypt(self, request: Request, body: EncryptBody) -> schemas.Ciphertext | Awaitable[schemas.Ciphertext]:
        application = self._policy.cached_application(body.application)
        if application is None:
            return handle_after_prerequisite(
                partial(self._policy.load_application, body.application), partial(self.encrypt, request, body)
            )
        try:
            (ciphertext,) = self._encryption.encrypt(request.call, application, body.context, (body.plaintext,))
        except MasterLost:
            return handle_after_prerequisite(self._encryption.keyring_for_encryption, partial(self.encrypt, request, body))
        return schemas.Ciphertext(ciphertext)

    @route(
        "POST",
        "/v1/decrypt",
        "Decrypt a value",
        "decrypt",
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
        read_only=True,
    )
    def decrypt(self, request: Request, body: DecryptBody) -> schemas.Plaintext | Awaitable[schemas.Plaintext]:
        application = self._policy.cached_application(body.application)
        if application is None:
            return handle_after_prerequisite(
                partial(self._policy.load_application, body.application), partial(self.decrypt, request, body)
            )
        (plaintext,) = self._encryption.decrypt(request.call, application, body.context, (body.ciphertext,))
        return schemas.Plaintext(plaintext)

    @route("POST", "/v1/encrypt-batch", "Encrypt up to 1,000 values", "encrypt", problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS))
    async def encrypt_batch(self, request: Request, body: EncryptBatchBody) -> schemas.Ciphertexts:
        name = body.application
        application = self._policy.cached_application(name) or await self._policy.load_application(name)
        if not self._node.is_attached:
            await self._encryption.keyring_for_encryption()
        return schemas.Ciphertexts(self._encryption.encrypt(request.call, application, body.context, body.plaintexts))

    @route(
        "POST",
        "/v1/decrypt-batch",
        "Decrypt up to 1,000 values: all, or none",
        "decrypt",
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
    )
    async def decrypt_batch(self, request: Request, body: DecryptBatchBody) -> schemas.Plaintexts:
        name = body.application
        application = self._policy.cached_application(name) or await self._policy.load_application(name)
        return schemas.Plaintexts(self._encryption.decrypt(request.call, application, body.context, body.ciphertexts))
