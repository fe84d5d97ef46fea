"""On a standby, receives the parts of a snapshot from the master, and saves it like the master saves its own copy."""

import math
import time
from collections.abc import Callable
from contextlib import ExitStack
from typing import IO, TypeVar

from ssod.common.executor import BlockingExecutor, disk_timeout_error
from ssod.config import Config
from ssod.core.snapshots import Retention, SnapshotName, find_snapshots, is_reading_due
from ssod.errors import SnapshotFailed
from ssod.snapshots.directory import OwnDirectory
from ssod.snapshots.places import check_copy, describe_error, save_copy
from ssod.snapshots.targets import own_directory, own_retention

# The time limit for a part. With the last one, the whole file is written to the disk and read back (seconds).
DISK_TIMEOUT = 280.0

T = TypeVar("T")


class SnapshotReceiver:
    def __init__(self, directory: OwnDirectory, retention: Retention, warn: Callable[[str], None]) -> None:
        self._directory, self._retention, self._warn = directory, retention, warn
        self._thread = BlockingExecutor(1, DISK_TIMEOUT, disk_timeout_error)
        self._cleanup = ExitStack()
        self._receiving: tuple[SnapshotName, IO[bytes]] | None = None
        # Why old snapshots were not removed after the last one had arrived. The master asks for it.
        self.removal_error: str | None = None
        self._last_read: tuple[SnapshotName, float] | None = None

    async def list_files(self) -> dict[str, int]:
        """The master asks regularly, and sends a missing snapshot again. So this removes one that has become damaged."""
        return dict(await self._call(self._list_files))

    def _list_files(self) -> list[tuple[str, int]]:
        if self._last_read is None:  # ssod has started since it got the last snapshot
            newest = max(find_snapshots(self._directory.list_files()), default=None)
            self._last_read = newest and (newest, -math.inf)
        if self._last_read is not None and is_reading_due(self._last_read[0].size, time.monotonic() - self._last_read[1]):
            self._last_read = self._last_read[0], time.monotonic()
            check_copy(self._directory, self._last_read[0], reads=True, deletes=True)
        return self._directory.list_files()

    async def store_part(self, name: SnapshotName, sha256: str, offset: int, content: bytes) -> bool:
        """Returns whether the snapshot is complete, and was read back. Raises SnapshotFailed."""
        return await self._call(lambda: self._store_part(name, sha256, offset, content))

    async def _call(self, function: Callable[[], T]) -> T:
        try:
            return await self._thread(function)
        except OSError as error:
            raise SnapshotFailed(f"{self._directory.path}: {describe_error(error)}") from None

    def _store_part(self, name: SnapshotName, sha256: str, offset: int, content: bytes) -> bool:
        try:
            draft = self._find_draft(name, offset)
            self._directory.check_room(len(content))
            draft.write(content)
            if draft.tell() < name.size:
                return False
            draft.truncate(name.size)
            self._directory.publish(draft, name)
        except OSError:
            self._discard()
            raise
        self._discard()
        with self._directory.open(str(name)) as file:  # it is in its place already, so this only verifies it
            self.removal_error = save_copy(self._directory, file, name, sha256, self._retention).retention_problem
        if self.removal_error:
            self._warn(f"old snapshots cannot be removed: {self.removal_error}")
        self._last_read = name, time.monotonic()
        return True

    def _find_draft(self, name: SnapshotName, offset: int) -> IO[bytes]:
        if offset == 0:
            self._discard()
            self._receiving = name, self._cleanup.enter_context(self._directory.draft(name.series, name.size))
        if self._receiving is None or (self._receiving[0], self._receiving[1].tell()) != (name, offset):
            raise SnapshotFailed("it has missed a part of the snapshot")
        return self._receiving[1]

    def _discard(self) -> None:
        self._receiving = None
        self._cleanup.close()


def create_receiver(config: Config, warn: Callable[[str], None]) -> SnapshotReceiver | None:
    """None on a server that keeps no snapshots."""
    if config.snapshots is None or not config.server.may_become_master:
        return None
    return SnapshotReceiver(OwnDirectory(own_directory(config)), own_retention(config.snapshots), warn)
