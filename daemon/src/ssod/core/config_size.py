"""Decides whether a configuration may get its new size."""

from collections.abc import Iterable

from ssod.core.crypto.envelope import MIN_ENVELOPE_BYTES
from ssod.core.limits import MAX_CONFIG_BYTES, format_byte_size
from ssod.errors import InvalidValue


def size_of_encrypted(envelopes: Iterable[bytes]) -> int:
    """The bytes of the values in these envelopes."""
    return sum(len(each) - MIN_ENVELOPE_BYTES for each in envelopes)


def require_config_size(subject: str, before: int, after: int) -> None:
    """Raises InvalidValue. A configuration that is too large already may be changed, as long as it does not grow."""
    if after > max(before, MAX_CONFIG_BYTES):
        raise InvalidValue(
            f"configuration {subject} would have {after:,} bytes, and the limit is {format_byte_size(MAX_CONFIG_BYTES)}",
            next_step="put some of its values into another configuration",
        )
