"""Encrypts and decrypts like a transit engine. The engine is `transit/APPLICATION`, and the name of the key is the context."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from http import HTTPStatus
from typing import TypeVar

import msgspec

from ssod.api.handler import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, ENCRYPT_ERRORS
from ssod.api.routing import handle_after_prerequisite, route
from ssod.applications.encryption import EncryptionService
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, MAX_ENCRYPTION_CONTEXT_LENGTH
from ssod.errors import InvalidValue, MalformedRequest, MasterLost, OpenBaoFeatureNotSupported, Rejected
from ssod.node.context import ServiceBase, ServiceContext
from ssod.openbao import schemas
from ssod.openbao.app import OpenBaoRoutes, openbao_error_document
from ssod.openbao.parameters import lenient_body_decoder, openbao_answer, requested_status

# Clients expect this text before a ciphertext. Ciphertexts from ssod's own API have no prefix, and are accepted too.
TRANSIT_CIPHERTEXT_PREFIX = "vault:v1:"

TransitItemT = TypeVar("TransitItemT", bound=schemas.TransitItemOptions)
TransitValueT = TypeVar("TransitValueT")
# A batch with a refused value has another status, so it needs its own response.
TransitResult = schemas.Answer[schemas.Transit] | Response

_decode_transit_encrypt_body = lenient_body_decoder(schemas.TransitEncryptBody)
_decode_transit_decrypt_body = lenient_body_decoder(schemas.TransitDecryptBody)
_decode_transit_rewrap_body = lenient_body_decoder(schemas.TransitRewrapBody)


class OpenBaoTransitRoutes(ServiceBase, OpenBaoRoutes):
    """`transit/encrypt/APPLICATION:CONTEXT` is for clients that support only the engine `transit`."""

    def __init__(self, context: ServiceContext, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._encryption = encryption

    def routes(self) -> list[Route]:
        routes = super().routes()
        return [
            *routes,
            *(each._replace(path=each.path.replace("/{application}", "").replace("{context}", "{key}")) for each in routes),
        ]

    # To be fast, `encrypt` and `decrypt` use a coroutine only if they must wait.

    @route(
        "POST",
        "/v1/transit/{application}/encrypt/{context}",
        "Encrypt a value, or up to 1,000",
        "encrypt",
        body=schemas.TransitEncryptBody,
        problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS, InvalidValue),
        read_only=True,
    )
    def encrypt(self, request: Request) -> TransitResult | Awaitable[TransitResult]:
        name, context = _parse_transit_key_name(request)
        body, ignored = _decode_transit_encrypt_body(request.body)
        application = self._policy.cached_application(name)
        if application is None:
            return handle_after_prerequisite(partial(self._policy.load_application, name), partial(self.encrypt, request))

        def encrypt_values(values: Sequence[bytes]) -> list[schemas.Result]:
            return _ciphertext_results(self._encryption.encrypt(request.call, application, context, values))

        try:
            if body.batch_input is not None:
                status = requested_status("partial_failure_response_code", body.partial_failure_response_code, 400)
                results = _process_transit_batch(body.batch_input, _transit_item_plaintext, encrypt_values)
                return _transit_batch_answer(request, results, status, ignored)
            (result,) = encrypt_values([_transit_item_plaintext(body)])
        except MasterLost:
            return handle_after_prerequisite(self._encryption.keyring_for_encryption, partial(self.encrypt, request))
        return openbao_answer(request, schemas.Transit(ciphertext=result.ciphertext, key_version=1), ignored)

    @route(
        "POST",
        "/v1/transit/{application}/decrypt/{context}",
        "Decrypt a value, or up to 1,000",
        "decrypt",
        body=schemas.TransitDecryptBody,
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS, InvalidValue),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
        read_only=True,
    )
    def decrypt(self, request: Request) -> TransitResult | Awaitable[TransitResult]:
        name, context = _parse_transit_key_name(request)
        body, ignored = _decode_transit_decrypt_body(request.body)
        application = self._policy.cached_application(name)
        if application is None:
            return handle_after_prerequisite(partial(self._policy.load_application, name), partial(self.decrypt, request))

        def decrypt_values(values: Sequence[str]) -> list[schemas.Result]:
            return [schemas.Result(plaintext=each) for each in self._encryption.decrypt(request.call, application, context, values)]

        if body.batch_input is not None:
            status = requested_status("partial_failure_response_code", body.partial_failure_response_code, 400)
            results = _process_transit_batch(body.batch_input, _transit_item_ciphertext, decrypt_values)
            return _transit_batch_answer(request, results, status, ignored)
        (result,) = decrypt_values([_transit_item_ciphertext(body)])
        return openbao_answer(request, schemas.Transit(plaintext=result.plaintext), ignored)

    @route(
        "POST",
        "/v1/transit/{application}/rewrap/{context}",
        "Encrypt a ciphertext again with the current secret, or up to 1,000",
        "encrypt",
        body=schemas.TransitRewrapBody,
        problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS, *ENCRYPT_ERRORS, InvalidValue),
        max_body_bytes=MAX_CIPHERTEXT_BODY_BYTES,
    )
    async def rewrap(self, request: Request) -> schemas.Answer[schemas.Transit]:
        """As in OpenBao, a batch has status 200 even if its values are refused."""
        name, context = _parse_transit_key_name(request)
        body, ignored = _decode_transit_rewrap_body(request.body)
        application = await self._policy.load_served_application(name)
        self._authorizer.authorize(request.call, "encrypt", application, audit="never")
        await self._encryption.keyring_for_encryption()  # decrypt nothing while this server cannot encrypt

        def rewrap_values(values: Sequence[str]) -> list[schemas.Result]:
            plaintexts = self._encryption.decrypt(request.call, application, context, values)
            return _ciphertext_results(self._encryption.encrypt(request.call, application, context, plaintexts))

        if body.batch_input is not None:
            results = _process_transit_batch(body.batch_input, _transit_item_ciphertext, rewrap_values)
            return openbao_answer(request, schemas.Transit(batch_results=results), ignored)
        (result,) = rewrap_values([_transit_item_ciphertext(body)])
        return openbao_answer(request, schemas.Transit(ciphertext=result.ciphertext, key_version=1), ignored)


def _parse_transit_key_name(request: Request) -> tuple[str, str]:
    """The application and the context. If the name of the key has only one part, it is used for both."""
    application, context = request.path if len(request.path) == 2 else request.path[0].partition(":")[::2]
    context = context or application
    if len(context) > MAX_ENCRYPTION_CONTEXT_LENGTH:
        raise InvalidValue(f"the name of the key has more than {MAX_ENCRYPTION_CONTEXT_LENGTH} characters")
    return application, context


def _reject_unsupported_options(item: schemas.TransitItemOptions) -> None:
    """Raises OpenBaoFeatureNotSupported if an option is set that ssod does not have. The caller would rely on its effect."""
    unsupported = [name for name in ("context", "associated_data", "nonce") if getattr(item, name)]
    if item.key_version not in {None, 0, 1, "", "0", "1"}:
        unsupported.append("key_version")
    if item.convergent_encryption not in {None, False, "false"}:
        unsupported.append("convergent_encryption")
    if unsupported:
        raise OpenBaoFeatureNotSupported(
            f"{', '.join(unsupported)} cannot be given with a value",
            next_step="a ciphertext is bound to the name of the key",
        )


def _transit_item_plaintext(item: schemas.PlainItem) -> bytes:
    _reject_unsupported_options(item)
    if item.plaintext is None:
        raise MalformedRequest("plaintext is missing", next_step="send it as base64")
    try:
        return msgspec.convert(item.plaintext.replace("\n", "").replace("\r", ""), bytes)
    except msgspec.ValidationError:
        raise MalformedRequest("plaintext is not base64", next_step="send it with padding") from None


def _transit_item_ciphertext(item: schemas.SealedItem) -> str:
    _reject_unsupported_options(item)
    if item.ciphertext is None:
        raise MalformedRequest("ciphertext is missing")
    return item.ciphertext.removeprefix(TRANSIT_CIPHERTEXT_PREFIX)


def _ciphertext_results(ciphertexts: list[str]) -> list[schemas.Result]:
    return [schemas.Result(ciphertext=TRANSIT_CIPHERTEXT_PREFIX + each, key_version=1) for each in ciphertexts]


def _process_transit_batch(
    items: Sequence[TransitItemT],
    read: Callable[[TransitItemT], TransitValueT],
    process: Callable[[Sequence[TransitValueT]], list[schemas.Result]],
) -> list[schemas.Result]:
    """A result or an error for each value, in order."""
    results: dict[int, schemas.Result] = {}
    values: dict[int, TransitValueT] = {}
    for number, item in enumerate(items):
        try:
            values[number] = read(item)
        except MalformedRequest as refused:
            results[number] = schemas.Result(error=refused.detail)
    results |= _process_isolating_failures(values, process)
    for number, item in enumerate(items):
        results[number].reference = item.reference or ""
    return [results[number] for number in range(len(items))]


def _process_isolating_failures(
    values: dict[int, TransitValueT], process: Callable[[Sequence[TransitValueT]], list[schemas.Result]]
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
    return _process_isolating_failures(dict(items[:half]), process) | _process_isolating_failures(dict(items[half:]), process)


def _transit_batch_answer(
    request: Request, results: list[schemas.Result], partial_failure_status: int, ignored: Sequence[str]
) -> TransitResult:
    """If a value has an error, the answer is a refusal that also contains the other results. The caller can choose another status
    for the case that only some values have an error.
    """
    answer = openbao_answer(request, schemas.Transit(batch_results=results), ignored)
    failed = sum(each.error is not None for each in results)
    if not failed:
        return answer
    if failed < len(results) and partial_failure_status != HTTPStatus.BAD_REQUEST:
        return json_response(answer, partial_failure_status)
    refusal = openbao_error_document(InvalidValue(f"{failed} of {len(results)} values were refused"), request.call.tracking_id)
    return Response(msgspec.json.encode(msgspec.structs.asdict(refusal) | {"data": answer.data}), HTTPStatus.BAD_REQUEST)
