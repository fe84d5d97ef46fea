"""Lets a server work without the database or the master: it takes the servers and the rights from its local copy, exchanges its
ledger with the others, and borrows a keyring to decrypt.
"""

import asyncio
from contextlib import suppress

from ssod.common.ports import PeerFailed, PeerRefusedAsRevoked
from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_timestamp
from ssod.db.records import ServerRecord
from ssod.errors import DatabaseUnavailable
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.peer_changes import PeerChanges
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.ha.ledger_sync import MAX_PLAIN_SERVERS_ASKED
from ssod.system.tasks import spawn_background_task

# Before a server serves without a master, it waits this long for the ledgers of the others (seconds). Later answers still count.
LEDGER_WAIT_SECONDS = 2.0
# After a restart, it has usually missed nothing, and local callers have been waiting for seconds.
RESTART_LEDGER_WAIT_SECONDS = 0.25
# While the database is lost, it asks again. The pause doubles from the first value to the second (seconds).
MIN_LEDGER_PAUSE_SECONDS, MAX_LEDGER_PAUSE_SECONDS = 1.0, 30.0
# The time limit for a standby, which first asks the others for their ledgers (seconds).
BORROW_TIMEOUT = 8.0


class OfflineService(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy, changes: PeerChanges) -> None:
        super().__init__(context)
        self._changes = changes
        self._feed = context.feed
        self._copy = copy
        self._ha = context.ha
        self._info = context.info
        self._ask_at, self._pause = float("-inf"), MIN_LEDGER_PAUSE_SECONDS
        # This server was off, or without the database, and no master has told it what it has missed.
        self._may_lack_withdrawals = True
        self._listed_with: frozenset[bytes] | None = None
        self._lock = asyncio.Lock()

    async def step(self) -> None:
        """Call this after the first attempt to reach the database and the master, and then regularly."""
        node, copy = self._node, self._copy
        async with self._lock:
            await copy.destroy_if_removed()
            self._may_lack_withdrawals = copy.is_database_lost or (self._may_lack_withdrawals and not node.is_attached)
            if copy.is_database_lost:
                await self._list_servers()
                if not self._policy.is_loaded() and copy.problem() is None:
                    self._ask_at = float("-inf")  # this step opens the copy, and earlier requests may still be unanswered
                if pulls := self._exchange_ledgers():
                    await asyncio.wait(pulls, timeout=LEDGER_WAIT_SECONDS)
            elif self._may_lack_withdrawals:
                self._exchange_ledgers()  # the database may be a restored one
            else:
                self._ask_at, self._pause = float("-inf"), MIN_LEDGER_PAUSE_SECONDS
            if not copy.max_age:
                return
            if node.keyring is None and not (node.settings.may_become_master or node.is_attached or copy.is_removed):
                await self._borrow_keyring()
            if copy.problem() is not None:
                self._policy.forget_copied()
            elif not self._policy.is_copied and await self._policy.reload_from_copy(is_first=True):
                self._info(f"serving the local copy of {format_timestamp(copy.current_at.utc if copy.current_at else None)}")

    async def follow_master(self) -> None:
        """Call this regularly. Without notifications from the database, this server learns of changes from the master."""
        master = self._ha.fetcher.master_to_follow()
        if master is not None and self._node.is_attached and self._changes.may_miss_changes:
            await self._changes.fetch(master)

    async def learn_withdrawals(self, *, is_restart: bool) -> None:
        """The database may be a restored one, with rights that were withdrawn while this server was off. So ask the others, unless
        this server has the master's ledger, or has asked them to become the master.
        """
        if self._node.view.last_known is None:
            await self._node_sync.sync_if_stale()
        if self._node.view.last_known is None:  # it does not know whom to ask
            state = self._node.state
            raise DatabaseUnavailable(state.database_error or "the SSO database has not answered", next_step=state.database_hint)
        self._ask_at = float("-inf")
        if not self._node.is_attached and (pulls := self._exchange_ledgers()):
            await asyncio.wait(pulls, timeout=RESTART_LEDGER_WAIT_SECONDS if is_restart else LEDGER_WAIT_SECONDS)

    async def _list_servers(self) -> None:
        """Without a keyring, this server cannot check the list. It then relies on the certificates, as with the database."""
        node, key_ids = self._node, self._node.rights.signing_key_ids()
        if node.view.last_known is not None:
            return
        if self._copy.header is None or (node.keyring is not None and self._copy.problem() is not None):
            self._listed_with = None
            node.view.set_copied_servers(())
        elif key_ids != self._listed_with:
            with suppress(CopyFailed):
                node.view.set_copied_servers(await self._copy.read_servers())
                self._listed_with = key_ids

    def _others(self, *, standbys: bool) -> list[ServerRecord]:
        servers = self._node.view.enrolled.values()
        return [each for each in servers if each.name != self._node.state.server and each.may_become_master == standbys]

    def _exchange_ledgers(self) -> list[asyncio.Task[None]]:
        now = self._node.clock.monotonic()
        servers = self._others(standbys=True) + self._others(standbys=False)[:MAX_PLAIN_SERVERS_ASKED]
        if now < self._ask_at or not servers:
            return []
        self._ask_at, self._pause = now + self._pause, min(2 * self._pause, MAX_LEDGER_PAUSE_SECONDS)
        return [spawn_background_task(self._pull(each)) for each in servers]

    async def _pull(self, server: ServerRecord) -> None:
        try:
            await self._ha.ledger_sync.pull(server)
            if server.may_become_master and self._copy.is_database_lost:
                await self._changes.fetch(server)
        except PeerRefusedAsRevoked:
            await self._handle_refusal(server)
        except PeerFailed:
            pass  # it may be down too
        await self._ha.ledger_store.save()

    async def _handle_refusal(self, server: ServerRecord) -> None:
        self._node.record_refusal(server.name)
        await self._copy.destroy_if_removed()

    async def _borrow_keyring(self) -> None:
        """Ask all at once, because the first one may be the lost master."""
        attempts = [asyncio.create_task(self._borrow_from(each)) for each in self._others(standbys=True)]
        try:
            for attempt in asyncio.as_completed(attempts):
                await attempt
                if self._node.keyring is not None:
                    return
        finally:
            for each in attempts:
                each.cancel()

    async def _borrow_from(self, server: ServerRecord) -> None:
        node = self._node
        try:
            ledger, keyring = await self._ha.peers.borrow_keyring(server, BORROW_TIMEOUT)
        except PeerRefusedAsRevoked:
            await self._handle_refusal(server)
            return
        except PeerFailed:
            return
        self._ha.ledger_store.merge(ledger)
        await self._ha.ledger_store.save()
        if not self._fits(keyring) or server.name not in node.view.enrolled:
            return
        if node.view.environment is not None:
            await self._ha.heartbeat.force_report()  # this records the certificate, so that a removal revokes it
        borrowed = keyring.without_secrets(node.pruned_key_ids - node.view.lost_changes.needed).as_decrypt_only()
        if await self._ha.keyring_store.use_if_missing(borrowed):
            self._info(f"this server has got the keyring from {server.name}, only to decrypt")

    def _fits(self, keyring: Keyring) -> bool:
        """The keyring must decrypt the canaries that this server has read last (promise 9)."""
        node, known, header = self._node, self._node.view.last_known, self._copy.header
        stored = {bytes.fromhex(key): each for key, each in header.canaries.items()} if header is not None else {}
        canaries = known.canaries if known is not None else stored
        shared = {key: each for key, each in canaries.items() if key in keyring.keys}
        return keyring.environment == node.ledger.environment and bool(shared) and not keyring.failed_canaries(shared)
