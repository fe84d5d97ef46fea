"""Saves a snapshot in a place: copies it, reads the copy back, and only then removes old ones."""

from collections.abc import Iterable
from contextlib import AbstractContextManager
from typing import IO, Protocol

from ssod.core.snapshots import Retention, SnapshotName, find_snapshots, select_expired
from ssod.errors import BackupDamaged, SnapshotFailed
from ssod.snapshots.file import check_snapshot


class Place(Protocol):
    """The methods block, and raise OSError or SnapshotFailed."""

    def list_files(self) -> list[tuple[str, int]]:
        """The name and size of each file."""

    def open(self, name: str) -> AbstractContextManager[IO[bytes]]: ...

    def put(self, source: IO[bytes], name: SnapshotName) -> None: ...

    def delete(self, names: Iterable[str]) -> None: ...


def verify_copy(place: Place, name: SnapshotName, sha256: str, *, may_delete: bool = True) -> None:
    """Read a copy back. If it is wrong, remove it, so that nothing takes it for a good one."""
    try:
        with place.open(str(name)) as copy:
            if check_snapshot(copy).sha256 != sha256:
                raise BackupDamaged("it is another snapshot")
    except BackupDamaged as error:
        _try_delete(place, [name] if may_delete else [])
        raise SnapshotFailed(f"the copy was read back, and {error.detail}", next_step="check the storage") from None


def remove_expired(place: Place, verified: SnapshotName, retention: Retention) -> str | None:
    """Returns why old snapshots were not removed. This is no failure, because the new one is saved."""
    try:
        snapshots = find_snapshots(place.list_files())
    except (OSError, SnapshotFailed) as error:
        return describe_error(error)
    return _try_delete(place, select_expired(snapshots, verified, retention))


def _try_delete(place: Place, names: list[SnapshotName]) -> str | None:
    # Begin with the oldest, because a place may lock files for some time.
    try:
        place.delete(map(str, names))
    except (OSError, SnapshotFailed) as error:
        return describe_error(error)
    return None


def describe_error(error: Exception) -> str:
    return error.strerror if isinstance(error, OSError) and error.strerror else str(error) or type(error).__name__
