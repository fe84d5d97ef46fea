"""Looks whether the file of the recorded backup is still there, if it is on this host. The result never stops encryption."""

import asyncio
import hashlib
import socket
import stat
from functools import partial
from pathlib import Path

from ssod.core.backups import BackupFileState, own_backup_path, state_of_absent_file
from ssod.db.records import BackupRecord
from ssod.system.worker_thread import WorkerThread

# The status waits this long for the disk (seconds).
READ_TIMEOUT = 1.0
# No backup is as large as this.
MAX_READ_BYTES = 16 * 1024 * 1024


def read_backup_file_state(path: str, sha256: str) -> BackupFileState | None:
    """None if the path names no file. This function blocks."""
    try:
        try:
            if not stat.S_ISREG(Path(path).stat().st_mode):
                return None
        except FileNotFoundError:
            return state_of_absent_file(path, has_directory=Path(path).parent.is_dir())
        with Path(path).open("rb") as file:
            return "intact" if hashlib.sha256(file.read(MAX_READ_BYTES)).hexdigest() == sha256 else "different"
    except OSError:
        return "unreadable"


class BackupFileCheck:
    def __init__(self, server: str) -> None:
        self._names = (server, socket.gethostname())
        self._thread: WorkerThread | None = None
        self._last: tuple[BackupRecord | None, BackupFileState | None] = None, None

    def state_of(self, backup: BackupRecord | None) -> BackupFileState | None:
        """The result of the last check. None if this host does not have the file."""
        return self._last[1] if self._last[0] == backup else None

    async def check(self, backup: BackupRecord | None) -> None:
        if backup is None or (path := own_backup_path(backup.place, self._names)) is None:
            return
        # The file may be on a network share that hangs. That must not take the threads that write the keyring.
        self._thread = self._thread or WorkerThread("ssod-backup-file")
        try:
            async with asyncio.timeout(READ_TIMEOUT):
                self._last = backup, await self._thread.call(partial(read_backup_file_state, path, backup.sha256))
        except TimeoutError:
            self._last = backup, "unreadable"
