"""Keeps this server up to date: reads the database, asks the master, and applies what it learns to the state of this server.

`sync` reads the database, `follow` asks the master, and `refresh` does both at once. The runtime decides when.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from typing import Any

from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Audit, Peers
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.events import Activated, Deactivated, EnvironmentRead, EpochRemembered, NotifyPeers, ResumeMastership
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.rollback import with_newest_current, without_pruned
from ssod.core.ha.state import Instant, Mastership
from ssod.db.database import TableLocked
from ssod.db.environment import EnvironmentRepository, ServerRepository
from ssod.db.records import Environment, EnvironmentSnapshot, ServerRecord
from ssod.errors import DatabaseUnavailable
from ssod.node.followers import Followers
from ssod.node.heartbeat import Heartbeat
from ssod.node.keyring_fetcher import KeyringFetcher
from ssod.node.keyring_store import KeyringStore, reconcile_keyring
from ssod.node.ledger_store import LedgerStore
from ssod.node.ledger_sync import LedgerSync
from ssod.node.master_lease import MasterLease
from ssod.node.peer_notifier import PeerNotifier
from ssod.node.state import Node
from ssod.system.inflight import InFlight

# If several callers ask for the status within this time, read the database only once (seconds).
MAX_READ_AGE = 0.5

# How long to wait for the master's answer if a caller waits for it too (seconds). The background loop waits longer.
FETCH_TIMEOUT = 5.0


class NodeSync:
    def __init__(
        self,
        node: Node,
        environment: EnvironmentRepository,
        servers: ServerRepository,
        peers: Peers,
        sealing: KeyringStore,
        ledger: LedgerStore,
        audit: Audit,
        offload: BlockingExecutor,
        warn: Callable[[str], None],
        note_certificate: Callable[[], None],
    ) -> None:
        self.node = node
        self.peers = peers
        self.sealing = sealing
        self.ledger = ledger
        self._environment = environment
        self._offload = offload
        self._warn = warn
        self._refreshing: asyncio.Task[None] | None = None
        self._refreshing_next: asyncio.Task[None] | None = None
        self._looking: dict[bool, asyncio.Task[Environment | None]] = {}
        self._mandated = node.has_mandate
        self._background: set[asyncio.Task[Any]] = set()
        self._steps = InFlight()
        self.followers = Followers(node.clock.monotonic)
        self.notifier = PeerNotifier(node, peers, self.followers, lambda: self.node.view.enrolled, self.track_tasks)
        self._holding = MasterLease(node, environment, sealing, offload, warn, self.notifier.notify_all)
        self._reports = Heartbeat(node, servers, audit, offload, warn, note_certificate)
        self.ledger_sync = LedgerSync(node, ledger, sealing, peers, lambda: self.node.view.enrolled, self.sync, self.track_tasks)
        self._following = KeyringFetcher(
            node, peers, sealing, self.ledger_sync, self.sync, self.report, lambda: self.node.view.last_known
        )

    async def sync_if_stale(self, *, reports: bool = False) -> None:
        """Like `sync`, for callers that only show the result. Calls at the same time, or within LOOK_PAUSE, share one read of
        the database.
        """
        self.node.step_down_if_unmandated()
        looked = self.node.view.reports_read_at if reports else self.node.view.synced_at
        if self.node.view.environment is not None and self.node.clock.monotonic() - looked < MAX_READ_AGE:
            return
        looking = self._looking.get(reports)
        if looking is None or looking.done():
            looking = self._looking[reports] = asyncio.create_task(self.sync(reports=reports))
        await asyncio.shield(looking)

    async def sync(self, *, reports: bool = False) -> Environment | None:
        """Read the database, and apply what it says to this server. Returns None if the database cannot be reached. Reads the list
        of servers only if it has changed. With `reports`, always reads this list, with the last report of each server.
        """
        node = self.node
        number = node.view.reads.start()
        started, ledger_before = node.clock.now(), node.ledger
        node.step_down_if_unmandated()
        node.keyring_holder.drop_if_expired()
        confirmed = False
        try:
            confirmed = await self._holding.confirm(number, started)
            snapshot = await self._offload(self._environment.read_snapshot, None if reports else node.view.roster)
        except DatabaseUnavailable as error:
            if confirmed and isinstance(error, TableLocked):
                return node.view.environment  # a table is locked, but the mastership is confirmed, so the master continues
            if node.view.reads.accept(number):
                node.record_database_error(error)
                node.view.clear_environment()
            await self.sealing.destroy_cache_if_removed()
            return None
        environment = snapshot.environment
        if node.keyring is None and environment.current_key_id is not None:
            await self.sealing.load(environment)
        is_newest = node.view.reads.accept(number)
        # A later read may have overtaken this one. If the roster is the same, that read has left out the reports, so keep these.
        if is_newest or environment.roster == node.view.roster:
            node.view.set_servers(number, snapshot, node.clock.now())
        if not is_newest:
            await self._steps.wait_idle()  # the caller may have changed the database, and relies on the result
            return node.view.environment
        with self._steps.track():
            must_prepare = await self._apply_snapshot(snapshot, started, ledger_before)
            await self._update_backup_flag()
        if must_prepare:
            await self.ledger_sync.prepare_mastership()
            return await self.sync()
        await self._holding.record_step_down()
        await self._reports.verify_audit_head(self.node.view.enrolled)
        await self.report()
        return environment

    async def sync_and_wait(self) -> Environment | None:
        """Like `sync`, but also wait for other reads that are still being applied. One of them may be making this server the
        master.
        """
        environment = await self.sync()
        if environment is not None:
            await self._steps.wait_idle()
        return environment

    async def _apply_snapshot(self, snapshot: EnvironmentSnapshot, started: Instant, ledger_before: Ledger) -> bool:
        """Apply a read of the database. `ledger_before` is the ledger from before that read. Returns whether this server is to be
        the master, and must first ask the others what they have seen.
        """
        node, environment = self.node, snapshot.environment
        node.view.set_environment(environment, started.monotonic, node.clock.monotonic())
        duplicate = await self._holding.find_duplicate_instance(environment)
        if ledger_before.environment == environment.id and ledger_before.epoch > environment.epoch:
            node.apply(EpochRemembered(ledger_before.master, ledger_before.epoch))
        effect = node.apply(EnvironmentRead(environment.master, environment.epoch, started, duplicate))
        if node.keyring is not None and node.keyring.environment != environment.id:
            self._warn("the keyring of this host belongs to another environment and is not used")
            node.keyring_holder.use(None)
        await self._update_ledger(snapshot, ledger_before)
        await self.sealing.destroy_cache_if_removed()
        if isinstance(effect, ResumeMastership):
            if node.has_mandate and not self.ledger_sync.is_prepared:
                return True
            await self._holding.resume(environment)
        elif isinstance(effect, NotifyPeers):
            self.notifier.notify_all()
        elif duplicate is not None:
            await self._holding.report_duplicate(environment)
        self._holding.warn_of_duplicate()
        return False

    async def _update_ledger(self, snapshot: EnvironmentSnapshot, ledger_before: Ledger) -> None:
        """Add a read of the database to the ledger, fit the keyring to both, and find out what the database has lost."""
        node, environment = self.node, snapshot.environment
        self.ledger.add_stored(snapshot.stored, environment.current_key_id)
        node.view.exclude_removed()
        rollback = self.ledger.detect_rollback(
            ledger_before, snapshot.stored, environment, is_listed=node.state.server in node.view.listed
        )
        is_believed = environment.epoch >= node.state.epoch and environment.current_key_id not in rollback.retired

        def fit(keyring: Keyring) -> Keyring:
            keyring = reconcile_keyring(keyring, environment) if is_believed else keyring
            return without_pruned(with_newest_current(keyring, node.ledger), node.ledger, environment.canaries)

        # Change the keyring first. Otherwise, each rotation would stop encryption until the sealed copy is written.
        await self.sealing.update_if_present(fit)
        before = node.view.rollback
        node.view.set_rollback(rollback)
        await self.ledger.save()
        if rollback.loss_descriptions != before.loss_descriptions:
            self._warn(rollback.describe(node.keyring) or "the SSO database has everything again that it had lost")
            await self.force_report()  # this also records the server's certificate, which the database may have lost too

    async def add_to_ledger(self, ledger: Ledger) -> None:
        """Add something that this server has decided, and apply it."""
        self.ledger.add(ledger)
        await self.sync_and_wait()

    async def record_step_down(self) -> None:
        """Record in the database that this server has stepped down."""
        await self._holding.record_step_down()

    async def handle_mandate_change(self) -> None:
        """Step down if the cluster has withdrawn the mandate (the permission to be the master). If the cluster has given the
        mandate, read the database, which may name this server as the master.
        """
        node = self.node
        given = node.has_mandate
        came, self._mandated = given and not self._mandated, given
        if node.step_down_if_unmandated() or (node.lease.pending_step_down is not None and node.state.database_error is None):
            await self.record_step_down()
        elif came and node.state.master == node.state.server and node.state.mastership is Mastership.PASSIVE:
            await self.sync()

    async def release(self) -> None:
        """Release the mastership when `ssod` stops."""
        await self._holding.release()

    def changed_mastership(self, event: Activated | Deactivated) -> None:
        """Apply a change that this server has made in the database."""
        self._holding.apply_change(event)

    async def _update_backup_flag(self) -> None:
        """Mark the keyring as backed up if the database has a verified backup. Only the master does this. The other servers get the
        keyring from the master.
        """

        def mark(keyring: Keyring) -> Keyring:
            environment = self.node.view.last_known  # the newest read, so that a slow older one cannot undo it
            if environment is None or keyring.current.id != environment.current_key_id:
                return keyring
            return keyring.with_backup(environment.backup is not None and environment.backup.key_id == keyring.current.id)

        if self.node.mastership is Mastership.ACTIVE:
            await self.sealing.update_if_present(mark)

    async def report(self) -> None:
        """Write this server's state to the database if it has changed, or if the last report is a minute old."""
        await self._reports.report()

    async def report_audit(self) -> None:
        """Write the number and chain of the last audit line to the database, unless the database already has them."""
        await self._reports.report_audit_head()

    async def force_report(self) -> None:
        await self._reports.force_report()

    def master_to_follow(self) -> ServerRecord | None:
        """The enrolled server that is the master. None if there is none, or if it is this server."""
        master = self.node.state.master
        if master is None or master == self.node.state.server:
            return None
        return self.node.view.enrolled.get(master)

    async def follow(self, master: ServerRecord, wait: float, limit: float | None = None) -> bool:
        """Ask the master for a newer keyring than this server has. See Following.follow."""
        return await self._following.fetch(master, wait, limit)

    def track_tasks(self, tasks: Iterable[asyncio.Task[Any]]) -> None:
        """Keep references to tasks that run in the background. Otherwise, Python may delete them before they are finished."""
        for task in tasks:
            self._background.add(task)
            task.add_done_callback(self._background.discard)

    async def handle_notification(self) -> None:
        """Another server has sent a notice that something has changed. Ask the master at once. Do not wait for an earlier request,
        which may have gone to a master that is down.
        """
        await self._refresh()

    async def refresh(self, *, join: bool = False) -> None:
        """Ask the database and the master now. If a refresh is running already, wait for it, and then for one more that all waiting
        callers share. With `join`, only wait for the running one.
        """
        if self._refreshing is None or self._refreshing.done():
            self._refreshing = asyncio.create_task(self._refresh())
            await asyncio.shield(self._refreshing)
        elif join:
            await asyncio.shield(self._refreshing)
        else:
            if self._refreshing_next is None:
                self._refreshing_next = asyncio.create_task(self._refresh_after(self._refreshing))
            await asyncio.shield(self._refreshing_next)

    async def _refresh_after(self, running: asyncio.Task[None]) -> None:
        await asyncio.wait({running})
        self._refreshing, self._refreshing_next = self._refreshing_next, None
        await self._refresh()

    async def _refresh(self) -> None:
        await self.sync()
        master = self.master_to_follow()
        if master is not None:
            await self.follow(master, 0, FETCH_TIMEOUT)
