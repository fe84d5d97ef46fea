"""Reads the database, and applies what it says to this server. The daemon's loops decide when."""

import asyncio
from collections.abc import Awaitable, Callable

from ssod.core.ha.events import DatabaseRead, HigherEpochInLedger, ResumeMastership
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.newer_database import DatabaseOutdated
from ssod.core.ha.state import Instant, Mastership
from ssod.db.database import TableLocked
from ssod.db.records import Environment, EnvironmentRead
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.database_check import DatabaseCheck
from ssod.node.ha.heartbeat import Heartbeat
from ssod.node.ha.ledger_sync import LedgerSync
from ssod.node.ha.master_lease import MasterLease
from ssod.node.keyring_store import KeyringStore
from ssod.node.state import Node
from ssod.system.inflight import InFlightCounter

# If several callers ask for the status within this time, read the database only once (seconds).
MAX_DATABASE_VIEW_AGE = 0.5


class DatabaseSync:
    def __init__(  # noqa: PLR0913  each read goes to all of these
        self,
        node: Node,
        read_database: Callable[[str | None], Awaitable[EnvironmentRead]],
        keyring_store: KeyringStore,
        ledger_sync: LedgerSync,
        lease: MasterLease,
        heartbeat: Heartbeat,
        database_check: DatabaseCheck,
    ) -> None:
        self._node = node
        self._read_database = read_database
        self._keyring_store = keyring_store
        self._ledger_sync = ledger_sync
        self._lease = lease
        self._heartbeat = heartbeat
        self._database_check = database_check
        self._shared_reads: dict[bool, asyncio.Task[Environment | None]] = {}
        self._had_mandate = node.has_mandate
        self._applying = InFlightCounter()

    async def sync_if_stale(self, *, reports: bool = False) -> None:
        """Like `sync`, for callers that only show the result. Calls at the same time, or within MAX_DATABASE_VIEW_AGE, share one
        read.
        """
        node, view = self._node, self._node.view
        node.step_down_if_unmandated()
        age = node.clock.monotonic() - (view.reports_read_at if reports else view.synced_at)
        if view.environment is not None and age < MAX_DATABASE_VIEW_AGE:
            return
        read = self._shared_reads.get(reports)
        if read is None or read.done():
            read = self._shared_reads[reports] = asyncio.create_task(self.sync(reports=reports))
        await asyncio.shield(read)

    async def sync(self, *, reports: bool = False, is_retry: bool = False) -> Environment | None:
        """Read the database, and apply what it says to this server. Returns None if the database cannot be reached. Reads the list
        of servers only if it has changed. With `reports`, always reads this list, with the last report of each server.
        `is_retry` says that an earlier call hangs.
        """
        node, view = self._node, self._node.view
        number = view.reads.number_next_read()
        started, ledger_before, basis = node.clock.now(), node.ledger, view.roster_basis()
        node.step_down_if_unmandated()
        node.keyring_holder.drop_if_expired()
        confirmed = None
        try:
            confirmed = await self._lease.confirm(number, is_retry=is_retry)
            read = await self._read_database(None if reports else view.known_roster())
        except DatabaseUnavailable as error:
            if confirmed and isinstance(error, TableLocked):
                return view.environment  # a table is locked, but the mastership is confirmed, so the master continues
            if isinstance(error, DatabaseOutdated):
                await self._applying.wait_idle()
                view.set_lost_changes(view.lost_changes._replace(losses=(), undoes_rotation=False))  # nobody must repair it
            if view.reads.accept_if_newest(number):
                node.record_database_error(error)
                view.clear_environment()
            await self._keyring_store.destroy_cache_if_removed()
            return None
        environment = read.environment
        if node.keyring is None and environment.current_key_id is not None:
            await self._keyring_store.load(environment)
        is_newest = view.reads.accept_if_newest(number)
        # A later read may have overtaken this one. If the roster is the same, that read has left out the reports, so keep these.
        if is_newest or environment.roster == view.roster:
            view.set_servers(number, read, node.clock.now(), basis)
        if not is_newest:
            await self._applying.wait_idle()  # the caller may have changed the database, and relies on the result
            return view.environment
        with self._applying.track():
            try:
                must_prepare = await self._apply_read(read, started, confirmed, ledger_before)
            except DatabaseUnavailable as error:  # a write has failed, such as the first confirmation of a master
                node.record_database_error(error)
                must_prepare = False
            await self._keyring_store.update_backup_flag()
            may_be_outdated = await self._database_check.check_new_rollback()
        if may_be_outdated:
            return await self.sync()
        if must_prepare:
            await self._ledger_sync.pull_before_mastership()
            return await self.sync()
        await self._lease.record_step_down()
        await self._heartbeat.verify_audit_head()
        await self._heartbeat.report()
        return environment

    async def sync_and_wait(self) -> Environment | None:
        """Like `sync`, but also wait for other reads that are still being applied. One of them may be making this server the
        master.
        """
        environment = await self.sync()
        if environment is not None:
            await self._applying.wait_idle()
        return environment

    async def check_database(self) -> None:
        """Call this regularly. It finds out whether the other servers use a newer database."""
        if await self._database_check.check_if_in_doubt():
            await self.sync()

    async def _apply_read(self, read: EnvironmentRead, started: Instant, confirmed: Instant | None, ledger_before: Ledger) -> bool:
        """Apply a read of the database. `confirmed` is the beginning of the master's lease. `ledger_before` is the ledger from
        before that read. Returns whether this server is to be the master, and must first ask the others what they have seen.
        """
        node, environment = self._node, read.environment
        node.view.set_environment(environment, started.monotonic, node.clock.monotonic())
        node.view.set_clock(read.clock)
        duplicate = await self._lease.find_duplicate_instance(environment)
        if ledger_before.environment == environment.id and ledger_before.epoch > environment.epoch:
            node.apply_event(HigherEpochInLedger(ledger_before.master, ledger_before.epoch))
        effect = node.apply_event(DatabaseRead(environment.master, environment.epoch, confirmed or started, duplicate))
        self._keyring_store.drop_if_other_environment(environment)
        if await self._ledger_sync.apply_read(read, ledger_before):
            await self._heartbeat.force_report()  # this also records the server's certificate, which the database may have lost too
        await self._keyring_store.destroy_cache_if_removed()
        if isinstance(effect, ResumeMastership):
            if node.has_mandate and not self._ledger_sync.has_pulled_recently:
                return True
            await self._lease.resume(environment)
        elif effect is not None:
            self._lease.announce_to_peers()
        elif duplicate is not None:
            await self._lease.report_duplicate(environment)
        self._lease.warn_of_duplicate()
        return False

    async def handle_mandate_change(self) -> None:
        """Step down if the cluster has withdrawn the mandate (the permission to be the master). If the cluster has given the
        mandate, read the database, which may name this server as the master.
        """
        node, has_mandate = self._node, self._node.has_mandate
        is_new, self._had_mandate = has_mandate and not self._had_mandate, has_mandate
        if node.step_down_if_unmandated() or (node.lease.pending_step_down is not None and node.state.database_error is None):
            await self._lease.record_step_down()
        elif is_new and node.state.master == node.state.server and node.state.mastership is Mastership.PASSIVE:
            await self.sync()
