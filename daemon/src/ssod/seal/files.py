"""Destroys files that held secrets."""

import os
from pathlib import Path

from ssod.system.disk import sync_name


def shred_file(path: Path) -> None:
    """Overwrite and delete a file, if it exists. Some file systems still keep the old content. Raises OSError."""
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_NOFOLLOW)
    except FileNotFoundError:
        return
    with os.fdopen(descriptor, "wb") as file:
        file.write(bytes(os.fstat(file.fileno()).st_size))
        file.flush()
        os.fsync(file.fileno())
    path.unlink(missing_ok=True)
    sync_name(path)
