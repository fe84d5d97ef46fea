"""Keeps one place up to date. Each place has its own process, so a dead place delays no other."""

import asyncio
from collections.abc import Callable

from ssod.common.ports import Clock
from ssod.core.snapshots import parse_snapshot_name
from ssod.errors import SnapshotFailed, SsodError
from ssod.snapshots.jobs import Copied, Copy, Made, Standby, Storage
from ssod.snapshots.repository import PlaceState
from ssod.snapshots.worker_client import run_in_worker

# After a failure, wait this long (seconds). The time doubles with each failure. A new snapshot is tried at once.
FIRST_RETRY_DELAY, MAX_RETRY_DELAY = 2.0, 120.0
# A copy may take MIN_COPY_TIMEOUT seconds, and one more for each MIN_BYTES_PER_SECOND.
MIN_COPY_TIMEOUT = 300.0
MIN_BYTES_PER_SECOND = 50_000
MAX_ERROR_LENGTH = 500
# A copy that mostly waits for a slow place does not keep this host busy, and must not delay the next snapshot.
MAX_BUSY_PER_CPU_SECOND = 4


class Backoff:
    """When to try again after failures (monotonic seconds)."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.retry_at, self._delay = 0.0, FIRST_RETRY_DELAY

    def fail(self, now: float, at_least: float = 0.0) -> None:
        self.retry_at, self._delay = now + max(self._delay, at_least), min(2 * self._delay, MAX_RETRY_DELAY)


def describe_failure(error: SsodError) -> str:
    text = error.detail[:MAX_ERROR_LENGTH] + (f"; {error.next_step}" if error.next_step else "")
    return "".join(character if character.isprintable() else " " for character in text)


class Copier:
    """`on_saved` gets a snapshot that was just saved, and for how many seconds its copy kept this host busy. It returns the time of
    the first change that this snapshot lacks.
    """

    def __init__(
        self, state: PlaceState, clock: Clock, warn: Callable[[str], None], on_saved: Callable[[Made, float], int | None]
    ) -> None:
        self.state = state
        self.lost_snapshot: Made | None = None
        self._clock, self._warn, self._on_saved = clock, warn, on_saved
        self._task: asyncio.Task[None] | None = None
        self._tried: str | None = None
        self._backoff = Backoff()
        self._retention_problem: str | None = None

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
        return not self.is_busy and (self._tried or "") >= snapshot.name

    def copy_if_due(self, snapshot: Made, target: Storage | Standby) -> None:
        is_new = snapshot.name != self._tried
        is_retry_due = self.state.snapshot != snapshot.name and self._clock.monotonic() >= self._backoff.retry_at
        if not self.is_busy and (is_new or is_retry_due) and snapshot is not self.lost_snapshot:
            self._tried = snapshot.name
            self._task = asyncio.create_task(self._copy(snapshot, target))

    def cancel(self) -> None:
        if self._task is not None:
            self._task.cancel()

    async def _copy(self, snapshot: Made, target: Storage | Standby) -> None:
        name = parse_snapshot_name(snapshot.name)
        timeout = MIN_COPY_TIMEOUT + (name.size if name else 0) / MIN_BYTES_PER_SECOND
        started = self._clock.monotonic()
        try:
            copied = await run_in_worker(Copy(snapshot, target), Copied, timeout)
        except SnapshotFailed as error:
            self._backoff.fail(self._clock.monotonic())
            self.note_failure(describe_failure(error))
            return
        if copied.is_gone:
            self.lost_snapshot = snapshot
            self.note_failure("the snapshot was removed from the master before it was copied; the next one replaces it")
            return
        self._backoff.reset()
        busy = min(self._clock.monotonic() - started, MAX_BUSY_PER_CPU_SECOND * copied.cpu_seconds)
        unsaved_since = self._on_saved(snapshot, busy)
        self.state = PlaceState(self.state.name, self.state.kind, snapshot.name, snapshot.taken_at, unsaved_since)
        if copied.retention_problem is not None and self._retention_problem is None:
            self._warn(f"old snapshots in {self.state.name} cannot be removed: {copied.retention_problem}")
        self._retention_problem = copied.retention_problem
