"""Runs a scheduler while this server is the master, and answers requests about snapshots."""

import asyncio
import os
from contextlib import suppress
from pathlib import Path

from ssod.common.ports import Call
from ssod.config import Config, SnapshotsConfig
from ssod.core.durations import format_timestamp
from ssod.core.ha.state import Mastership
from ssod.core.snapshots import find_snapshots
from ssod.db.changes import Change
from ssod.errors import DatabaseUnavailable, NoMasterSecret, SnapshotFailed, SnapshotsOff, SsodError, StaleEpoch
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rotation.progress import ReEncryptionCounter
from ssod.schemas.snapshots import ListedSnapshot, PlaceListing, SnapshotCreated, SnapshotListing, SnapshotReleased, SnapshotStatus
from ssod.snapshots.admin_directory import find_directory
from ssod.snapshots.copier import describe_failure
from ssod.snapshots.find import find_in_sources
from ssod.snapshots.jobs import Find, ListFiles, Standby, Storage
from ssod.snapshots.monitor import SnapshotMonitor
from ssod.snapshots.repository import SnapshotRepository
from ssod.snapshots.scheduler import SnapshotScheduler
from ssod.snapshots.targets import find_targets, own_directory, place_kind
from ssod.snapshots.worker_client import run_in_worker

# These time limits are below those of ssoctl (seconds).
CREATE_TIMEOUT, LIST_TIMEOUT = 160.0, 12.0
# Seconds between two steps of the scheduler, and between two steps while somebody waits for a snapshot.
STEP_INTERVAL, WAITING_STEP_INTERVAL = 1.0, 0.1


class SnapshotService(ServiceBase):
    """It subscribes to the change feed."""

    def __init__(self, context: ServiceContext, config: Config, rotation: ReEncryptionCounter) -> None:
        super().__init__(context)
        self._context, self._config, self._rotation = context, config, rotation
        self._repository = SnapshotRepository(context.database)
        self.monitor = SnapshotMonitor(context, self._repository, config.snapshots)
        self._scheduler: SnapshotScheduler | None = None
        self._environment_state: object = None
        self._stepping = asyncio.Lock()
        context.feed.subscribe(self)

    def invalidate(self, _change: Change) -> None:
        self._note_change()

    def on_connected(self) -> None:
        self._note_change()

    def on_disconnected(self) -> None:
        self._note_change()

    def _note_change(self) -> None:
        if self._scheduler is not None:
            self._scheduler.note_change()

    async def run(self) -> None:
        """Call this again and again."""
        try:
            with suppress(DatabaseUnavailable, StaleEpoch):  # the status reports both
                await self._step()
            await asyncio.sleep(STEP_INTERVAL)
        except asyncio.CancelledError:
            self._stop()
            raise

    def _stop(self) -> None:
        scheduler, self._scheduler = self._scheduler, None
        if scheduler is not None:
            scheduler.stop()

    async def _step(self) -> None:
        async with self._stepping:
            node, settings = self._node, self._config.snapshots
            if node.view.snapshot_key_problem is not None and node.view.environment is not None:
                await self.monitor.check_key()  # the warning must end soon after a playbook has brought the new key
            if self._scheduler is not None and (node.mastership is Mastership.PASSIVE or self._scheduler.epoch != node.state.epoch):
                self._stop()
            environment = node.view.environment
            if settings is None or node.mastership is not Mastership.ACTIVE or environment is None or not environment.keys:
                return
            key_written_at = await self._read_key_times(settings)
            if self._scheduler is None:
                stored = await self.monitor.refresh()
                self._scheduler = SnapshotScheduler(self._context, self._config, settings, self._repository, self.monitor, stored)
            # The change feed does not report these changes. They include each step of a rotation.
            state = (environment.keys, environment.backup, environment.next_key, environment.roster, self._rotation.phase)
            if (state, key_written_at) != self._environment_state:
                with suppress(SnapshotFailed):  # this records a new key at once. The next snapshot reports a refusal
                    await self._scheduler.require_usable_key()
                self._environment_state = state, key_written_at
                self._scheduler.note_change(is_urgent=True)
            await self._scheduler.step()

    async def _read_key_times(self, settings: SnapshotsConfig) -> list[float | None]:
        """After a change of the key or of the playbooks' state, a snapshot is urgent: the old passphrase or CA may be lost."""
        try:
            return await self._context.disk_executor(_read_times, settings.key_file, find_directory(settings.key_file))
        except OSError:  # the scheduler reports this
            return []

    def _require_settings(self) -> SnapshotsConfig:
        if self._config.snapshots is None:
            raise SnapshotsOff(f"{self._config.server.name} has no section [snapshots] in its configuration")
        return self._config.snapshots

    async def read_status(self) -> SnapshotStatus:
        self._require_settings()
        await self.monitor.refresh()
        assert self.monitor.status is not None  # noqa: S101  it was just read
        return self.monitor.status

    async def find_newest(self) -> str | None:
        """The newest snapshot on this server's disk, or else the newest one that the database has named. This needs no database."""
        job = Find([str(own_directory(self._config))], None, self._node.environment_id or None)
        with suppress(SsodError, OSError):  # the disk does not answer
            if own := [each for each in (await self._context.disk_executor(find_in_sources, job)).snapshots if each.complete]:
                return own[-1].name if own[-1].loss is None else own[-1].loss.kept
        return max(((each.taken_at or 0, each.snapshot) for each in self.monitor.states if each.snapshot), default=(0, None))[1]

    async def create(self, call: Call) -> SnapshotCreated:
        """Make a snapshot now, and wait until each place has it or has failed. Slow copies continue after the answer."""
        self._authorizer.authorize(call, "manage secret", audit=("request snapshot", ""))
        return await self._make_and_copy(await self._require_scheduler())

    async def release(self, call: Call) -> SnapshotReleased:
        """Accept that values have vanished. The places learn of this from a new snapshot."""
        self._authorizer.authorize(call, "manage secret", audit=("release snapshot", ""))
        scheduler = await self._require_scheduler()
        if (loss := (await self.read_status()).loss) is None:
            return SnapshotReleased(changed=False)
        await self._make_and_copy(scheduler, accepts_loss=True)
        return SnapshotReleased(changed=True, released=loss.kept)

    async def accept_restore(self) -> None:
        """After a repair or a promotion by a person, a database that has gone back in time no longer counts as a loss."""
        if self._config.snapshots is not None:
            await self._executor(self._repository.mark_as_repaired)
            if self._scheduler is not None:
                self._scheduler.note_change(is_urgent=True)

    async def _require_scheduler(self) -> SnapshotScheduler:
        self._require_settings()
        self._node.require_master()
        await self._node_sync.sync_and_wait()
        await self._step()
        if self._scheduler is None:
            raise NoMasterSecret("there is no master secret yet", next_step="run site.yml")
        return self._scheduler

    async def _make_and_copy(self, scheduler: SnapshotScheduler, *, accepts_loss: bool = False) -> SnapshotCreated:
        made = None
        with suppress(TimeoutError):
            async with asyncio.timeout(CREATE_TIMEOUT):
                made = await scheduler.make_now(accepts_loss=accepts_loss)
                while scheduler is self._scheduler and not scheduler.has_finished_copies(made):
                    await asyncio.sleep(WAITING_STEP_INTERVAL)
                    await self._step()
        if made is None:
            raise SnapshotFailed(
                f"the snapshot takes more than {CREATE_TIMEOUT:.0f} s", next_step="follow `ssoctl snapshot status`"
            )
        status, missing_in = await self.read_status(), scheduler.find_places_without(made)
        return SnapshotCreated(snapshot=made.name, places=status.places, missing_in=missing_in, loss=status.loss)

    async def list_snapshots(self, call: Call) -> SnapshotListing:
        self._authorizer.authorize(call, "manage secret", audit="never")
        targets = find_targets(self._config, self._require_settings(), self._context)
        self._node.require_master()
        return SnapshotListing(places=list(await asyncio.gather(*map(self._list_place, targets, targets.values()))))

    async def _list_place(self, name: str, target: Storage | Standby) -> PlaceListing:
        try:
            files = await run_in_worker(ListFiles(target), list[tuple[str, int]], LIST_TIMEOUT)
        except SnapshotFailed as error:
            return PlaceListing(name=name, kind=place_kind(target), error=describe_failure(error))
        snapshots = [
            ListedSnapshot(name=str(each), taken_at=format_timestamp(each.taken_at), bytes=each.size, complete=is_complete)
            for each, is_complete in find_snapshots(files).items()
            if each.belongs_to(self._node.environment_id)
        ]
        return PlaceListing(name=name, kind=place_kind(target), snapshots=snapshots)


def _read_times(*paths: str | Path) -> list[float | None]:
    return [os.path.getmtime(path) if os.path.exists(path) else None for path in paths]
