"""Reads and writes the sealed copy: the keyring in an encrypted file on this host's disk. The file contains the name of the sealing
key that decrypts it. docs/reference/formats.md describes the format.
"""

import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from ssod.core.crypto.aead import DecryptionFailed
from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.core.ha.cache_expiry import KeyringConfirmation
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.seal.files import shred_file
from ssod.seal.keys import FILE, SEALING_KEY_CREDENTIAL, SealingKey, SealingKeyUnavailable
from ssod.system.disk import write_atomically

SEALED_COPY_MAGIC_V1: Final = b"holdfast sealed keyring 1\n"
SEALED_COPY_MAGIC_V2: Final = b"holdfast sealed keyring 2\n"
SEALED_CACHE_MAGIC: Final = b"holdfast sealed cache 1\n"
# Version 1 of the format is only read. It does not name its sealing key, which is one of these.
_V1_SEALING_KEY_NAMES: Final = (SEALING_KEY_CREDENTIAL, FILE)
_MAX_SEALING_KEY_NAME_LENGTH: Final = 64


class UnsealError(Exception):
    """No sealing key of this host can decrypt the sealed copy."""


class UnsealedKeyring(NamedTuple):
    """The content of the file, and the name of its key. In a sealed cache, `vouched` says when the master last confirmed the
    keyring. In a sealed copy, it is None.
    """

    keyring: Keyring
    key_name: str
    confirmed: KeyringConfirmation | None


class SealedCopyWriteResult(NamedTuple):
    """The name of the key that has encrypted the file. If this is not the configured key, `problem` says why."""

    key_name: str
    problem: str | None


class _SealedKeyringDocument(msgspec.Struct, forbid_unknown_fields=True):
    keyring: msgspec.Raw
    vouched: KeyringConfirmation | None = None


_UNSEAL_ERRORS = (DecryptionFailed, InvalidKeyring, ValueError, *MSGSPEC_DECODE_ERRORS)


class SealedCopy:
    """Reads and writes the file with the encrypted keyring. The methods block, so call them outside the event loop."""

    def __init__(self, path: Path, keys: Sequence[SealingKey]) -> None:
        """`keys[0]` encrypts. All keys can decrypt, so that the file can still be read after the sealing key was changed."""
        self._path = path
        self._keys = tuple(keys)
        # Only one thread may write at a time, because all threads use the same temporary file.
        self._lock = threading.Lock()

    @property
    def sealing_key_name(self) -> str:
        return self._keys[0].name

    @property
    def key_names(self) -> list[str]:
        return sorted(key.name for key in self._keys)

    def write(self, keyring: Keyring, vouched: KeyringConfirmation | None = None) -> SealedCopyWriteResult:
        """Encrypt the keyring with the configured key, and write the file. If this key cannot be used, use the key that encrypted
        the present file. Raises OSError or its subclass SealingKeyUnavailable.
        """
        with self._lock:
            first = self._keys[0]
            try:
                write_atomically(self._path, _encrypt_sealed_copy(first, keyring, vouched))
                return SealedCopyWriteResult(first.name, None)
            except SealingKeyUnavailable as error:
                # Fall back only to the key of the present file, because somebody may soon destroy an earlier key.
                existing = self._key_of_existing_file()
                if existing is None or existing is first:
                    raise
                write_atomically(self._path, _encrypt_sealed_copy(existing, keyring, vouched))
                return SealedCopyWriteResult(existing.name, str(error))

    def _key_of_existing_file(self) -> SealingKey | None:
        """The key of the present file. None if there is no file, or if it cannot be decrypted."""
        try:
            name = self._decrypt(self._path.read_bytes()).key_name
        except (OSError, UnsealError, *_UNSEAL_ERRORS):
            return None
        return next(key for key in self._keys if key.name == name)

    def read(self) -> UnsealedKeyring | None:
        """Return the content of the file, or None if there is none. Raises UnsealError if it cannot be decrypted, and
        SealingKeyUnavailable if its key cannot be used now.
        """
        try:
            content = self._path.read_bytes()
        except FileNotFoundError:
            return None
        with self._lock:
            try:
                return self._decrypt(content)
            except _UNSEAL_ERRORS:
                raise UnsealError(f"{self._path} does not open with this host's sealing key") from None

    def _decrypt(self, content: bytes) -> UnsealedKeyring:
        if content.startswith(SEALED_COPY_MAGIC_V1):
            return self._decrypt_version_1(content[len(SEALED_COPY_MAGIC_V1) :])
        magic = next((magic for magic in (SEALED_COPY_MAGIC_V2, SEALED_CACHE_MAGIC) if content.startswith(magic)), None)
        end = content.find(b"\n", len(magic), len(magic) + _MAX_SEALING_KEY_NAME_LENGTH + 1) if magic is not None else -1
        if magic is None or end < 0:
            raise DecryptionFailed
        name, header, body = content[len(magic) : end].decode("ascii"), content[: end + 1], content[end + 1 :]
        for key in self._keys:
            if key.name == name:
                document = msgspec.json.decode(key.open(body, header), type=_SealedKeyringDocument)
                if (document.vouched is None) is (magic == SEALED_CACHE_MAGIC):
                    raise DecryptionFailed
                return UnsealedKeyring(Keyring.from_document(bytes(document.keyring)), name, document.vouched)
        raise UnsealError(f"{self._path} was sealed with {name!r}, and this host has {', '.join(self.key_names)}")

    def _decrypt_version_1(self, body: bytes) -> UnsealedKeyring:
        for key in self._keys:
            if key.name in _V1_SEALING_KEY_NAMES:
                with suppress(DecryptionFailed):
                    return UnsealedKeyring(Keyring.from_document(key.open(body, SEALED_COPY_MAGIC_V1)), key.name, None)
        raise DecryptionFailed

    def move_aside(self, keyring: Keyring) -> Path:
        """Rename the file, which contains `keyring`, so that the next write does not destroy it. Raises OSError."""
        with self._lock:
            return self._path.replace(self._path.with_name(f"{self._path.name}.{keyring.current.id.hex()}"))

    def destroy(self) -> None:
        """Overwrite and delete the file. Raises OSError."""
        with self._lock:
            shred_file(self._path)


def is_sealed_cache_file(path: Path) -> bool:
    """Whether the file is a sealed cache, which expires. Servers that can become the master have a sealed copy instead. Raises
    OSError.
    """
    try:
        with path.open("rb") as file:
            return file.read(len(SEALED_CACHE_MAGIC)) == SEALED_CACHE_MAGIC
    except FileNotFoundError:
        return False


def _encrypt_sealed_copy(key: SealingKey, keyring: Keyring, vouched: KeyringConfirmation | None) -> bytes:
    header = (SEALED_COPY_MAGIC_V2 if vouched is None else SEALED_CACHE_MAGIC) + key.name.encode("ascii") + b"\n"
    return header + key.seal(msgspec.json.encode(_SealedKeyringDocument(msgspec.Raw(keyring.to_document()), vouched)), header)
