"""Encrypts and decrypts like a transit engine. The engine is `transit/APPLICATION`, and the name of the key is the context."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from http import HTTPStatus
from typing import TypeVar

import msgspec

from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, ENCRYPT_ERRORS
from ssod.api.routing import retry_after, route
from ssod.applications.encryption import EncryptionService
from ssod.core.limits import CONTEXT_CHARACTERS, SEALED_BODY_BYTES
from ssod.errors import InvalidValue, Malformed, MasterLost, NotSupported, Rejected
from ssod.node.context import Component, Context
from ssod.openbao import schemas
from ssod.openbao.app import OpenBaoRoutes, refusal_document

# Clients expect this text before a ciphertext. Ciphertexts from ssod's own API have no prefix, and are accepted too.
PREFIX = "vault:v1:"

ItemT = TypeVar("ItemT", bound=schemas.Item)
ValueT = TypeVar("ValueT")
# A batch with a refused value has another status, so it needs its own response.
TransitResult = schemas.Answer[schemas.Transit] | Response

_decode_encrypt_body = body_decoder(schemas.TransitEncryptBody)
_decode_decrypt_body = body_decoder(schemas.TransitDecryptBody)


class OpenBaoTransitRoutes(Component, OpenBaoRoutes):
    """`transit/encrypt/APPLICATION:CONTEXT` is for clients that support only the engine `transit`."""

    def __init__(self, context: Context, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._encryption = encryption

    def routes(self) -> list[Route]:
        routes = super().routes()
        return [
            *routes,
            *(each._replace(path=each.path.replace("/{application}", "").replace("{context}", "{key}")) for each in routes),
        ]

    # To be fast, these handlers use a coroutine only if they must wait.

    @route(
        "POST",
        "/v1/transit/{application}/encrypt/{context}",
        "Encrypt a value, or up to 1,000",
        "encrypt",
        body=schemas.TransitEncryptBody,
        problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS, InvalidValue),
        fast=True,
    )
    def encrypt(self, request: Request) -> TransitResult | Awaitable[TransitResult]:
        name, context = _parse_key(request)
        body = _decode_encrypt_body(request.body or b"{}")
        application = self._authorizer.cached_application(name)
        if application is None:
            return retry_after(partial(self._authorizer.get_application, name), partial(self.encrypt, request))

        def encrypt_values(values: Sequence[bytes]) -> list[schemas.Result]:
            sealed = self._encryption.encrypt(request.call, application, context, values)
            return [schemas.Result(ciphertext=PREFIX + each, key_version=1) for each in sealed]

        try:
            if body.batch_input is not None:
                return _process_batch(request, body.batch_input, _read_plaintext, encrypt_values)
            (result,) = encrypt_values([_read_plaintext(body)])
        except MasterLost:
            return retry_after(self._encryption.keyring_for_encryption, partial(self.encrypt, request))
        return _answer(request, schemas.Transit(ciphertext=result.ciphertext, key_version=1))

    @route(
        "POST",
        "/v1/transit/{application}/decrypt/{context}",
        "Decrypt a value, or up to 1,000",
        "decrypt",
        body=schemas.TransitDecryptBody,
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS, InvalidValue),
        max_body_bytes=SEALED_BODY_BYTES,
        fast=True,
    )
    def decrypt(self, request: Request) -> TransitResult | Awaitable[TransitResult]:
        name, context = _parse_key(request)
        body = _decode_decrypt_body(request.body or b"{}")
        application = self._authorizer.cached_application(name)
        if application is None:
            return retry_after(partial(self._authorizer.get_application, name), partial(self.decrypt, request))

        def decrypt_values(values: Sequence[str]) -> list[schemas.Result]:
            return [schemas.Result(plaintext=each) for each in self._encryption.decrypt(request.call, application, context, values)]

        if body.batch_input is not None:
            return _process_batch(request, body.batch_input, _read_ciphertext, decrypt_values)
        (result,) = decrypt_values([_read_ciphertext(body)])
        return _answer(request, schemas.Transit(plaintext=result.plaintext))


def _parse_key(request: Request) -> tuple[str, str]:
    """The application and the context. If the name of the key has only one part, it is used for both."""
    application, context = request.path if len(request.path) == 2 else request.path[0].partition(":")[::2]
    context = context or application
    if len(context) > CONTEXT_CHARACTERS:
        raise InvalidValue(f"the name of the key has more than {CONTEXT_CHARACTERS} characters")
    return application, context


def _check_options(item: schemas.Item) -> None:
    """Raises NotSupported if an option is set that ssod does not have. The caller would rely on its effect."""
    unsupported = [name for name in ("context", "associated_data", "nonce") if getattr(item, name)]
    if item.key_version not in {None, 0, 1, "", "0", "1"}:
        unsupported.append("key_version")
    if item.convergent_encryption not in {None, False, "false"}:
        unsupported.append("convergent_encryption")
    if unsupported:
        raise NotSupported(
            f"{', '.join(unsupported)} cannot be given with a value",
            next_step="a ciphertext is bound to the name of the key",
        )


def _read_plaintext(item: schemas.PlainItem) -> bytes:
    _check_options(item)
    if item.plaintext is None:
        raise Malformed("plaintext is missing", next_step="send it as base64")
    try:
        return msgspec.convert(item.plaintext.replace("\n", "").replace("\r", ""), bytes)
    except msgspec.ValidationError:
        raise Malformed("plaintext is not base64", next_step="send it with padding") from None


def _read_ciphertext(item: schemas.SealedItem) -> str:
    _check_options(item)
    if item.ciphertext is None:
        raise Malformed("ciphertext is missing")
    return item.ciphertext.removeprefix(PREFIX)


def _process_batch(
    request: Request,
    items: Sequence[ItemT],
    read: Callable[[ItemT], ValueT],
    process: Callable[[Sequence[ValueT]], list[schemas.Result]],
) -> TransitResult:
    """Each value has a result or an error. If one has an error, the whole answer is a refusal that also contains the other
    results.
    """
    results: dict[int, schemas.Result] = {}
    values: dict[int, ValueT] = {}
    for number, item in enumerate(items):
        try:
            values[number] = read(item)
        except Malformed as refused:
            results[number] = schemas.Result(error=refused.detail)
    results |= _process_bisecting(values, process)
    for number, item in enumerate(items):
        results[number].reference = item.reference or ""
    data = schemas.Transit(batch_results=[results[number] for number in range(len(items))])
    failed = sum(each.error is not None for each in results.values())
    if not failed:
        return _answer(request, data)
    refusal = refusal_document(InvalidValue(f"{failed} of {len(items)} values were refused"), request.call.tracking_id)
    return Response(msgspec.json.encode(msgspec.structs.asdict(refusal) | {"data": data}), HTTPStatus.BAD_REQUEST)


def _process_bisecting(
    values: dict[int, ValueT], process: Callable[[Sequence[ValueT]], list[schemas.Result]]
) -> dict[int, schemas.Result]:
    """Process all values at once. If that fails, process smaller and smaller parts, so that only the wrong value fails."""
    if not values:
        return {}
    try:
        return dict(zip(values, process(list(values.values())), strict=True))
    except Rejected as refused:
        if len(values) == 1:
            return dict.fromkeys(values, schemas.Result(error=refused.detail))
    half, items = len(values) // 2, list(values.items())
    return _process_bisecting(dict(items[:half]), process) | _process_bisecting(dict(items[half:]), process)


def _answer(request: Request, data: schemas.Transit) -> schemas.Answer[schemas.Transit]:
    return schemas.Answer(request_id=request.call.tracking_id, data=data)
