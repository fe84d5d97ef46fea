"""The envelope: how an encrypted value is written as bytes and as text. docs/reference/formats.md specifies it.

An envelope belongs to one place, such as a field of a configuration. In another place, it cannot be decrypted. The caller chooses
the key and the nonce.
"""

import binascii
import struct
from collections.abc import Callable, Sequence

import msgspec

from ssod.core.crypto.aead import NONCE_BYTES, TAG_BYTES, DecryptionFailed, Xaes256Gcm
from ssod.errors import CiphertextRejected

ENVELOPE_VERSION = 1
KEY_ID_BYTES = 16
CIPHERTEXT_PREFIX = "hf1."
ENVELOPE_HEADER_BYTES = 1 + KEY_ID_BYTES
MIN_ENVELOPE_BYTES = ENVELOPE_HEADER_BYTES + NONCE_BYTES + TAG_BYTES

_NONCE_END = ENVELOPE_HEADER_BYTES + NONCE_BYTES
_ENVELOPE_VERSION_BYTE = bytes([ENVELOPE_VERSION])
_pack_length = struct.Struct(">I").pack
_BASE64_TO_BASE64URL = bytes.maketrans(b"+/", b"-_")
# Translates base64url to base64. Characters that base64url does not allow become "!", which the decoder refuses.
_BASE64URL_TO_BASE64 = bytes.maketrans(b"-_+/=", b"+/!!!")
_BASE64URL_ALPHABET = frozenset(b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
# The index is the length of a base64url text modulo 4. Each pair has the padding that base64 needs, and the characters with which
# the text may end. The unused bits of these characters are zero. A length of 1 modulo 4 is impossible, and the decoder refuses it.
_VALID_BASE64URL_ENDINGS = (
    (b"", _BASE64URL_ALPHABET),
    (b"", _BASE64URL_ALPHABET),
    (b"==", frozenset(b"AQgw")),
    (b"=", frozenset(b"AEIMQUYcgkosw048")),
)


class CiphertextPlace(msgspec.Struct, frozen=True):
    """Where a value is stored. A ciphertext that is moved to another place cannot be decrypted."""

    application: str
    kind: str
    name: str
    field: str


def place_to_associated_data(place: CiphertextPlace) -> bytes:
    """A place as bytes: for each part, its length (32 bits, big-endian) and its UTF-8 text."""
    a, k, n, f = place.application.encode(), place.kind.encode(), place.name.encode(), place.field.encode()
    return b"".join((_pack_length(len(a)), a, _pack_length(len(k)), k, _pack_length(len(n)), n, _pack_length(len(f)), f))


def seal_envelopes(
    cipher: Xaes256Gcm, key_id: bytes, nonces: bytes, place: CiphertextPlace, plaintexts: Sequence[bytes]
) -> list[bytes]:
    """Encrypt. `nonces` has 24 bytes for each value. An envelope is the version (1 byte), the key id (16 bytes), the nonce, and the
    ciphertext with its tag.
    """
    header = _ENVELOPE_VERSION_BYTE + key_id
    associated, envelopes, at = header + place_to_associated_data(place), [], 0
    for plaintext in plaintexts:
        nonce = nonces[at : at + NONCE_BYTES]
        envelopes.append(header + nonce + cipher.seal(nonce, plaintext, associated))
        at += NONCE_BYTES
    return envelopes


def is_envelope(content: bytes) -> bool:
    return len(content) >= MIN_ENVELOPE_BYTES and content[0] == ENVELOPE_VERSION


def cut_key_id(content: bytes) -> bytes:
    """The bytes where an envelope has its key id. Use this if the content may be damaged, and must raise no error yet."""
    return content[1:ENVELOPE_HEADER_BYTES]


def read_envelope_key_id(envelope: bytes) -> bytes:
    """The key id in an envelope. Raises CiphertextRejected if this is not an envelope."""
    if len(envelope) < MIN_ENVELOPE_BYTES:
        raise CiphertextRejected("the ciphertext is cut off: it is shorter than that of an empty value")
    if envelope[0] != ENVELOPE_VERSION:
        raise CiphertextRejected(f"the ciphertext has version {envelope[0]}; this server reads version {ENVELOPE_VERSION}")
    return envelope[1:ENVELOPE_HEADER_BYTES]


def open_envelopes(find_cipher: Callable[[bytes], Xaes256Gcm], place: CiphertextPlace, envelopes: Sequence[bytes]) -> list[bytes]:
    """Return the plaintexts. `find_cipher` gets a key id. Raises CiphertextRejected if an envelope was altered, or belongs to
    another place.
    """
    place_bytes, header, plaintexts = place_to_associated_data(place), None, []
    try:
        for envelope in envelopes:
            if envelope[:ENVELOPE_HEADER_BYTES] != header or len(envelope) < MIN_ENVELOPE_BYTES:
                cipher, header = find_cipher(read_envelope_key_id(envelope)), envelope[:ENVELOPE_HEADER_BYTES]
                associated = header + place_bytes
            plaintexts.append(cipher.open(envelope[ENVELOPE_HEADER_BYTES:_NONCE_END], envelope[_NONCE_END:], associated))
    except DecryptionFailed:
        raise CiphertextRejected(
            "the ciphertext was altered, or belongs to another application, context, name or field",
            next_step="decrypt it with the same application and context that it was encrypted with",
        ) from None
    return plaintexts


def envelope_to_text(envelope: bytes, prefix: str = CIPHERTEXT_PREFIX) -> str:
    """Return the prefix, such as `hf1.`, and the envelope in base64url without padding. Tickets have another prefix than values."""
    return prefix + binascii.b2a_base64(envelope, newline=False).translate(_BASE64_TO_BASE64URL).rstrip(b"=").decode("ascii")


def envelope_from_text(text: str, prefix: str = CIPHERTEXT_PREFIX) -> bytes:
    """Read the envelope from its text. Raises CiphertextRejected if `envelope_to_text` would write it differently."""
    if not text.startswith(prefix):
        raise CiphertextRejected(f"the ciphertext does not begin with {prefix!r}")
    try:
        body = text[len(prefix) :].encode("ascii")
        padding, last = _VALID_BASE64URL_ENDINGS[len(body) % 4]
        envelope = binascii.a2b_base64(body.translate(_BASE64URL_TO_BASE64) + padding, strict_mode=True)
    except (ValueError, UnicodeEncodeError):
        raise CiphertextRejected("the ciphertext is not base64url") from None
    # The last character has unused bits, which must be zero. So there is only one text for each envelope.
    if body and body[-1] not in last:
        raise CiphertextRejected("the ciphertext is not canonical base64url")
    return envelope
