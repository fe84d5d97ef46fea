"""Saves a snapshot in a place: copies it, reads the copy back, and only then removes old ones."""

import random
from collections.abc import Collection
from contextlib import AbstractContextManager
from typing import IO, NamedTuple, Protocol

from ssod.core.snapshot_loss import Checkpoint, choose_checkpoint
from ssod.core.snapshots import Retention, SnapshotName, find_snapshots, order_snapshots, select_expired
from ssod.errors import BackupDamaged, SnapshotFailed
from ssod.snapshots.file import About, check_snapshot
from ssod.snapshots.jobs import CopyState

# Each deletion may take seconds, so a long backlog is removed over several snapshots.
MAX_DELETIONS = 10
MAX_DESCRIPTIONS, MAX_DESCRIPTIONS_WITHOUT_RETENTION = 200, 3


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


class SavedCopy(NamedTuple):
    """`highest_counter` is that of all snapshots of this series in the place. `retention_problem` is no failure. `of_other_master`
    is the newest snapshot there that another server has made.
    """

    highest_counter: int
    retention_problem: str | None
    of_other_master: Checkpoint | None = None


def save_copy(place: Place, source: IO[bytes], name: SnapshotName, sha256: str, retention: Retention | None) -> SavedCopy:
    """Without `retention`, nothing is removed."""
    snapshots = find_snapshots(place.list_files())
    if not snapshots.get(name):  # an earlier attempt may have failed only when it read the copy back
        place.put(source, name)
    try:
        with place.open(str(name)) as copy:
            header = check_snapshot(copy)
            if header.sha256 != sha256:
                raise BackupDamaged("it is another snapshot")
    except BackupDamaged as error:
        _try_delete(place, [name] if retention else [])
        raise SnapshotFailed(f"the copy was read back, and {error.detail}", next_step="check the storage") from None
    others = [each for each in snapshots if each.series == name.series and each != name]
    # A place may have thousands of files. After a wrong clock, the newest one is the last before or after this one's time.
    limit = MAX_DESCRIPTIONS if retention else MAX_DESCRIPTIONS_WITHOUT_RETENTION
    abouts = place.read_abouts({*others[-limit:], *[each for each in others if each < name][-limit:]}) | {name: header.about}
    counters = {each: about.counter for each, about in abouts.items()}
    expired = []
    if retention and not header.about.expiry_paused:
        expired = select_expired(snapshots, name, retention, counters, header.about.kept_snapshot)
    highest = max(order.counter for order in order_snapshots(counters, name.taken_at).values())
    of_others = (
        about.checkpoint(str(each)) for each, about in abouts.items() if about.made_by != header.about.made_by and snapshots[each]
    )
    return SavedCopy(highest, _try_delete(place, expired), choose_checkpoint(of_others))


def check_copy(place: Place, name: SnapshotName, *, reads: bool, deletes: bool) -> CopyState:
    """Whether a snapshot is still there. With `deletes`, a damaged file is removed, so that it displaces no good one."""
    if (str(name), name.size) not in place.list_files():
        return "missing"
    try:
        if reads:
            with place.open(str(name)) as copy:
                check_snapshot(copy)
    except BackupDamaged:
        _try_delete(place, [name] if deletes else [])
        return "damaged"
    return "saved"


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
