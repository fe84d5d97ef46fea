"""Knows on every server what each place has saved, for the status, the metrics and the events."""

import asyncio
from contextlib import suppress
from pathlib import Path

from ssod.common.ports import HEALTH_CHECK_TIMEOUT
from ssod.config import SnapshotsConfig
from ssod.core.alerts.conditions import SnapshotAlertFacts
from ssod.core.backups import OLD_SNAPSHOT_KEY_WARNING
from ssod.core.durations import format_unix_time
from ssod.core.snapshots import is_overdue
from ssod.db.snapshot_notes import Notes
from ssod.errors import DatabaseUnavailable
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.snapshots import (
    SnapshotLoss,
    SnapshotPlace,
    SnapshotStatus,
    describe_concerns,
    describe_loss,
    describe_overdue,
    describe_places,
)
from ssod.snapshots.key_label import read_key_label
from ssod.snapshots.repository import MICROSECONDS, PlaceState, SnapshotRepository, earliest


class SnapshotMonitor(ServiceBase):
    """Without `config`, snapshots are off."""

    def __init__(self, context: ServiceContext, repository: SnapshotRepository, config: SnapshotsConfig | None) -> None:
        super().__init__(context)
        self._repository = repository
        self._config = config
        self._disk_executor = context.disk_executor
        self._states: list[PlaceState] | None = None
        self.notes = Notes(None, {})
        self._clock_offset = 0.0  # the database's time minus the monotonic time (seconds)
        # The last time at which this server read the states while a master noted changes, and whether that is still so.
        self._certain_at: int | None = None
        self._is_certain = False
        self._reading = asyncio.Lock()

    async def refresh(self) -> list[PlaceState]:
        """Raises DatabaseUnavailable."""
        if self._config is None:
            return []
        async with self._reading:  # anybody may ask for the status, so use one thread at most
            try:
                states, self.notes, now, has_master = await self._executor(self._repository.read)
            except BaseException:
                self._is_certain = False
                raise
            self._is_certain = has_master
            self._certain_at = now if has_master or self._certain_at is None else self._certain_at
            self._states, self._clock_offset = states, now / MICROSECONDS - self._node.clock.monotonic()
            return states

    async def try_refresh(self) -> None:
        """If the database does not answer at once, keep what is known."""
        if self._node.view.environment is not None:
            with suppress(DatabaseUnavailable, TimeoutError):
                async with asyncio.timeout(HEALTH_CHECK_TIMEOUT):
                    await self.refresh()
                    await self.check_key()

    async def check_key(self) -> None:
        """A standby that was off while the passphrase changed still has the key for the old one."""
        if self._config is not None and self._node.settings.may_become_master:
            label = await self._disk_executor(read_key_label, Path(self._config.key_file))
            is_old = label is not None and await self._executor(self._repository.has_later_backup, label.backup)
            self._node.view.set_snapshot_key_problem(OLD_SNAPSHOT_KEY_WARNING if is_old else None)

    def to_database_time(self, monotonic: float) -> int:
        return round((monotonic + self._clock_offset) * MICROSECONDS)

    @property
    def status(self) -> SnapshotStatus | None:
        """None if snapshots are off, or if this server has not read the database yet."""
        if self._config is None or self._states is None:
            return None
        places = [self._place_answer(state, self._config.overdue_after) for state in self._states]
        loss = self.notes.checkpoint.loss if self.notes.checkpoint else None
        answer = None if loss is None else SnapshotLoss(sentence=loss.sentence, kept=loss.kept)
        return SnapshotStatus(places=places, sentence=describe_concerns(places, answer) or describe_places(places), loss=answer)

    @property
    def states(self) -> list[PlaceState]:
        return self._states or []

    def alert_facts(self) -> SnapshotAlertFacts:
        if (status := self.status) is None:
            return SnapshotAlertFacts()
        places = tuple((place.name, describe_overdue([place])) for place in status.places)
        return SnapshotAlertFacts(places, describe_loss(status.loss) if status.loss else None, is_known=True)

    def _place_answer(self, state: PlaceState, limit: float) -> SnapshotPlace:
        now = self.to_database_time(self._node.clock.monotonic())
        is_certain = self._is_certain and self._node.view.environment is not None
        since = earliest(state.unsaved_since, None if is_certain else self._certain_at)
        unsaved, age = (None if at is None else max(0, now - at) / MICROSECONDS for at in (since, state.taken_at))
        return SnapshotPlace(
            name=state.name,
            kind=state.kind,
            snapshot=state.snapshot,
            taken_at=None if state.taken_at is None else format_unix_time(state.taken_at / MICROSECONDS),
            unsaved_seconds=None if unsaved is None else round(unsaved, 1),
            overdue=is_overdue(unsaved, age, limit),
            error=state.error,
            removal_error=state.removal_error,
        )
