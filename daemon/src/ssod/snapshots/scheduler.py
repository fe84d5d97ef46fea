"""On the master, notes changes, makes a snapshot when one is due, and gives it to the copier of each place."""

import asyncio
import os
from pathlib import Path
from typing import cast

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.config import Config, SnapshotsConfig
from ssod.core.access import Caller
from ssod.core.ha.takeover import SYSTEM_CALLER
from ssod.core.snapshot_loss import Checkpoint
from ssod.core.snapshots import MAX_BUSY_SHARE, LastRun, next_snapshot_time
from ssod.errors import SnapshotFailed, SsodError
from ssod.node.context import ServiceBase, ServiceContext
from ssod.snapshots.copier import SNAPSHOT_BACKOFF, Copier, describe_failure
from ssod.snapshots.jobs import MAX_SILENCE_LIMIT, MIN_SILENCE_LIMIT, Copied, Made, Make, Unfit
from ssod.snapshots.key_label import read_key_label
from ssod.snapshots.monitor import SnapshotMonitor
from ssod.snapshots.repository import PlaceState, SnapshotRepository
from ssod.snapshots.targets import find_targets, own_directory, place_kind
from ssod.snapshots.worker_client import run_in_worker
from ssod.system import audit_barrier

# The time limit for making a snapshot (seconds). It only ends a process that hangs.
MAKE_TIMEOUT = 3 * 3600.0
# Check each place, and count the rows in the database, once per `interval` of the settings, but within these limits (seconds).
MIN_CHECK_INTERVAL, MAX_CHECK_INTERVAL = 5.0, 60.0
# Counting the rows takes at most this share of the time.
MAX_COUNTING_SHARE = 0.005
_SYSTEM_CALL = Call(Caller(SYSTEM_CALLER, frozenset()), "")


class SnapshotScheduler(ServiceBase):
    """The work of one mastership. Times are monotonic seconds. Call `step` regularly, and `stop` at the end."""

    def __init__(
        self,
        context: ServiceContext,
        config: Config,
        settings: SnapshotsConfig,
        repository: SnapshotRepository,
        monitor: SnapshotMonitor,
        stored: list[PlaceState],
    ) -> None:
        super().__init__(context)
        self._context, self._config, self._settings = context, config, settings
        self._repository, self._monitor, self._stored = repository, monitor, stored
        self.epoch = self._node.state.epoch
        self._copiers: dict[str, Copier] = {}
        self._making: asyncio.Task[Made | SsodError] | None = None
        self._newest: Made | None = None
        self._last_run: LastRun | None = None
        self._backoff = SNAPSHOT_BACKOFF
        self._is_stopped = False
        self._check_interval = min(max(settings.interval, MIN_CHECK_INTERVAL), MAX_CHECK_INTERVAL)
        self._checkpoint: Checkpoint | None = None
        # A checkpoint that the database does not have yet, and the marks that its snapshot has seen.
        self._unstored: tuple[Checkpoint, dict[str, str]] | None = None
        self._storing = asyncio.Lock()
        self._highest_counter = 0
        # An earlier master may have made snapshots with these counters while this server was off. `_missed` is not yet compared.
        self._unknown_counters: range | None = None
        self._missed: Checkpoint | None = None
        self._unfit_row: Unfit | None = None
        self._row_counts: dict[str, int] = {}
        self._count_rows_at = self._node.clock.monotonic() + self._check_interval
        # The first change that the newest snapshot lacks, and the last change. Nobody may have noted those before this mastership.
        self._changed_at: float | None = self._node.clock.monotonic()
        self._last_change = self._last_urgent_change = self._changed_at

    def note_change(self, *, is_urgent: bool = False) -> None:
        self._last_change = self._node.clock.monotonic()
        if self._changed_at is None:
            self._changed_at = self._last_change
        if is_urgent:
            self._last_urgent_change = self._last_change

    async def step(self) -> None:
        """Start what is due, and store the state of the places. Raises DatabaseUnavailable, StaleEpoch."""
        if self._changed_at is None and any(map(self._needs_new_snapshot, self._copiers.values())):
            self.note_change(is_urgent=any(copier.lost_snapshot is self._newest for copier in self._copiers.values()))
        await self._store_checkpoint()
        if self._is_due():
            self._making = asyncio.create_task(self._make())
        self._update_copiers()
        states = [copier.state for copier in self._copiers.values()]
        if sorted(states) != sorted(self._stored):
            await self._executor(self._repository.replace, self._node.state.server, self.epoch, states)
            self._stored = states
            await self._monitor.refresh()
        await self._count_rows_if_due()

    async def _store_checkpoint(self) -> None:
        async with self._storing:
            if (unstored := self._unstored) is not None:
                await self._executor(self._repository.store_checkpoint, self._node.state.server, self.epoch, *unstored)
                self._unstored = None if self._unstored is unstored else self._unstored
                await self._monitor.refresh()

    async def _count_rows_if_due(self) -> None:
        """Nobody announces a restore, or rows that vanish without ssod. The next snapshot finds out what has happened."""
        started, newest = self._node.clock.monotonic(), self._newest
        if newest is None or self._changed_at is not None or started < self._count_rows_at:
            return
        self._count_rows_at = started + self._check_interval
        counts = await self._executor(self._repository.count_rows)
        self._count_rows_at = started + max(self._check_interval, (self._node.clock.monotonic() - started) / MAX_COUNTING_SHARE)
        # A damaged index can give a wrong count every time, so react only once to the same counts.
        differs = counts != self._row_counts and any(count != newest.rows.get(table, 0) for table, count in counts.items())
        if self._changed_at is None and newest is self._newest:
            self._row_counts = counts
            if differs or self._monitor.notes.marks or self._monitor.notes.checkpoint != self._checkpoint:
                self.note_change(is_urgent=differs)

    def stop(self) -> None:
        self._is_stopped = True
        for work in (self._making, *self._copiers.values()):
            if work is not None:
                work.cancel()

    async def make_now(self, *, accepts_loss: bool = False) -> Made:
        """Make a snapshot with all changes up to now, after the one that is being made. Raises SsodError."""
        while self._making is not None and not self._making.done():
            await asyncio.wait([self._making])
        making = self._making = asyncio.create_task(self._make(accepts_loss=accepts_loss))
        await asyncio.wait([making])
        result = SnapshotFailed("this server is no longer the master") if making.cancelled() else making.result()
        if isinstance(result, SsodError):
            raise result
        return result

    def has_finished_copies(self, snapshot: Made) -> bool:
        """Whether each place has this snapshot or has failed, and the database says so."""
        copiers = self._copiers.values()
        return self._unstored is None and all(copier.has_finished(snapshot) and copier.state in self._stored for copier in copiers)

    def find_places_without(self, snapshot: Made) -> list[str]:
        return [name for name, copier in self._copiers.items() if not copier.has_saved(snapshot)]

    def _needs_new_snapshot(self, copier: Copier) -> bool:
        """Whether the newest snapshot is gone, or the history has a change that nobody has announced, such as a `destroy`."""
        newest = self._newest
        own = (state for state in self._monitor.states if state.name == copier.state.name and state.error is None)
        stored = (state for state in own if state.unsaved_since is not None)
        return newest is not None and (copier.lost_snapshot is newest or any(state.snapshot == newest.name for state in stored))

    def _is_due(self) -> bool:
        is_urgent = self._last_run is None or self._last_urgent_change > self._last_run.started
        due = next_snapshot_time(self._last_run, self._changed_at, self._settings.interval, is_urgent=is_urgent)
        return (self._making is None or self._making.done()) and self._node.clock.monotonic() >= max(due, self._backoff.at)

    def _update_copiers(self) -> None:
        targets = find_targets(self._config, self._settings, self._context)
        for name in self._copiers.keys() - targets.keys():
            self._copiers.pop(name).cancel()
        for name, target in targets.items():
            if name not in self._copiers:
                kind = place_kind(target)
                state = next((each for each in self._stored if each.name == name), PlaceState(name, kind))
                self._copiers[name] = Copier(
                    state._replace(kind=kind), self._node.clock, self._context.warn, self._on_saved, self._monitor.to_database_time
                )
                self._copiers[name].note_change(self._monitor.to_database_time(self._node.clock.monotonic()))
            if self._changed_at is not None:
                self._copiers[name].note_change(self._monitor.to_database_time(self._changed_at))
            if self._newest is not None:
                self._copiers[name].copy_if_due(self._newest, target)
            self._copiers[name].check_if_due(target, self._check_interval)

    def _on_saved(self, snapshot: Made, busy: float, copied: Copied) -> int | None:
        if copied.highest_counter > self._highest_counter:  # an earlier master had a clock that was ahead
            self._highest_counter = copied.highest_counter
            self.note_change(is_urgent=True)
        if (other := copied.of_other_master) is not None and self._unknown_counters and other.counter in self._unknown_counters:
            self._missed, self._unknown_counters = other, range(other.counter + 1, self._unknown_counters.stop)
            self.note_change(is_urgent=True)
        if self._last_run is not None:
            self._last_run = self._last_run._replace(copying=max(self._last_run.copying, busy))
        if snapshot is self._newest:
            return None if self._changed_at is None else self._monitor.to_database_time(self._changed_at)
        return snapshot.taken_at if self._last_change > snapshot.began else None

    async def _make(self, *, accepts_loss: bool = False) -> Made | SsodError:
        if self._newest is not None:  # a name has whole seconds, and must be new
            await asyncio.sleep(self._newest.began + 1 - self._node.clock.monotonic())
        started = self._node.clock.monotonic()
        try:
            await self._store_checkpoint()  # otherwise, the database would seem to have gone back
            job = await self._prepare_job(accepts_loss=accepts_loss)
            made = self._require_fit(await run_in_worker(job, cast("type[Made | Unfit]", Made | Unfit), MAKE_TIMEOUT))
        except SsodError as error:
            now = self._node.clock.monotonic()
            backoff, rest = self._backoff.after_failure(now), (now - started) / MAX_BUSY_SHARE
            self._backoff = backoff._replace(at=max(backoff.at, now + min(rest, self._settings.overdue_after)))
            for copier in self._copiers.values():
                copier.note_failure(f"the master cannot make a snapshot: {describe_failure(error)}")
            return error
        self._update_copiers()  # they must know the changes before this snapshot, because their copy may fail
        self._backoff = SNAPSHOT_BACKOFF
        self._note_checkpoint(made.checkpoint, made.marks)
        if made.marks or accepts_loss:  # a person has chosen this state
            self._unknown_counters, self._missed = range(0), None
        elif self._unknown_counters is None:
            self._unknown_counters = range(made.follows + 1, made.checkpoint.counter)
        elif self._missed is job.missed:
            self._missed = None
        self._newest, self._last_run = made, LastRun(started, self._node.clock.monotonic() - started)
        # The worker reads the key for snapshots and gets the keyring before it begins. A change of these is urgent.
        self._changed_at = made.began if self._last_change > made.began or self._last_urgent_change > started else None
        self._update_copiers()
        return made

    def _require_fit(self, result: Made | Unfit) -> Made:
        if isinstance(result, Made):
            self._unfit_row = None
            return result
        if self._unfit_row is None or self._unfit_row.key != result.key:
            self._context.warn(f"no snapshot could be restored, because {result.problem}: {result.key!r}")
        self._unfit_row = result
        if result.checkpoint is not None:
            self._note_checkpoint(result.checkpoint, {})
        self.note_change()
        raise SnapshotFailed(
            f"it could not be restored, because {result.problem}",
            next_step="the master's journal names the row; see docs/runbooks/snapshots-overdue.md",
        )

    def _note_checkpoint(self, checkpoint: Checkpoint, seen_marks: dict[str, str]) -> None:
        if checkpoint.loss is not None and (self._checkpoint is None or self._checkpoint.loss is None):
            self._context.warn(f"{checkpoint.loss.sentence}; the snapshot {checkpoint.loss.kept} from before is kept")
        self._checkpoint, self._unstored = checkpoint, (checkpoint, seen_marks)
        self._highest_counter = max(self._highest_counter, checkpoint.counter)

    async def require_usable_key(self) -> None:
        """Refuse a key that a later backup has replaced by another one. Record the key of the newest backup for the next master."""
        path = Path(self._settings.key_file)
        try:
            await self._context.disk_executor(os.stat, path)
        except OSError as error:
            raise SnapshotFailed(f"{path} cannot be read: {error.strerror}", next_step="run site.yml") from None
        label = await self._context.disk_executor(read_key_label, path)
        if label is None or (recorded := await self._executor(self._repository.read_key_fingerprint)) == label.fingerprint:
            return
        if not await self._executor(self._repository.has_later_backup, label.backup):
            async with self._storing:
                await self._executor(self._repository.store_key_fingerprint, self._node.state.server, self.epoch, label.fingerprint)
        elif recorded is not None:
            raise SnapshotFailed(f"{path} is for a retired passphrase or recipient", next_step="run site.yml")

    async def _prepare_job(self, *, accepts_loss: bool) -> Make:
        node, config = self._node, self._config
        if self._is_stopped:
            raise SnapshotFailed("this server is no longer the master")
        keyring = node.keyring_for_decryption()
        node.view.lost_changes.raise_if_repair_needed(keyring)
        try:
            await self.require_usable_key()
        except SnapshotFailed:
            self._backoff = SNAPSHOT_BACKOFF  # this check is cheap, and a playbook may be about to write the file
            raise
        audit_barrier.begin_audit_tracking()
        self._authorizer.authorize(_SYSTEM_CALL, NO_ROLE_REQUIRED, audit=("make snapshot", "", keyring.current.id.hex()))
        await audit_barrier.wait_for_audit_lines()
        return Make(
            config.database,
            keyring.to_document(),
            self._settings.key_file,
            self._settings.environment,
            config.server.name,
            str(own_directory(config)),
            f"{config.server.socket}.snapshots",
            self._checkpoint,
            self._highest_counter,
            accepts_loss,
            node.clock_guard.is_expiry_paused or node.rights.has_lost_changes,
            node.clock_guard.earliest_database_time(),
            self._missed,
            min(MIN_SILENCE_LIMIT * 2 ** min(self._backoff.failures, 10), MAX_SILENCE_LIMIT),
        )
