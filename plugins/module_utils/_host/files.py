# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Writes files so that there is always either the complete old file or the complete new one."""

from __future__ import annotations

import contextlib
import errno
import hashlib
import os
import tempfile
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError

if t.TYPE_CHECKING:  # lookups import this file too, and must start quickly
    from ansible.module_utils.basic import AnsibleModule


def read_file_if_exists(path: str) -> bytes | None:
    """The content of a file, or None if it does not exist."""
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise _unusable_file_error(path, "read", error) from error


def sha256_hex(content: bytes | None) -> str | None:
    """The SHA-256 of a file's content in hex, or None if there is no file."""
    return None if content is None else hashlib.sha256(content).hexdigest()


class StagedFile:
    """A temporary file beside its destination. It is private to its owner unless `write` gets another mode."""

    def __init__(self, path: str, destination: str) -> None:
        self.path = path
        self._destination = destination

    def write(self, content: bytes, mode: int = 0o600) -> None:
        """Write to the disk, and drop the content from the page cache. So the next read shows what is on the disk."""
        try:
            with open(self.path, "wb") as stream:
                stream.write(content)
                stream.flush()
                os.fchmod(stream.fileno(), mode)
                os.fsync(stream.fileno())
                os.posix_fadvise(stream.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        except OSError as error:
            raise _unusable_file_error(self._destination, "written", error) from error

    def commit(self) -> None:
        """Replace the destination in one step."""
        try:
            os.replace(self.path, self._destination)
            sync_path(os.path.dirname(self._destination))
        except OSError as error:
            raise _unusable_file_error(self._destination, "replaced", error) from error


@contextlib.contextmanager
def staged_file(destination: str) -> t.Iterator[StagedFile]:
    """Create a staged file in the directory of the destination, so that `commit` can replace the destination in one step. At the end, delete the
    staged file if it was not committed.
    """
    directory = os.path.dirname(destination)
    try:
        # mkstemp creates it with mode 0600 before it has any content.
        descriptor, path = tempfile.mkstemp(prefix="." + os.path.basename(destination) + ".", dir=directory)
    except OSError as error:
        raise _unusable_file_error(destination, "written", error) from error
    os.close(descriptor)
    try:
        yield StagedFile(path, destination)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)


def write_atomically(path: str, content: bytes, mode: int) -> None:
    """Create or replace a file in one step. It is on the disk when this returns. Raises SsodError."""
    with staged_file(path) as staged:
        staged.write(content, mode)
        staged.commit()


def file_mode_error(mode: t.Any) -> str | None:
    """Why a mode is probably wrong. Without quotes, YAML reads 0600 as an octal number, but 600 as a decimal one, which is the mode 1130.

    Such a number nearly always gives a mode that nobody wants for a file: with special bits, writing without reading, or more rights for
    the group than for the owner.
    """
    if not isinstance(mode, int):
        return None
    owner, group, others = mode >> 6, mode >> 3 & 7, mode & 7
    if 0 <= owner <= 7 and not group & ~owner and not any(each & 6 == 2 for each in (owner, group, others)):
        return None
    return f'mode is the number {mode}, which would be the mode {mode:04o}: write it in quotes, such as "0600"'


def set_file_permissions(module: AnsibleModule, path: str, mode: str, diff: dict[str, t.Any] | None = None) -> bool:
    """Set the mode, and the owner and group from the options. Returns whether that is, or would be, a change, and adds it to `diff`."""
    changed = module.set_mode_if_different(path, mode, False, diff)
    changed = module.set_owner_if_different(path, module.params["owner"], changed, diff)
    return module.set_group_if_different(path, module.params["group"], changed, diff)


def sync_path(path: str) -> None:
    """Write a file's content, or the names in a directory, to the disk. Raises OSError."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # some shared folders cannot sync a directory
            raise
    finally:
        os.close(descriptor)


def _unusable_file_error(path: str, operation: str, error: OSError) -> SsodError:
    return SsodError(
        "file-unusable",
        f"{path} cannot be {operation}: {os.strerror(error.errno) if error.errno else error}",
        f"check that {os.path.dirname(path)} exists and that the user of this task may write there",
    )
