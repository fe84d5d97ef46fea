"""Reads and writes the sealed copy: the keyring in an encrypted file on this host's disk. The file contains the name of the sealing
key that decrypts it. docs/operations/sealing.md describes the format.
"""

from __future__ import annotations

import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from ssod.core.crypto.aead import DecryptionFailed
from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.core.ha.cache_expiry import LastConfirmed
from ssod.errors import DECODE_ERRORS
from ssod.seal.files import destroy, write_atomically
from ssod.seal.keys import CREDENTIAL, FILE, SealingKey, SealUnavailable

MAGIC: Final = b"holdfast sealed keyring 1\n"
MAGIC_2: Final = b"holdfast sealed keyring 2\n"
MAGIC_CACHE: Final = b"holdfast sealed cache 1\n"
# Version 1 of the format supports only these sealing keys. If the file is encrypted with one of them, write version 1, so that an
# earlier release can still read it.
_VERSION_1_KEYS: Final = (CREDENTIAL, FILE)
_MAX_KEY_NAME_LENGTH: Final = 64


class UnsealError(Exception):
    """No sealing key of this host can decrypt the sealed copy."""


class SealedContent(NamedTuple):
    """The content of the file, and the name of its key. In a sealed cache, `vouched` says when the master last confirmed the
    keyring. In a sealed copy, it is None.
    """

    keyring: Keyring
    key_name: str
    confirmed: LastConfirmed | None


class WriteResult(NamedTuple):
    """The name of the key that has encrypted the file. If this is not the configured key, `problem` says why."""

    key_name: str
    problem: str | None


class _Document(msgspec.Struct, forbid_unknown_fields=True):
    keyring: msgspec.Raw
    vouched: LastConfirmed | None = None


_DECODE_ERRORS = (DecryptionFailed, InvalidKeyring, ValueError, *DECODE_ERRORS)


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

    def write(self, keyring: Keyring, vouched: LastConfirmed | None = None) -> WriteResult:
        """Encrypt the keyring with the configured key, and write the file. If this key cannot be used, use the key that encrypted
        the present file. Raises OSError or its subclass SealUnavailable.
        """
        with self._lock:
            first = self._keys[0]
            try:
                write_atomically(self._path, _encrypt(first, keyring, vouched))
                return WriteResult(first.name, None)
            except SealUnavailable as error:
                # Fall back only to the key of the present file, because somebody may soon destroy an earlier key.
                existing = self._key_of_existing_file()
                if existing is None or existing is first:
                    raise
                write_atomically(self._path, _encrypt(existing, keyring, vouched))
                return WriteResult(existing.name, str(error))

    def _key_of_existing_file(self) -> SealingKey | None:
        """The key of the present file. None if there is no file, or if it cannot be decrypted."""
        try:
            name = self._decrypt(self._path.read_bytes()).key_name
        except (OSError, UnsealError, *_DECODE_ERRORS):
            return None
        return next(key for key in self._keys if key.name == name)

    def read(self) -> SealedContent | None:
        """Return the content of the file, or None if there is none. Raises UnsealError if it cannot be decrypted, and
        SealUnavailable if its key cannot be used now.
        """
        try:
            content = self._path.read_bytes()
        except FileNotFoundError:
            return None
        with self._lock:
            try:
                return self._decrypt(content)
            except _DECODE_ERRORS:
                raise UnsealError(f"{self._path} does not open with this host's sealing key") from None

    def _decrypt(self, content: bytes) -> SealedContent:
        if content.startswith(MAGIC):
            return self._decrypt_version_1(content[len(MAGIC) :])
        magic = next((magic for magic in (MAGIC_2, MAGIC_CACHE) if content.startswith(magic)), None)
        end = content.find(b"\n", len(magic), len(magic) + _MAX_KEY_NAME_LENGTH + 1) if magic is not None else -1
        if magic is None or end < 0:
            raise DecryptionFailed
        name, header, body = content[len(magic) : end].decode("ascii"), content[: end + 1], content[end + 1 :]
        for key in self._keys:
            if key.name == name:
                document = msgspec.json.decode(key.open(body, header), type=_Document)
                if (document.vouched is None) is (magic == MAGIC_CACHE):
                    raise DecryptionFailed
                return SealedContent(Keyring.from_document(bytes(document.keyring)), name, document.vouched)
        raise UnsealError(f"{self._path} was sealed with {name!r}, and this host has {', '.join(self.key_names)}")

    def _decrypt_version_1(self, body: bytes) -> SealedContent:
        for key in self._keys:
            if key.name in _VERSION_1_KEYS:
                with suppress(DecryptionFailed):
                    return SealedContent(Keyring.from_document(key.open(body, MAGIC)), key.name, None)
        raise DecryptionFailed

    def move_aside(self, keyring: Keyring) -> Path:
        """Rename the file, which contains `keyring`, so that the next write does not destroy it. Raises OSError."""
        with self._lock:
            return self._path.replace(self._path.with_name(f"{self._path.name}.{keyring.current.id.hex()}"))

    def destroy(self) -> None:
        """Overwrite and delete the file. Raises OSError."""
        with self._lock:
            destroy(self._path)


def is_cache(path: Path) -> bool:
    """Whether the file is a sealed cache, which expires. Servers that can become the master have a sealed copy instead. Raises
    OSError.
    """
    try:
        with path.open("rb") as file:
            return file.read(len(MAGIC_CACHE)) == MAGIC_CACHE
    except FileNotFoundError:
        return False


def _encrypt(key: SealingKey, keyring: Keyring, vouched: LastConfirmed | None) -> bytes:
    if vouched is None and key.name in _VERSION_1_KEYS:
        return MAGIC + key.seal(keyring.to_document(), MAGIC)
    header = (MAGIC_2 if vouched is None else MAGIC_CACHE) + key.name.encode("ascii") + b"\n"
    return header + key.seal(msgspec.json.encode(_Document(msgspec.Raw(keyring.to_document()), vouched)), header)
