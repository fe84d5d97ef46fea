"""Decodes the bodies of requests, and refuses those that do not fit their route. An error message never quotes the body."""

from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

import msgspec

from ssod.core.validation_messages import explain_validation_error
from ssod.errors import MSGSPEC_DECODE_ERRORS, MalformedRequest

T = TypeVar("T")


def _decode_untyped(body: bytes) -> object:
    """The decoded body, to find the name of a wrong member for an error message. None if a later part of the body is not JSON."""
    with suppress(*MSGSPEC_DECODE_ERRORS):
        return msgspec.json.decode(body)
    return None


def body_decoder(kind: type[T]) -> Callable[[bytes], T]:
    """Return a strict decoder for a body. Its errors never quote the body."""
    decoder = msgspec.json.Decoder(kind)

    def decode(body: bytes) -> T:
        try:
            return decoder.decode(body)
        except msgspec.ValidationError as error:
            reason = explain_validation_error(str(error), _decode_untyped(body) if "[...]" in str(error) else None, kind)
            raise MalformedRequest(f"the request body is invalid: {reason}", next_step="see docs/reference/api.md") from None
        except MSGSPEC_DECODE_ERRORS:
            raise MalformedRequest("the body is not JSON") from None

    return decode
