"""Keeps this server's mastership in the database: confirms it every few seconds, resumes it after a restart, and releases it.

The database names the master. core/ha/lease.py decides whether that means this ssod, or another one with the same name.
"""

import asyncio
import contextvars
from collections.abc import Callable
from typing import NamedTuple

from ssod.common.executor import BlockingExecutor
from ssod.core.ha.eligibility import PLAIN_SERVER_MESSAGE
from ssod.core.ha.events import Activated, AnnounceMastership, DatabaseRead, Deactivated, MasterLost
from ssod.core.ha.lease import DaemonInstance, MasterLeaseClaim, MasterLeaseHolder, MasterLeaseTracker
from ssod.core.ha.state import MASTER_LEASE_SECONDS, DuplicateDaemon, Instant, Mastership, old_master_lease_seconds_left
from ssod.db.mastership import MastershipRepository
from ssod.db.records import RIVAL_REPORT_INTERVAL, Environment
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.peer_notifier import PeerNotifier
from ssod.node.keyring_store import KeyringStore, keyring_problems, with_database_current_key
from ssod.node.state import Node


class _Renewal(NamedTuple):
    epoch: int
    started: Instant
    task: asyncio.Task[bool]


class MasterLease:
    def __init__(
        self,
        node: Node,
        repository: MastershipRepository,
        keyring_store: KeyringStore,
        executor: BlockingExecutor,
        warn: Callable[[str], None],
        notifier: PeerNotifier,
    ) -> None:
        self._node = node
        self._repository = repository
        self._keyring_store = keyring_store
        self._executor = executor
        self._warn = warn
        self._notifier = notifier
        self._ownership = MasterLeaseTracker(repository.running_instance or DaemonInstance(node.state.server))
        self._claim = MasterLeaseClaim.OURS
        self._named_master_at: tuple[int, float] | None = None
        self._write_lock = asyncio.Lock()
        self._renewal: _Renewal | None = None
        self._duplicate_reported_at = float("-inf")
        self._last_warning: str | None = None
        self._resume_problems: list[str] = []

    async def confirm(self, read_number: int, *, is_retry: bool = False) -> Instant | None:
        """Confirm in the database that this server acts as the master. Returns the time from which the lease counts, or None if the
        database has not accepted it. That is the time of the request, because the answer may have taken long. Raises
        DatabaseUnavailable.

        Callers share a confirmation that is running, because a second one would wait for its commit. With `is_retry`, that one
        may hang, so begin another one. `read_number` is the number of the caller's read of the database. If the result of a later
        read was used already, this confirmation does not change the server's state.
        """
        node, state, renewal = self._node, self._node.state, self._renewal
        if state.mastership is Mastership.PASSIVE:
            return None
        if renewal is None or renewal.task.done() or renewal.epoch != state.epoch or is_retry:
            # It belongs to no request, so it waits for the audit lines of none.
            task = asyncio.create_task(self._renew(state.epoch), context=contextvars.Context())
            renewal = self._renewal = _Renewal(state.epoch, node.clock.now(), task)
        if not await asyncio.shield(renewal.task):
            return None
        latest, is_newest = node.state, read_number >= node.view.reads.last_accepted
        if is_newest and latest.epoch == state.epoch and latest.mastership is not Mastership.PASSIVE:
            if node.mastership is Mastership.UNCONFIRMED:
                node.lease.note_lapse(node.clock.monotonic())
            node.apply_event(DatabaseRead(state.server, state.epoch, renewal.started))
        return renewal.started

    async def _renew(self, epoch: int, previous_holder: MasterLeaseHolder | None = None) -> bool:
        node = self._node
        confirmed = await self._executor(self._repository.confirm_mastership, node.state.server, epoch, previous_holder)
        if confirmed is None:
            return False
        node.lease.set_confirmed_at(confirmed)
        if node.state.mastership is Mastership.PASSIVE:
            # If this server does not begin to act as the master now, it must withdraw this confirmation, so that another server
            # does not have to wait until the confirmation expires.
            node.lease.queue_step_down(epoch, confirmed)
        return True

    async def find_duplicate_instance(self, environment: Environment) -> DuplicateDaemon | None:
        """The other running ssod that is the master under this server's name, if there is one."""
        node = self._node
        if environment.master != node.state.server:
            return None
        self._claim = self._ownership.evaluate_claim(environment.epoch, environment.holder, node.clock.monotonic())
        is_acting = node.state.mastership is not Mastership.PASSIVE and node.state.epoch == environment.epoch
        if (
            self._claim is MasterLeaseClaim.FREE and is_acting
        ):  # an older copy of the database was restored, and names an earlier run of ssod
            self._claim = (
                MasterLeaseClaim.OURS if await self._renew(environment.epoch, environment.holder) else MasterLeaseClaim.UNCLEAR
            )
        if self._claim in {MasterLeaseClaim.OURS, MasterLeaseClaim.FREE}:
            return None
        return DuplicateDaemon(environment.holder.address, is_copy=self._claim is MasterLeaseClaim.TAKEN)

    def warn_of_duplicate(self) -> None:
        """If this server is the master, and another running ssod has the same name, warn once in the journal."""
        rival = self._node.health.duplicate_master_warning()
        if rival is not None and rival != self._last_warning:
            self._warn(rival)
        self._last_warning = rival

    async def report_duplicate(self, environment: Environment) -> None:
        """If another running ssod is the master under this server's name, record in the database that this ssod runs too. The
        master then warns people.
        """
        now = self._node.clock.monotonic()
        is_duplicate = environment.master == self._node.state.server and self._claim is MasterLeaseClaim.TAKEN
        if is_duplicate and now - self._duplicate_reported_at >= RIVAL_REPORT_INTERVAL:
            self._duplicate_reported_at = now
            await self._executor(self._repository.record_rival_master, environment.master, environment.epoch)

    async def record_step_down(self) -> None:
        """Record in the database that this server has stepped down. Otherwise, the next master would have to wait until the last
        confirmation expires.
        """
        async with self._write_lock:
            pending = self._node.lease.pending_step_down
            if pending is None:
                return
            try:
                await self._executor(self._repository.record_step_down, *pending)
            except DatabaseUnavailable as error:
                self._node.record_database_error(error)
                return  # `record_step_down` runs again after the next successful read of the database
            if self._node.lease.pending_step_down == pending:
                self._node.lease.clear_step_down()

    async def release(self) -> None:
        """Release the mastership when `ssod` stops."""
        if self._node.recheck_mastership() is Mastership.ACTIVE:
            self._node.lease.queue_step_down(self._node.state.epoch, self._node.lease.confirmed_at)
        await self.record_step_down()

    def apply_mastership_change(self, event: Activated | Deactivated) -> None:
        """Apply a change that this server has made in the database. Results of earlier reads of the database are ignored from now
        on.
        """
        self._node.view.reads.invalidate_running_reads()
        if isinstance(self._node.apply_event(event), AnnounceMastership):
            self.announce_to_peers()

    def announce_to_peers(self) -> None:
        """Tell the other servers that this one acts as the master."""
        self._notifier.notify_all()

    async def resume(self, environment: Environment) -> None:
        """The database names this server as the master: begin to act, if this server has the right keyring."""
        node = self._node
        if not node.has_mandate:
            self._stay_passive(environment, node.settings.mandate.missing_reason())
            return
        if self._was_removed():
            self._stay_passive(environment, "the restored database names this server as the master, but it was removed since")
            return
        failed = [PLAIN_SERVER_MESSAGE]
        if node.settings.may_become_master:
            failed = keyring_problems(node.keyring, environment, node.ledger.pruned_key_ids)
        before, self._resume_problems = self._resume_problems, failed
        if failed:
            if failed != before:  # the next sync tries again every second
                self._warn(f"the database names this server as the master, but it cannot act as one: {'; '.join(failed)}")
            self._stay_passive(environment, failed[0])
            return
        if self._named_master_at is None or self._named_master_at[0] != environment.epoch:
            self._named_master_at = (environment.epoch, node.clock.monotonic())
        # Wait until the earlier master can no longer act, by the database's clock or by this host's clock. One of the two is
        # enough, because the database's clock may have been set back.
        waited = node.clock.monotonic() - self._named_master_at[1]
        if old_master_lease_seconds_left(environment.earlier_master_confirmed) > 0 and waited <= MASTER_LEASE_SECONDS:
            return  # the next sync tries again
        if node.keyring is not None and node.keyring.epoch != environment.epoch:
            await self._keyring_store.update_if_present(
                lambda keyring: with_database_current_key(keyring, environment).with_epoch(environment.epoch)
            )
        previous_holder = environment.holder if self._claim is MasterLeaseClaim.FREE else None
        # `record_step_down` may be withdrawing an earlier confirmation at this moment. Wait for it, so that it does not withdraw
        # the new one.
        async with self._write_lock:
            if not self._may_still_resume(environment.epoch):
                return
            started = node.clock.now()
            if await self._renew(environment.epoch, previous_holder) and self._may_still_resume(environment.epoch):
                node.lease.clear_step_down()
                self.apply_mastership_change(Activated(environment.epoch, started))

    def _may_still_resume(self, epoch: int) -> bool:
        """Later reads count only if they bring news. With slow commits, some read ends during every confirmation."""
        state, latest = self._node.state, self._node.view.environment
        return (
            latest is not None
            and (latest.master, latest.epoch) == (state.master, state.epoch) == (state.server, epoch)
            and state.mastership is Mastership.PASSIVE
            and state.duplicate is None
            and self._node.has_mandate
            and not (self._was_removed() or self._resume_problems)
        )

    def _was_removed(self) -> bool:
        return self._node.certificate.removal_message is not None or self._node.health.has_removed_master

    def _stay_passive(self, environment: Environment, reason: str) -> None:
        node = self._node
        node.apply_event(MasterLost(reason, node.clock.now()))
        if (
            node.state.mastership is Mastership.PASSIVE
            and environment.confirmation is not None
            and self._claim is MasterLeaseClaim.OURS
        ):
            # withdraw the confirmation from before ssod was killed
            node.lease.queue_step_down(environment.epoch, environment.confirmation)
