"""Reads what identifies the key for snapshots. Unlike key.py, it loads no library for age, so the daemon may import it."""

import hashlib
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.errors import MSGSPEC_DECODE_ERRORS


class KeyLabel(msgspec.Struct, frozen=True):
    """`backup` is the SHA-256 of the backup to which the key belongs."""

    backup: str
    recipients: list[str] = []

    @property
    def fingerprint(self) -> str:
        """It changes only with the passphrase or the recipients. Unlike a recipient, it does not help to forge a snapshot."""
        return hashlib.sha256(" ".join(sorted(set(self.recipients))).encode()).hexdigest()


def read_key_label(path: Path) -> KeyLabel | None:
    """None if the key names no backup, or cannot be read. This function blocks."""
    with suppress(OSError, *MSGSPEC_DECODE_ERRORS):
        if path.is_file():
            return msgspec.json.decode(path.read_bytes(), type=KeyLabel)
    return None
