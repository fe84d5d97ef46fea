"""The signature of a row in the SSO database: an envelope that only a holder of the master secret can make.

docs/reference/formats.md specifies it. The hashes are inside the envelope, so a rotation re-encrypts a signature like a value, and
cannot make a forged row valid.
"""

import hashlib

from ssod.core.crypto.envelope import MIN_ENVELOPE_BYTES, CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.rights import RowId, Signature

_TIME_BYTES, _CONTENT_HASH_BYTES, _VALUE_HASH_BYTES = 8, 32, 16


def hash_value(field: str, plaintext: bytes) -> bytes:
    return hashlib.sha256(b"%s\0%s" % (field.encode(), plaintext)).digest()[:_VALUE_HASH_BYTES]


def count_signed_values(sealed_bytes: int) -> int:
    """How many values a signature of this length covers."""
    return max(0, sealed_bytes - MIN_ENVELOPE_BYTES - _TIME_BYTES - _CONTENT_HASH_BYTES) // _VALUE_HASH_BYTES


def signature_place(row: RowId) -> CiphertextPlace:
    return CiphertextPlace("", f"row {row.table}", row.key[0], "".join(row.key[1:]))


def seal_signature(keyring: Keyring, row: RowId, signature: Signature, random: RandomBytesSource) -> bytes:
    plaintext = b"".join((signature.signed_at.to_bytes(_TIME_BYTES), signature.content, *sorted(signature.values)))
    return keyring.encrypt(signature_place(row), plaintext, random)


def open_signature(keyring: Keyring, row: RowId, sealed: bytes) -> Signature:
    """Raises CiphertextRejected, UnknownKeyId."""
    plaintext, start = keyring.decrypt(signature_place(row), sealed), _TIME_BYTES + _CONTENT_HASH_BYTES
    values = frozenset([plaintext[at : at + _VALUE_HASH_BYTES] for at in range(start, len(plaintext), _VALUE_HASH_BYTES)])
    return Signature(int.from_bytes(plaintext[:_TIME_BYTES]), plaintext[_TIME_BYTES:start], values)
