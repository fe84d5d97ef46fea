"""Reads input files, and writes private files that are either complete and on the disk, or do not exist."""

import os
import stat
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import IO

from ssod.cli.common.errors import UsageError
from ssod.cli.common.output import warn
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, format_byte_size
from ssod.core.text import NotText, decode_file, single_line
from ssod.system.disk import move_into_place, staged_file

STDIN_PATH = Path("-")


def read_file_or_stdin(path: Path, description: str, limit: int = MAX_CIPHERTEXT_BODY_BYTES) -> bytes:
    """Read a file, or standard input for `-`. Refuses more than `limit` bytes, by default the limit of a request.

    `description` names the file in error messages.
    """
    try:
        with nullcontext(sys.stdin.buffer) if path == STDIN_PATH else path.open("rb") as file:
            size = stream_size(file) or 0
            content = b"" if size > limit else file.read(limit + 1)
    except OSError as error:
        raise unreadable_file_error(f"{description} {path}", error) from None
    if max(size, len(content)) > limit:
        raise UsageError(
            f"{description} {path} has more than {format_byte_size(limit)}, which is the limit", next_step="nothing was sent"
        )
    return content


def unreadable_file_error(subject: object, error: OSError) -> UsageError:
    return UsageError(f"cannot read {subject}: {error.strerror}", next_step="name a file that you may read")


def stream_size(stream: IO[bytes]) -> int | None:
    """The size of a stream, or None if it is not known yet, as for a pipe."""
    try:
        return os.fstat(stream.fileno()).st_size or None
    except OSError:
        return None


def read_single_line_file(path: Path, description: str) -> str:
    """Read one line of text, such as a passphrase, and remove what an editor added around it."""
    return decode_single_line(read_file_or_stdin(path, description), f"{description} {path}")


def decode_single_line(content: bytes, description: str) -> str:
    """Like `read_single_line_file`, for bytes that were read already."""
    try:
        return single_line(decode_file(content))
    except NotText as error:
        raise UsageError(f"{description} cannot be used: {error}", next_step="write it with: printf '%s\\n' ...") from None


def warn_if_others_can_read(path: Path) -> None:
    """Warn if other users can read a regular file with secrets. A pipe such as `<(pass show backup)` causes no warning."""
    if path != STDIN_PATH and path.is_file() and path.stat().st_mode & (stat.S_IRGRP | stat.S_IROTH):
        warn(f"{path} contains secrets, and can be read by others on this host: chmod 600 {path}")


def check_output_path(path: Path) -> None:
    """Check the target directory before anything is asked or created: it may be missing, or not writable."""
    if path.is_dir():
        raise UsageError(f"{path} is a directory", next_step="name a file")
    if not os.access(path.parent, os.W_OK | os.X_OK):
        raise UsageError(f"cannot write into {path.parent}", next_step="name a directory that exists and that you may write to")


def require_unused_path(path: Path, next_step: str) -> None:
    check_output_path(path)
    if os.path.lexists(path):
        raise UsageError(f"{path} exists, and nothing was changed", next_step=next_step)


def write_private_file(target: Path, data: bytes | Iterable[bytes]) -> None:
    """Create or replace a private file in one step."""
    with staged_private_file(target, data) as path:
        move_into_place(path, target)


@contextmanager
def staged_private_file(target: Path, data: bytes | Iterable[bytes]) -> Iterator[Path]:
    """Like `staged_file`, but an OSError becomes a UsageError that names `target`."""
    try:
        with staged_file(target, data) as path:
            yield path
    except OSError as error:
        raise UsageError(f"cannot write {target}: {error.strerror}", next_step="the old file, if any, is unchanged") from None


def read_back_from_disk(path: Path) -> bytes:
    """Read the file from the disk: the pages that were just written are dropped from memory first."""
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    with open(descriptor, "rb") as file:
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        return file.read()
