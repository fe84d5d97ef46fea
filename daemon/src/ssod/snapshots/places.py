"""Saves a snapshot in a place: copies it, reads the copy back, and only then removes old ones."""

import random
from collections.abc import Collection
from contextlib import AbstractContextManager
from typing import IO, Protocol

from ssod.core.snapshots import Retention, SnapshotName, find_snapshots, select_expired
from ssod.errors import BackupDamaged, SnapshotFailed
from ssod.snapshots.file import About, check_snapshot

# Each deletion may take seconds, so a long backlog is removed over several snapshots.
MAX_DELETIONS = 10


class Place(Protocol):
    """The methods block, and raise OSError or SnapshotFailed."""

    def list_files(self) -> list[tuple[str, int]]:
        """The name and size of each file."""

    def open(self, name: str) -> AbstractContextManager[IO[bytes]]: ...

    def read_abouts(self, names: Collection[SnapshotName]) -> dict[SnapshotName, About]:
        """The descriptions of these snapshots, without those that cannot be read."""

    def put(self, source: IO[bytes], name: SnapshotName) -> None:
        """This neither renames nor deletes, because some places forbid that."""

    def delete(self, name: str) -> None: ...


def save_copy(place: Place, source: IO[bytes], name: SnapshotName, sha256: str, retention: Retention | None) -> str | None:
    """Without `retention`, nothing is removed. Returns why old snapshots were not removed, which is no failure."""
    snapshots = find_snapshots(place.list_files())
    if not snapshots.get(name):  # an earlier attempt may have failed only when it read the copy back
        place.put(source, name)
    try:
        with place.open(str(name)) as copy:
            if check_snapshot(copy).sha256 != sha256:
                raise BackupDamaged("it is another snapshot")
    except BackupDamaged as error:
        _try_delete(place, [name] if retention else [])
        raise SnapshotFailed(f"the copy was read back, and {error.detail}", next_step="check the storage") from None
    return _try_delete(place, select_expired(snapshots, name, retention) if retention else [])


def _try_delete(place: Place, names: list[SnapshotName]) -> str | None:
    problem = None
    for name in random.sample(names, min(len(names), MAX_DELETIONS)):  # by chance, so that locked files block no others
        try:
            place.delete(str(name))
        except (OSError, SnapshotFailed) as error:
            problem = describe_error(error)
    return problem


def describe_error(error: Exception) -> str:
    return error.strerror if isinstance(error, OSError) and error.strerror else str(error) or type(error).__name__
