"""Keeps one place up to date. Each place has its own process, so a dead place delays no other."""

import asyncio
from collections.abc import Callable

from ssod.common.ports import Clock
from ssod.core.snapshots import is_reading_due, parse_snapshot_name
from ssod.errors import SnapshotFailed, SsodError
from ssod.snapshots.jobs import Check, Copied, Copy, Made, Standby, Storage
from ssod.snapshots.repository import PlaceState
from ssod.snapshots.worker_client import run_in_worker
from ssod.system.backoff import Backoff

# The pauses after failures. A new snapshot is tried at once.
SNAPSHOT_BACKOFF = Backoff(2.0, 120.0)
# A copy may take MIN_COPY_TIMEOUT seconds, and one more for each MIN_BYTES_PER_SECOND.
MIN_COPY_TIMEOUT = 300.0
MIN_BYTES_PER_SECOND = 50_000
MAX_ERROR_LENGTH = 500
# A copy that mostly waits for a slow place does not keep this host busy, and must not delay the next snapshot.
MAX_BUSY_PER_CPU_SECOND = 4


def describe_failure(error: SsodError) -> str:
    return _printable(error.detail[:MAX_ERROR_LENGTH] + (f"; {error.next_step}" if error.next_step else ""))


def _printable(text: str) -> str:
    return "".join(character if character.isprintable() else " " for character in text)


class Copier:
    """`on_saved` gets a snapshot that was just saved, for how many seconds its copy kept this host busy, and what else the
    copy has found. It returns the time of the first change that this snapshot lacks. `database_time` converts a monotonic time.
    """

    def __init__(
        self,
        state: PlaceState,
        clock: Clock,
        warn: Callable[[str], None],
        on_saved: Callable[[Made, float, Copied], int | None],
        database_time: Callable[[float], int],
    ) -> None:
        self.state = state
        # A snapshot that cannot be copied to this place any more, so that a new one is needed.
        self.lost_snapshot: Made | None = None
        self._clock, self._warn, self._on_saved, self._database_time = clock, warn, on_saved, database_time
        self._task: asyncio.Task[None] | None = None
        self._checking: asyncio.Task[None] | None = None
        self._tried: Made | None = None
        self._saved: Made | None = None
        self._checked_at = self._read_at = clock.monotonic()
        self._backoff = SNAPSHOT_BACKOFF

    def note_change(self, at: int) -> None:
        if self.state.unsaved_since is None:
            self.state = self.state._replace(unsaved_since=at)

    def note_failure(self, error: str) -> None:
        if error != self.state.error:
            self._warn(f"no snapshot is saved in {self.state.name}: {error}")
        self.state = self.state._replace(error=error)

    @property
    def is_busy(self) -> bool:
        return self._task is not None and not self._task.done()

    def has_finished(self, snapshot: Made) -> bool:
        """Whether this snapshot or a later one is saved, or has failed."""
        return not self.is_busy and self._tried is not None and self._tried.began >= snapshot.began

    def has_saved(self, snapshot: Made) -> bool:
        """Whether this snapshot or a later one is saved."""
        return self._saved is not None and self._saved.began >= snapshot.began

    def copy_if_due(self, snapshot: Made, target: Storage | Standby) -> None:
        is_retry_due = snapshot is not self._saved and self._clock.monotonic() >= self._backoff.at
        if not self.is_busy and (snapshot is not self._tried or is_retry_due) and snapshot is not self.lost_snapshot:
            if self._checking is not None:
                self._checking.cancel()
            self._tried = snapshot
            self._task = asyncio.create_task(self._copy(snapshot, target))

    def check_if_due(self, target: Storage | Standby, interval: float) -> None:
        """Somebody may delete or damage the saved file, or unmount its disk."""
        is_idle = not self.is_busy and (self._checking is None or self._checking.done())
        if is_idle and self.state.snapshot is not None and self._clock.monotonic() >= self._checked_at + interval:
            self._checking = asyncio.create_task(self._check(self.state.snapshot, target))

    def cancel(self) -> None:
        for task in (self._task, self._checking):
            if task is not None:
                task.cancel()

    async def _copy(self, snapshot: Made, target: Storage | Standby) -> None:
        started = self._clock.monotonic()
        try:
            copied = await run_in_worker(Copy(snapshot, target), Copied, _copy_timeout(snapshot.name))
        except SnapshotFailed as error:
            self._backoff = self._backoff.after_failure(self._clock.monotonic())
            self.note_failure(describe_failure(error))
            return
        if copied.is_gone:
            self.lost_snapshot = snapshot
            self.note_failure("the snapshot was removed from the master before it was copied; the next one replaces it")
            return
        self._backoff = SNAPSHOT_BACKOFF
        self._saved, self._checked_at, self._read_at = snapshot, self._clock.monotonic(), self._clock.monotonic()
        busy = min(self._clock.monotonic() - started, MAX_BUSY_PER_CPU_SECOND * copied.cpu_seconds)
        unsaved_since = self._on_saved(snapshot, busy, copied)
        removal_error = copied.retention_problem and _printable(copied.retention_problem[:MAX_ERROR_LENGTH])
        if removal_error is not None and self.state.removal_error is None:
            self._warn(f"old snapshots in {self.state.name} cannot be removed: {removal_error}")
        self.state = PlaceState(
            self.state.name, self.state.kind, snapshot.name, snapshot.taken_at, unsaved_since, None, removal_error
        )

    async def _check(self, name: str, target: Storage | Standby) -> None:
        started = self._clock.monotonic()
        reads = is_reading_due(_size_of(name), started - self._read_at)
        try:
            found = await run_in_worker(Check(name, target, reads), str, _copy_timeout(name))
        except SnapshotFailed as error:
            self._note_unsaved(self.state.error or describe_failure(error))
        else:
            self._read_at = started if reads else self._read_at
            if found != "saved":
                if found == "damaged":  # some places do not let ssod replace a file
                    self.lost_snapshot = self._saved
                self.state = self.state._replace(snapshot=None, taken_at=None)
                self._note_unsaved(f"its snapshot {name} is {'damaged' if found == 'damaged' else 'gone or cut off'}")
        now = self._clock.monotonic()
        self._checked_at = now + min(now - started, MIN_COPY_TIMEOUT)  # a slow place gets a longer pause

    def _note_unsaved(self, error: str) -> None:
        self._saved = None
        self.note_change(self._database_time(self._clock.monotonic()))
        self.note_failure(error)


def _size_of(name: str) -> int:
    parsed = parse_snapshot_name(name)
    return parsed.size if parsed else 0


def _copy_timeout(name: str) -> float:
    return MIN_COPY_TIMEOUT + _size_of(name) / MIN_BYTES_PER_SECOND
