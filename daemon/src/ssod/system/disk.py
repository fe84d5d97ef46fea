"""Makes sure that files and their names survive a power cut."""

import errno
import os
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
