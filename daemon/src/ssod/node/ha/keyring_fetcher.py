"""Fetches the keyring from the master, and refuses one that does not fit the database."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from ssod.common.ports import CertificateRenewed, KeyringResponse, PeerFailed, PeerNotMaster, PeerRefusedAsRevoked, Peers
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.events import MasterAnswered, MasterLeftCleanly, MasterLost
from ssod.db.records import ServerRecord
from ssod.node.ha.heartbeat import Heartbeat
from ssod.node.ha.ledger_sync import LedgerSync
from ssod.node.ha.sync import DatabaseSync
from ssod.node.keyring_store import KeyringStore, with_database_current_key
from ssod.node.state import Node
from ssod.system.tasks import spawn_background_task

# How long to wait for the master's answer if a caller waits for it too (seconds). The background loop waits longer.
KEYRING_FETCH_TIMEOUT = 5.0
# A withdrawn right arrives only in the master's ledger. A frozen database may delay that by at most this time (seconds).
DATABASE_WAIT_SECONDS = 0.25


class KeyringFetcher:
    def __init__(
        self,
        node: Node,
        peers: Peers,
        keyring_store: KeyringStore,
        ledger_sync: LedgerSync,
        node_sync: DatabaseSync,
        heartbeat: Heartbeat,
    ) -> None:
        self._node = node
        self._peers = peers
        self._keyring_store = keyring_store
        self._ledger_sync = ledger_sync
        self._node_sync = node_sync
        self._heartbeat = heartbeat
        self._refresh: asyncio.Task[None] | None = None
        self._next_refresh: asyncio.Task[None] | None = None
        # This server's keyring can differ from the master's, for example by a secret that the master lacks. So remember the etag of
        # the master's keyring, by the etag of the keyring that this server has made of it.
        self._master_etags: dict[str, str] = {}

    def master_to_follow(self) -> ServerRecord | None:
        """The enrolled server that is the master. None if there is none, or if it is this server."""
        state = self._node.state
        return self._node.view.enrolled.get(state.master) if state.master and state.master != state.server else None

    async def refresh(self, *, join: bool = False) -> None:
        """Ask the database and the master now. If a refresh is running already, wait for it, and then for one more that all waiting
        callers share. With `join`, only wait for the running one.
        """
        if self._refresh is None or self._refresh.done():
            self._refresh = asyncio.create_task(self.refresh_now())
            await asyncio.shield(self._refresh)
        elif join:
            await asyncio.shield(self._refresh)
        else:
            if self._next_refresh is None:
                self._next_refresh = asyncio.create_task(self._refresh_after(self._refresh))
            await asyncio.shield(self._next_refresh)

    async def _refresh_after(self, running: asyncio.Task[None]) -> None:
        await asyncio.wait({running})
        self._refresh, self._next_refresh = self._next_refresh, None
        await self.refresh_now()

    async def refresh_now(self) -> None:
        """Like `refresh`, but do not wait for a running one, which may have gone to a master that is down."""
        await self._node_sync.sync()
        if (master := self.master_to_follow()) is not None:
            await self.fetch(master, 0, KEYRING_FETCH_TIMEOUT)

    async def fetch(self, master: ServerRecord, wait: float, timeout: float | None = None) -> bool:
        """Ask the master for a newer keyring. If there is none, the master answers after `wait` seconds. `timeout` limits
        the whole request. Returns whether this server is attached afterwards.
        """
        node = self._node
        etag = self._master_etags.get(held.etag, held.etag) if (held := node.keyring) else None
        has_left = is_revoked = False
        try:
            async with asyncio.timeout(timeout):
                fetched = await self._peers.fetch_keyring(master, etag, wait)
            await self._sync_ledger_if_different(master, fetched)
            problem = self._keyring_problem(master.name, fetched.keyring)
        except TimeoutError:
            problem = f"no answer from {master.name} ({master.address}) within {timeout or 0:g} s"
        except CertificateRenewed:
            # The connection was closed during the wait. Ask again, but let the master answer at once: after a second full wait,
            # this server would count as detached.
            return await self.fetch(master, 0.0) if wait else node.is_attached
        except PeerFailed as error:
            problem = str(error)
            has_left, is_revoked = isinstance(error, PeerNotMaster), isinstance(error, PeerRefusedAsRevoked)
        if node.state.master != master.name:
            return False  # another server became the master during the wait, so ignore this answer
        if problem is not None:
            now = node.clock.now()
            node.apply_event(MasterLeftCleanly(problem, now) if has_left else MasterLost(problem, now, is_revoked))
            if is_revoked:
                node.record_refusal(master.name)
            await self._keyring_store.destroy_cache_if_removed()
            await self._heartbeat.report()
            return False
        if fetched.keyring is not None and fetched.epoch >= node.state.epoch:
            await self._install_keyring(fetched.keyring)
            await self._offer_secrets_to_master(master, fetched.keyring)
        if node.state.master == master.name:  # check again, because the steps above take time
            node.apply_event(MasterAnswered(master.name, fetched.epoch, node.clock.now()))
        if self._keyring_store.cache is not None:
            await self._keyring_store.cache.record_master_confirmation()
        await self._heartbeat.report()
        return node.is_attached

    async def _install_keyring(self, keyring: Keyring) -> None:
        """Use the master's keyring, and keep the secrets that it lacks. The database decides which secret is current. If the
        master's keyring and this server's last read of the database disagree about that, read the database again first.
        """
        if self._node.keyring is None:
            # Another server may just have enrolled this one. The report records the certificate, so that a removal revokes it.
            await self._heartbeat.force_report()
        environment = self._node.view.environment
        if environment is not None and environment.current_key_id not in {None, keyring.current.id}:
            environment = await self._node_sync.sync()

        def merge(held: Keyring | None) -> Keyring:
            merged = keyring.with_secrets_of(held)
            return with_database_current_key(merged, environment) if environment is not None else merged

        await self._keyring_store.update(merge)
        self._master_etags = {installed.etag: keyring.etag} if (installed := self._node.keyring) is not None else {}

    async def _sync_ledger_if_different(self, master: ServerRecord, fetched: KeyringResponse) -> None:
        """If the master's ledger differs from this server's, exchange them. Usually, this server only has to read the database.
        Raises PeerFailed, because this server must not attach without knowing what the master knows.
        """
        if fetched.ledger_digest != self._node.ledger.digest:
            await self._read_database(DATABASE_WAIT_SECONDS)
        if fetched.ledger_digest != self._node.ledger.digest and await self._ledger_sync.pull(master):
            await self._read_database(DATABASE_WAIT_SECONDS if self._node.is_attached else None)

    async def _read_database(self, timeout: float | None) -> None:
        """After `timeout` seconds, the read goes on in the background."""
        done, _unused = await asyncio.wait({spawn_background_task(self._node_sync.sync())}, timeout=timeout)
        for read in done:
            read.result()  # if the task failed with an unexpected exception, raise it here

    async def _offer_secrets_to_master(self, master: ServerRecord, keyring: Keyring) -> None:
        """If this server has a secret that the master lacks, make the master ask for it."""
        held = self._node.keyring
        if held is not None and held.keys.keys() - keyring.keys.keys() - self._node.ledger.pruned_key_ids:
            with suppress(PeerFailed):  # the next fetch offers it again
                await self._ledger_sync.pull(master)

    def _keyring_problem(self, master: str, keyring: Keyring | None) -> str | None:
        """Why this server does not use the master's keyring. None if the keyring fits what it last read from the database."""
        environment = self._node.view.last_known
        if keyring is None or environment is None:
            return None
        if keyring.environment != environment.id:
            return "its keyring belongs to another environment"
        if not self._node.view.believes(master, keyring):
            return "its enrolment is signed with an unknown secret, and its keyring has none of this server's secrets"
        failed = keyring.failed_canaries(environment.canaries, self._node.ledger.pruned_key_ids)
        return f"its keyring is refused: {'; '.join(failed)}" if failed else None
