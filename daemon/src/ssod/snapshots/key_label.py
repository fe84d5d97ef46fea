"""Reads to which backup the key for snapshots belongs. Unlike key.py, it loads no library for age, so the daemon may import it."""

from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.errors import MSGSPEC_DECODE_ERRORS


class _Label(msgspec.Struct):
    backup: str | None = None


def read_backup_label(path: Path) -> str | None:
    """The SHA-256 of the backup. None if the key names none, or cannot be read. This function blocks."""
    with suppress(OSError, *MSGSPEC_DECODE_ERRORS):
        if path.is_file():
            return msgspec.json.decode(path.read_bytes(), type=_Label).backup
    return None
