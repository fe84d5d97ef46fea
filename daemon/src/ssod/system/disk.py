"""Makes sure that files and their names survive a power cut."""

import errno
import os
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path


def sync_path(path: Path) -> None:
    """Write a file's content, or the names in a directory, to the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # some network file systems cannot sync a directory
            raise
    finally:
        os.close(descriptor)


def sync_name(path: Path) -> None:
    """Call this after a file or directory was created, renamed or removed."""
    try:
        sync_path(path.absolute().parent)
    except PermissionError:  # a directory that one may write to, but not read
        os.sync()


def write_atomically(target: Path, data: bytes | Iterable[bytes], *, mode: int = 0o600, sync: bool = True) -> None:
    """Create or replace a file in one step, so that a reader sees the old content or the new one. Raises OSError.

    With `sync`, the file is on the disk when this returns. Without it, a power cut may leave an empty file. The file must have
    only one writer, because the temporary name is fixed. So the next write removes what a killed process has left.
    """
    path = target.with_name(f".{target.name}.new")
    path.unlink(missing_ok=True)
    with _new_file(path, data, mode, sync=sync):
        path.replace(target)
    if sync:
        sync_name(target)


def staged_file(target: Path, data: bytes | Iterable[bytes]) -> AbstractContextManager[Path]:
    """Write a private file beside `target`, and delete it at the end unless the caller has renamed it. Raises OSError."""
    return _new_file(temporary_path(target), data, 0o600, sync=True)


@contextmanager
def _new_file(path: Path, data: bytes | Iterable[bytes], mode: int, *, sync: bool) -> Iterator[Path]:
    # O_EXCL follows no link. The directory may belong to another user, who could plant one.
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with open(descriptor, "wb") as file:
            os.fchmod(descriptor, mode)
            file.writelines([data] if isinstance(data, bytes) else data)
            file.flush()
            if sync:
                os.fsync(descriptor)
        yield path
    finally:
        path.unlink(missing_ok=True)


def temporary_path(target: Path) -> Path:
    return target.with_name(f".{target.name}.{os.urandom(4).hex()}.new")


def move_into_place(path: Path, target: Path) -> None:
    """Give a prepared file its final name in one step, and write the new name to the disk."""
    path.replace(target)
    sync_name(target)
