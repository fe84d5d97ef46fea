"""XAES-256-GCM follows the specification from C2SP. The tests use its official vectors, and wrong input."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ssod.core.crypto.aead import AES_KEY_BYTES, NONCE_BYTES, TAG_BYTES, DecryptionFailed, Xaes256Gcm

PUBLISHED = json.loads((Path(__file__).parents[2] / "vectors" / "xaes-256-gcm.json").read_text())
VECTORS = [pytest.param(vector, id=vector["comment"]) for vector in PUBLISHED["vectors"]]

# The maximum that one iteration reads from the stream: key, nonce, and two byte strings of up to 255 bytes, each with a length
# byte.
MOST_BYTES = AES_KEY_BYTES + NONCE_BYTES + 2 * 256


def stream(iterations: int) -> Iterator[tuple[bytes, bytes, bytes, bytes]]:
    """(key, nonce, plaintext, associated data), read from SHAKE-128 of an empty input as the specification says."""
    # hashlib returns SHAKE's output only as a whole.
    content = memoryview(hashlib.shake_128(b"").digest(iterations * MOST_BYTES))
    at = 0

    def take(count: int) -> bytes:
        nonlocal at
        at += count
        return bytes(content[at - count : at])

    for _ in range(iterations):
        yield take(AES_KEY_BYTES), take(NONCE_BYTES), take(take(1)[0]), take(take(1)[0])


def accumulated(iterations: int) -> str:
    digest = hashlib.shake_128()
    for key, nonce, plaintext, associated in stream(iterations):
        cipher = Xaes256Gcm(key)
        sealed = cipher.seal(nonce, plaintext, associated)
        assert cipher.open(nonce, sealed, associated) == plaintext
        digest.update(sealed)
    return digest.hexdigest(32)


@pytest.mark.parametrize("vector", VECTORS)
def test_published_vectors_encrypt_and_decrypt(vector: dict[str, Any]) -> None:
    """Encrypting each published vector gives exactly the published bytes, and decrypting them gives the plaintext."""
    key, nonce, plaintext, associated, ciphertext = (
        bytes.fromhex(vector[part]) for part in ("key", "nonce", "plaintext", "associated", "ciphertext")
    )
    cipher = Xaes256Gcm(key)
    assert cipher.seal(nonce, plaintext, associated) == ciphertext
    assert cipher.open(nonce, ciphertext, associated) == plaintext


def test_random_stream_begins_as_specified() -> None:
    key = next(stream(1))[0]
    assert key.hex().startswith("7f9c2ba4e88f827d616045507605853e")


def test_ten_thousand_random_cases_give_the_published_hash() -> None:
    """Ten thousand keys, nonces, lengths and associated data give the published hash of all ciphertexts."""
    assert accumulated(10_000) == PUBLISHED["accumulated"]["10000"]


@pytest.mark.parametrize("length", [0, 16, AES_KEY_BYTES - 1, AES_KEY_BYTES + 1])
def test_key_with_wrong_length_is_refused(length: int) -> None:
    """A key must have 32 bytes."""
    with pytest.raises(ValueError, match="32 bytes"):
        Xaes256Gcm(bytes(length))


@pytest.mark.parametrize("length", [0, 12, NONCE_BYTES - 1, NONCE_BYTES + 1])
def test_nonce_with_wrong_length_is_refused(length: int) -> None:
    """A nonce must have 24 bytes. Shorter ones would repeat sooner."""
    cipher = Xaes256Gcm(bytes(AES_KEY_BYTES))
    with pytest.raises(ValueError, match="24 bytes"):
        cipher.seal(bytes(length), b"", b"")
    with pytest.raises(DecryptionFailed):
        cipher.open(bytes(length), bytes(TAG_BYTES), b"")


@pytest.mark.parametrize("length", range(TAG_BYTES))
def test_input_shorter_than_the_tag_is_refused(length: int) -> None:
    """Input that is shorter than the tag fails like any other wrong input, and does not cause an internal error."""
    with pytest.raises(DecryptionFailed):
        Xaes256Gcm(bytes(AES_KEY_BYTES)).open(bytes(NONCE_BYTES), bytes(length), b"")


def test_cipher_keeps_no_state_between_calls() -> None:
    """The stored AES context does not keep any data from one value to the next."""
    cipher = Xaes256Gcm(bytes(AES_KEY_BYTES))
    first = cipher.seal(bytes(NONCE_BYTES), b"value", b"place")
    for number in range(50):
        nonce = number.to_bytes(NONCE_BYTES, "big")
        cipher.open(nonce, cipher.seal(nonce, b"another", b""), b"")
    assert cipher.seal(bytes(NONCE_BYTES), b"value", b"place") == first
