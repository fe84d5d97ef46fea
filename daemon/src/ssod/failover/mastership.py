"""Makes this server the master, or ends its mastership. The database refuses this if another server was faster."""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import NamedTuple

from ssod.access.authorizer import NO_ROLE_REQUIRED, Permit
from ssod.common.ports import Call, MasterNoticeResult
from ssod.core.ha.events import Deactivated
from ssod.core.ha.hints import HINT_PROMOTE_AFTER_RESTORE, HINT_STOP_DUPLICATE_SERVER
from ssod.core.ha.state import MASTER_LEASE_SECONDS, Mastership, explain_unconfirmed
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Environment
from ssod.errors import (
    ActivationRefused,
    AuditUnavailable,
    DatabaseUnavailable,
    InvalidValue,
    MastershipUnconfirmed,
    StaleEpoch,
)
from ssod.failover.eligibility import MasterEligibilityChecker
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.keyring_store import keyring_problems, with_database_current_key
from ssod.system import audit_barrier
from ssod.system.tasks import spawn_background_task

# A new master notifies all other servers at the same time, and waits this long for their answers (seconds). So servers that are
# down delay a promotion only by this time. Slow servers still get the notification.
NOTICE_REPLY_WAIT_SECONDS = 1.0

# How long a new master waits between two reads of the database while it must not act yet (seconds).
ACTIVATION_POLL_INTERVAL = 0.15

# The cluster may end a mastership while the database does not answer. Then wait only this long for the database (seconds).
DEACTIVATE_READ_TIMEOUT = 2.0

HINT_FIX_CONDITIONS = "fix every condition, or choose another server"
HINT_PROMOTE_PLAIN_SERVER = "run promote_master.yml -e sso_new_master=HOST, which first makes a plain server a standby"
HINT_USE_CLUSTER = "move the role through the cluster: run promote_master.yml, or `crm_resource --move`"


class DeactivationResult(NamedTuple):
    """The result of a deactivation. If the database did not answer, `epoch` is the last one that this server has read."""

    changed: bool
    recorded: bool
    epoch: int


class _EpochTooLow(MastershipUnconfirmed):
    """The database names this server as the master of `epoch`, but a late ledger has shown a higher one."""

    def __init__(self, epoch: int, reason: str) -> None:
        super().__init__(reason, next_step=HINT_PROMOTE_AFTER_RESTORE)
        self.epoch = epoch


class MastershipService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: MastershipRepository, eligibility: MasterEligibilityChecker) -> None:
        super().__init__(context)
        self._database_check = context.ha.database_check
        self._heartbeat = context.ha.heartbeat
        self._keyring_store = context.ha.keyring_store
        self._lease = context.ha.lease
        self._ledger_sync = context.ha.ledger_sync
        self._notifier = context.ha.notifier
        self._repository = repository
        self._eligibility = eligibility
        self._warn = context.warn
        self.is_activating = False
        self._lock = asyncio.Lock()

    async def activate(
        self, call: Call, expected_epoch: int | None, *, dry_run: bool, after_restore: bool = False
    ) -> tuple[bool, list[MasterNoticeResult]]:
        """Make this server the master and notify all others. Returns (False, []) if it is the master already.

        If a condition is not met, nothing changes, and the error lists every such condition. `after_restore` is for the dry run of
        promote_master.yml. With this option, the master secret and the cluster's permission (mandate) may be missing, because the
        playbook provides them later.

        Raises ActivationRefused, StaleEpoch, InvalidValue.
        """
        permit = self._authorizer.authorize(call, "manage master", audit="later")
        if after_restore and not dry_run:
            raise InvalidValue(
                "after_restore is for a dry run: a server without the master secret cannot become the master",
                next_step="restore the backup first (`ssoctl secret restore FILE`), then activate without after_restore",
            )
        activate = partial(self._activate, permit, dry_run=dry_run, after_restore=after_restore)
        async with self._lock:
            try:
                return await activate(expected_epoch)
            except _EpochTooLow as error:  # the next epoch is above the one that this server has just learnt
                return await activate(error.epoch, is_repeat=True)

    async def _activate(
        self, permit: Permit, expected_epoch: int | None, *, dry_run: bool, after_restore: bool, is_repeat: bool = False
    ) -> tuple[bool, list[MasterNoticeResult]]:
        node = self._node
        effect = "but the database already names it as the master" if is_repeat else "and nothing was changed"
        environment = await self._sync_with_peers()
        if environment is not None and node.recheck_mastership() is Mastership.ACTIVE:
            return False, []
        failed = await self._activation_problems(environment, after_restore=after_restore)
        database = await self._database_problems(environment)
        next_step = HINT_FIX_CONDITIONS if node.settings.may_become_master else HINT_PROMOTE_PLAIN_SERVER
        if environment is not None and expected_epoch is not None and expected_epoch != environment.epoch:
            stale = StaleEpoch(expected_epoch, environment.epoch, environment.master)
            failed.append(stale.detail)
            next_step = stale.next_step or next_step
        if failed:
            raise ActivationRefused(
                f"{node.state.server} cannot become the master, {effect}",
                next_step=next_step if node.has_mandate else HINT_USE_CLUSTER,
                conditions=[*failed, *database],
            )
        if database or environment is None:  # only the database prevents the activation
            raise DatabaseUnavailable(
                f"{node.state.server} cannot become the master yet, {effect}",
                next_step="fix the listed problem, then activate again",
                conditions=database,
            )
        if dry_run:
            return True, []
        permit.audit("activate master", node.state.server, node.key_id or "")
        with self._mark_activating():
            epoch = await self._executor(
                self._repository.activate_master,
                node.state.server,
                environment.epoch,
                environment.current_key_id,
                node.state.epoch,
            )
            await self._start_epoch(environment, epoch)
        # Do not wait for an answer of the earlier master, which may be down.
        notifications = {name: task for name, task in self._notifier.last_broadcast.items() if name != environment.master}
        names = sorted({node.state.server, *notifications})
        replies = await self._notifier.collect_replies(names, notifications, NOTICE_REPLY_WAIT_SECONDS)
        await self._heartbeat.report()
        return True, replies

    async def take_over(self, call: Call, epoch: int, reason: str, write: Callable[[], int | None]) -> int | None:
        """Replace a lost master automatically. The epoch is a number that rises with each change of master: `epoch` is that of the
        lost master. Returns the new epoch, or None if the master is back, or if another server has replaced it already. `write`
        makes the change in the database. Raises the same errors as `activate`.
        """
        async with self._lock:
            newest = self._node.state.epoch
            environment = await self._sync_with_peers()
            state = self._node.state
            is_acting = state.mastership is not Mastership.PASSIVE and state.older_epoch is None
            if environment is None or environment.epoch != epoch or state.epoch != newest or is_acting:
                return None
            failed = [
                *await self._activation_problems(environment, after_restore=False),
                *await self._sealed_copy_problems(environment),
                *await self._database_problems(environment),
            ]
            if failed:
                raise ActivationRefused(f"{self._node.state.server} cannot take over", conditions=failed)
            self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit=("take over from master", reason, self._node.key_id or ""))
            with self._mark_activating():
                new_epoch = await self._executor(write)
                if new_epoch is not None:
                    await self._start_epoch(environment, new_epoch)
                    await self._heartbeat.report()
            return new_epoch

    async def _sync_with_peers(self) -> Environment | None:
        """Read the database. Unless this server is the master, also ask the others for newer epochs and for missing secrets."""
        await self._database_check.check_if_outdated()
        environment = await self._node_sync.sync_and_wait()
        if environment is None or self._node.recheck_mastership() is Mastership.ACTIVE:
            return environment
        await self._ledger_sync.pull_before_mastership(environment.master)
        # Read again even if another task has asked them already. That task may be about to resume this server's mastership.
        environment = await self._node_sync.sync_and_wait()
        if environment is not None and await self._database_check.check_before_activation():
            return await self._node_sync.sync_and_wait()
        return environment

    @contextmanager
    def _mark_activating(self) -> Iterator[None]:
        """Use this in a `with` statement while this server is becoming the master. Other servers that ask it for the keyring then
        wait until it acts as the master.
        """
        self.is_activating = True
        try:
            yield
        finally:
            self.is_activating = False

    async def _start_epoch(self, environment: Environment, epoch: int) -> None:
        """Begin to act as the master of `epoch`. `environment` was read before the change, and names the earlier master."""
        # If `ssod` crashes from here on, it becomes the master at its next start: the database names this server, and the sealed
        # copy has the keyring.
        if self._node.keyring is not None:
            backed_up = environment.backup is not None
            await self._keyring_store.update_if_present(
                lambda keyring: with_database_current_key(keyring, environment).with_epoch(epoch).with_backed_up_flag(backed_up)
            )
        await self._wait_until_active(environment.master)

    async def _wait_until_active(self, previous_master: str | None) -> None:
        """Wait until this server acts as the master. If the earlier master has not stepped down, the last confirmation of its
        mastership must expire first.
        """
        if previous_master is not None:
            self._notifier.notify([previous_master])
        deadline = self._node.clock.monotonic() + MASTER_LEASE_SECONDS + NOTICE_REPLY_WAIT_SECONDS
        while True:
            environment = await self._node_sync.sync()
            if self._node.recheck_mastership() is Mastership.ACTIVE:
                return
            if environment is not None and environment.master != self._node.state.server:
                raise StaleEpoch(self._node.state.epoch, environment.epoch, environment.master)
            if environment is not None and environment.epoch < self._node.state.epoch:
                raise _EpochTooLow(environment.epoch, self._node.state.reason)
            if not self._node.has_mandate:
                raise MastershipUnconfirmed(self._node.settings.mandate.missing_reason(), next_step=HINT_USE_CLUSTER)
            left = deadline - self._node.clock.monotonic()
            if left <= 0:
                state = self._node.state
                raise MastershipUnconfirmed(
                    f"the database names {state.server} as master, and it cannot act yet: {explain_unconfirmed(state)}",
                    next_step="it starts to act as soon as it can; see `ssoctl status`",
                )
            await asyncio.sleep(min(ACTIVATION_POLL_INTERVAL, left))  # the earlier master may step down at any moment

    async def _activation_problems(self, environment: Environment | None, *, after_restore: bool) -> list[str]:
        node = self._node
        failed = [] if after_restore or node.has_mandate else [node.settings.mandate.missing_reason()]
        if node.state.duplicate is not None and environment is not None and environment.holder.is_live:
            failed.append(f"{node.state.reason}: {HINT_STOP_DUPLICATE_SERVER}")
        known = environment or self._node.view.last_known
        failed.extend(await self._eligibility.promotion_problems(known, after_restore=after_restore))
        if node.keyring is not None:
            try:
                await self._keyring_store.seal(node.keyring)
            except OSError as error:
                failed.append(f"the keyring cannot be sealed on this host's disk: {error.strerror or error}")
        return failed

    async def _sealed_copy_problems(self, environment: Environment) -> list[str]:
        """Why this server would not have the right keyring after a restart. Opens the sealed copy on its disk, and checks it with
        the canaries (encrypted test values) in the database.
        """
        sealed = await self._keyring_store.read_sealed()
        if sealed is None and environment.current_key_id is not None:
            return [self._node.seal.problem or "there is no sealed copy of the keyring on this host's disk"]
        failed = keyring_problems(sealed, environment, self._node.ledger.pruned_key_ids)
        return [f"the sealed copy on this host's disk cannot be used: {each}" for each in failed]

    async def _database_problems(self, environment: Environment | None) -> list[str]:
        if environment is None:
            return [f"the SSO database cannot be reached: {self._node.state.database_error or 'a read has just failed'}"]
        try:
            return [] if await self._executor(self._repository.is_writable) else ["the SSO database is read-only"]
        except DatabaseUnavailable as error:
            return [error.detail]

    async def deactivate(self, call: Call, *, dry_run: bool) -> DeactivationResult:
        """End this server's mastership, and leave the environment without a master.

        The mastership ends even if the audit log cannot be written. After the cluster has withdrawn the mandate (the permission to
        be the master), the mastership ends even without the database.
        """
        permit = self._authorizer.authorize(call, "manage master", audit="later")
        node = self._node
        stepped_down = node.step_down_if_unmandated() or node.lease.pending_step_down is not None
        async with self._lock:
            environment = await self._sync_for_deactivation()
            if environment is None:
                if node.has_mandate:
                    raise DatabaseUnavailable(
                        f"a mastership ends in the SSO database, which cannot be reached: {node.state.database_error}",
                        next_step=f"{node.health.detached_hint}. Meanwhile, this master is unconfirmed and refuses requests",
                    )
                return DeactivationResult(stepped_down, False, node.state.epoch)
            if environment.master != node.state.server or node.state.duplicate is not None:
                return DeactivationResult(stepped_down, True, environment.epoch)  # the master is another server, or a copy
            if dry_run:
                return DeactivationResult(True, True, environment.epoch)
            try:
                permit.audit("deactivate master", node.state.server)
                await audit_barrier.wait_for_audit_lines()
            except AuditUnavailable as error:
                audit_barrier.forget_audit_batches()
                self._warn(f"a deactivation by {call.caller.name} was not audited: {error.detail}")
            is_acting = node.state.mastership is not Mastership.PASSIVE
            try:
                epoch = await self._executor(
                    self._repository.deactivate_master, node.state.server, environment.epoch, acts=is_acting
                )
            except StaleEpoch:
                await self._node_sync.sync()
                if node.has_mandate:
                    raise
                return DeactivationResult(stepped_down, True, node.state.epoch)
            except DatabaseUnavailable:
                if node.has_mandate:
                    raise
                return DeactivationResult(stepped_down, False, node.state.epoch)
            self._lease.apply_mastership_change(Deactivated(epoch, node.clock.now()))
            await self._lease.record_step_down()
            await self._heartbeat.report()
            return DeactivationResult(True, True, epoch)

    async def _sync_for_deactivation(self) -> Environment | None:
        """Read the environment from the database. None if it does not answer. Without a mandate, wait only a short time."""
        if self._node.has_mandate:
            return await self._node_sync.sync()
        task = spawn_background_task(self._node_sync.sync())
        await asyncio.wait([task], timeout=DEACTIVATE_READ_TIMEOUT)
        return task.result() if task.done() else None
