# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The environment's files on the control node. Files that ansible-vault has encrypted are read and written like all others."""

import contextlib
import os
import subprocess
import tempfile
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import sync_path, write_atomically

SHARED_MEMORY_DIR = "/dev/shm"  # noqa: S108  only as the parent of a private temporary directory
VAULT_HEADER = b"$ANSIBLE_VAULT;"


class ControlNodeFileError(Exception):
    """A file cannot be read or written. The message says what to do."""


class VaultPasswordError(Exception):
    """None of this run's vault passwords fits, or it is not clear which one to use."""


class Vault(t.Protocol):
    """The vault passwords of a run. Both methods raise VaultPasswordError."""

    @property
    def has_password(self) -> bool: ...

    def decrypt(self, content: bytes) -> bytes: ...

    def encrypt(self, content: bytes, like: bytes | None) -> bytes:
        """Encrypt with the password that opens `like`, if that is given. The run may also have passwords of other environments."""


class ControlNodeFiles:
    """Files on the control node. Every method raises ControlNodeFileError."""

    def __init__(self, vault: Vault) -> None:
        self._vault = vault

    @property
    def has_password(self) -> bool:
        """Whether secret files are written encrypted."""
        return self._vault.has_password

    def exists(self, path: str) -> bool:
        """Unlike os.path.exists, this never calls a file missing because the user may not look for it."""
        try:
            os.stat(path)
        except FileNotFoundError, NotADirectoryError:
            return False
        except OSError as error:
            raise ControlNodeFileError(f"{path} cannot be read: {error.strerror}") from None
        return True

    def is_encrypted(self, path: str) -> bool:
        """Whether ansible-vault has encrypted the file."""
        return _read_file(path).startswith(VAULT_HEADER)

    def read(self, path: str) -> bytes:
        """The content of the file, decrypted if necessary."""
        content = _read_file(path)
        if not content.startswith(VAULT_HEADER):
            return content
        if b"\n<<<<<<< " in content:
            raise ControlNodeFileError(f"{path} has a conflict of git: keep the version of the colleague who has changed the hosts last")
        if not self.has_password:
            raise ControlNodeFileError(f"{path} is encrypted with ansible-vault, and this run has no vault password: add --vault-password-file FILE")
        try:
            return self._vault.decrypt(content)
        except VaultPasswordError as error:
            raise ControlNodeFileError(f"{path}: {error}") from None

    def write_secret(self, path: str, content: bytes, like: str) -> None:
        """Write a private file. If this run has a vault password, the file is encrypted, with the same one as the file `like` if that has one."""
        _write_atomically(path, self._encrypt_if_possible(path, content, like), 0o600)

    def require_encryptable(self, path: str, like: str) -> None:
        """Refuse, as `write_secret` would, if the vault password cannot be chosen. Writes nothing."""
        self._encrypt_if_possible(path, b"", like)

    def _encrypt_if_possible(self, path: str, content: bytes, like: str) -> bytes:
        if not self.has_password:
            return content
        other = _read_file(like) if self.exists(like) else b""
        try:
            return self._vault.encrypt(content, other if other.startswith(VAULT_HEADER) else None)
        except VaultPasswordError as error:
            raise ControlNodeFileError(f"{path} cannot be encrypted with ansible-vault: {error}") from None

    def write_public(self, path: str, content: bytes) -> None:
        """Writes a file that everybody may read."""
        _write_atomically(path, content, 0o644)

    def write_private(self, path: str, content: bytes) -> None:
        """Write a file that only its owner may read. It is never encrypted."""
        _write_atomically(path, content, 0o600)

    def write_with_umask(self, path: str, content: bytes) -> None:
        """Write a file whose readers the user's umask decides."""
        umask = os.umask(0o077)
        os.umask(umask)
        _write_atomically(path, content, 0o666 & ~umask)

    def decrypted_path(self, path: str) -> t.ContextManager[str]:
        """Give the path of a file with the decrypted content. It has the same name, because the module `copy` may use that."""
        return private_file(self.read(path), os.path.basename(path)) if self.is_encrypted(path) else contextlib.nullcontext(path)


@contextlib.contextmanager
def private_file(content: bytes, name: str = "secret") -> t.Iterator[str]:
    """Give the path of a file with this content, and delete it afterwards. It is in memory if this host has /dev/shm."""
    directory = tempfile.mkdtemp(prefix="holdfast-", dir=SHARED_MEMORY_DIR if os.path.isdir(SHARED_MEMORY_DIR) else None)
    # The shell removes the directory when its input ends. That also happens if this process is killed, for example by Ctrl-C.
    remover = ["/bin/sh", "-c", 'read -r _; rm -rf "$1"', "sh", directory]
    with subprocess.Popen(remover, stdin=subprocess.PIPE, start_new_session=True):  # noqa: S603  a fixed script
        path = os.path.join(directory, name)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as stream:
            stream.write(content)
        yield path


def _read_file(path: str) -> bytes:
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except OSError as error:
        raise ControlNodeFileError(f"{path} cannot be read: {error.strerror}") from None


def make_directories(path: str) -> None:
    """Make a private directory and its missing parents, so that they survive a power cut. Raises OSError."""
    path = os.path.abspath(path)
    if not os.path.isdir(path):
        make_directories(os.path.dirname(path))
        os.makedirs(path, mode=0o700, exist_ok=True)
        sync_path(os.path.dirname(path))


def _write_atomically(path: str, content: bytes, mode: int) -> None:
    """Write a file so that there is always either the complete old one or the complete new one."""
    try:
        make_directories(os.path.dirname(path))
        write_atomically(path, content, mode)
    except OSError as error:
        raise ControlNodeFileError(f"{path} cannot be written: {error.strerror}") from None
    except SsodError as error:
        raise ControlNodeFileError(error.detail) from None
