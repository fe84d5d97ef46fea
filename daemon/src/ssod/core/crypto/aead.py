"""XAES-256-GCM as specified by C2SP (c2sp.org/XAES-256-GCM). No other file uses authenticated encryption (AEAD).

The key has 256 bits. The nonce has 192 random bits, so no nonce occurs twice. The key and the first half of the nonce give a
subkey, through the CMAC-based KDF of NIST SP 800-108r1. AES-GCM then encrypts with this subkey and the second half of the nonce.
"""

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

AES_KEY_BYTES = 32
NONCE_BYTES = 24
TAG_BYTES = 16

# Multiply a 128-bit number by this constant to get a 256-bit number that contains it twice.
_BLOCK_DOUBLING_FACTOR = 1 << 128 | 1


class DecryptionFailed(Exception):
    """The data cannot be decrypted: the key, nonce, associated data and ciphertext do not belong together."""


class Xaes256Gcm:
    """One key, ready to use. Do not use the same object in two threads at once, because it has only one AES context.

    Source: C2SP XAES-256-GCM v1.0.0. The specification's test vectors are in `tests/vectors/`.
    """

    __slots__ = ("_derive", "_masks")

    def __init__(self, key: bytes) -> None:
        if len(key) != AES_KEY_BYTES:
            raise ValueError(f"XAES-256-GCM takes a key of {AES_KEY_BYTES} bytes")
        # The specification encrypts single AES blocks here, which is ECB. Ruff reports ECB as S305.
        self._derive = Cipher(algorithms.AES(key), modes.ECB()).encryptor().update  # noqa: S305
        zero_block = int.from_bytes(self._derive(bytes(16)), "big")
        subkey = (zero_block << 1) & ((1 << 128) - 1)
        if zero_block >> 127:
            subkey ^= 0x87
        # To derive a key, AES encrypts two blocks. Each consists of 0x00, its number (1 or 2), 'X', 0x00 and nonce[:12], XORed with
        # the CMAC subkey. The masks are these blocks without the nonce.
        self._masks = (subkey ^ (0x00015800 << 96)) << 128 | (subkey ^ (0x00025800 << 96))

    def _cipher_for_nonce(self, nonce: bytes) -> AESGCM:
        blocks = int.from_bytes(nonce[:12], "big") * _BLOCK_DOUBLING_FACTOR ^ self._masks
        return AESGCM(self._derive(blocks.to_bytes(32, "big")))

    def seal(self, nonce: bytes, plaintext: bytes, associated: bytes) -> bytes:
        """Encrypt. Returns the ciphertext and its tag, together `len(plaintext) + 16` bytes. `nonce` must be 24 new random bytes
        each time.
        """
        if len(nonce) != NONCE_BYTES:
            raise ValueError(f"XAES-256-GCM takes a nonce of {NONCE_BYTES} bytes")
        return self._cipher_for_nonce(nonce).encrypt(nonce[12:], plaintext, associated)

    def open(self, nonce: bytes, ciphertext: bytes, associated: bytes) -> bytes:
        """Decrypt. Returns the plaintext, or raises DecryptionFailed."""
        if len(nonce) != NONCE_BYTES or len(ciphertext) < TAG_BYTES:
            raise DecryptionFailed
        try:
            return self._cipher_for_nonce(nonce).decrypt(nonce[12:], ciphertext, associated)
        except InvalidTag:
            raise DecryptionFailed from None
