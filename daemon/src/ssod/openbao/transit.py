"""Encrypts and decrypts like a transit engine. The engine is `transit/APPLICATION`, and the name of the key is the context."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from http import HTTPStatus
from typing import TypeVar

import msgspec

from ssod.api.app import Request, Route, retry_after
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import APPLICATION_ERRORS, DECRYPT_ERRORS, ENCRYPT_ERRORS, RouteSpec
from ssod.applications.encryption import EncryptionService
from ssod.core.limits import CONTEXT_CHARACTERS, SEALED_BODY_BYTES
from ssod.errors import InvalidValue, Malformed, MasterLost, NotSupported, Rejected
from ssod.node.context import Component, Context
from ssod.openbao import schemas as d
from ssod.openbao.app import refusal_document

# Clients expect this text before a ciphertext. Ciphertexts from ssod's own API have no prefix, and are accepted too.
PREFIX = "vault:v1:"

Given = TypeVar("Given", bound=d.Item)
Value = TypeVar("Value")

_FIXED = "/v1/transit/{act}/{{key}}"
_OF_APPLICATION = "/v1/transit/{{application}}/{act}/{{context}}"


class OpenBaoTransitRoutes(Component):
    """`transit/encrypt/APPLICATION:CONTEXT` is for clients that support only the engine `transit`."""

    def __init__(self, context: Context, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._encryption = encryption
        self._encrypt_body = body_decoder(d.TransitEncryptBody)
        self._decrypt_body = body_decoder(d.TransitDecryptBody)

    def routes(self) -> list[Route]:
        encrypt = RouteSpec(
            "Encrypt a value, or up to 1,000",
            "encrypt",
            d.Answer[d.Transit],
            d.TransitEncryptBody,
            problems=(*APPLICATION_ERRORS, *ENCRYPT_ERRORS, InvalidValue),
            openbao=True,
        )
        decrypt = RouteSpec(
            "Decrypt a value, or up to 1,000",
            "decrypt",
            d.Answer[d.Transit],
            d.TransitDecryptBody,
            problems=(*APPLICATION_ERRORS, *DECRYPT_ERRORS, InvalidValue),
            max_body_bytes=SEALED_BODY_BYTES,
            openbao=True,
        )
        return [
            Route("POST", path.format(act=act), handler, about, fast=True)
            for path in (_OF_APPLICATION, _FIXED)
            for act, handler, about in (("encrypt", self.encrypt, encrypt), ("decrypt", self.decrypt, decrypt))
        ]

    # To be fast, these handlers use a coroutine only if they must wait.

    def encrypt(self, request: Request) -> Response | Awaitable[Response]:
        name, context = _place(request)
        body = self._encrypt_body(request.body or b"{}")
        application = self._authority.cached_application(name)
        if application is None:
            return retry_after(partial(self._authority.get_application, name), self.encrypt, request)

        def seal(values: Sequence[bytes]) -> list[d.Result]:
            sealed = self._encryption.encrypt(request.call, application, context, values)
            return [d.Result(ciphertext=PREFIX + each, key_version=1) for each in sealed]

        try:
            if body.batch_input is not None:
                return _batch(request, body.batch_input, _plaintext, seal)
            (result,) = seal([_plaintext(body)])
        except MasterLost:
            return retry_after(self._encryption.keyring_for_encryption, self.encrypt, request)
        return _answer(request, d.Transit(ciphertext=result.ciphertext, key_version=1))

    def decrypt(self, request: Request) -> Response | Awaitable[Response]:
        name, context = _place(request)
        body = self._decrypt_body(request.body or b"{}")
        application = self._authority.cached_application(name)
        if application is None:
            return retry_after(partial(self._authority.get_application, name), self.decrypt, request)

        def open_(values: Sequence[str]) -> list[d.Result]:
            return [d.Result(plaintext=each) for each in self._encryption.decrypt(request.call, application, context, values)]

        if body.batch_input is not None:
            return _batch(request, body.batch_input, _ciphertext, open_)
        (result,) = open_([_ciphertext(body)])
        return _answer(request, d.Transit(plaintext=result.plaintext))


def _place(request: Request) -> tuple[str, str]:
    """The application and the context. If the name of the key has only one part, it is used for both."""
    application, context = request.path if len(request.path) == 2 else request.path[0].partition(":")[::2]
    context = context or application
    if len(context) > CONTEXT_CHARACTERS:
        raise InvalidValue(f"the name of the key has more than {CONTEXT_CHARACTERS} characters")
    return application, context


def refuse_unsupported(item: d.Item) -> None:
    """Raises NotSupported if an option is set that ssod does not have. The caller would rely on its effect."""
    asked = [name for name in ("context", "associated_data", "nonce") if getattr(item, name)]
    if item.key_version not in {None, 0, 1, "", "0", "1"}:
        asked.append("key_version")
    if item.convergent_encryption not in {None, False, "false"}:
        asked.append("convergent_encryption")
    if asked:
        raise NotSupported(
            f"{', '.join(asked)} cannot be given with a value", next_step="the name of the key is what a ciphertext is bound to"
        )


def _plaintext(item: d.PlainItem) -> bytes:
    refuse_unsupported(item)
    if item.plaintext is None:
        raise Malformed("there is no plaintext", next_step="send it as base64")
    try:
        return msgspec.convert(item.plaintext.replace("\n", "").replace("\r", ""), bytes)
    except msgspec.ValidationError:
        raise Malformed("plaintext is not base64", next_step="send it with padding") from None


def _ciphertext(item: d.SealedItem) -> str:
    refuse_unsupported(item)
    if item.ciphertext is None:
        raise Malformed("there is no ciphertext")
    return item.ciphertext.removeprefix(PREFIX)


def _batch(
    request: Request, items: Sequence[Given], read: Callable[[Given], Value], work: Callable[[Sequence[Value]], list[d.Result]]
) -> Response:
    """Each value has a result or an error. If one has an error, the whole answer is a refusal that also contains the other
    results.
    """
    results: dict[int, d.Result] = {}
    values: dict[int, Value] = {}
    for number, item in enumerate(items):
        try:
            values[number] = read(item)
        except Malformed as refused:
            results[number] = d.Result(error=refused.detail)
    results |= _each(values, work)
    for number, item in enumerate(items):
        results[number].reference = item.reference or ""
    data = d.Transit(batch_results=[results[number] for number in range(len(items))])
    failed = sum(each.error is not None for each in results.values())
    if not failed:
        return _answer(request, data)
    refusal = refusal_document(InvalidValue(f"{failed} of {len(items)} values were refused"), request.call.tracking_id)
    return Response(msgspec.json.encode(msgspec.structs.asdict(refusal) | {"data": data}), HTTPStatus.BAD_REQUEST)


def _each(values: dict[int, Value], work: Callable[[Sequence[Value]], list[d.Result]]) -> dict[int, d.Result]:
    """Process all values at once. If that fails, process smaller and smaller parts, so that only the wrong value fails."""
    if not values:
        return {}
    try:
        return dict(zip(values, work(list(values.values())), strict=True))
    except Rejected as refused:
        if len(values) == 1:
            return dict.fromkeys(values, d.Result(error=refused.detail))
    half, every = len(values) // 2, list(values.items())
    return _each(dict(every[:half]), work) | _each(dict(every[half:]), work)


def _answer(request: Request, data: d.Transit) -> Response:
    return json_response(d.Answer(request_id=request.call.tracking_id, data=data))
