"""Merges this server's ledger with those of the database and of other servers, and fetches secrets that this server lacks.

A server only learns from the answers to its own requests. If it knows more than the other one, it asks the other one to call back.
"""

import asyncio
from collections.abc import Callable, Coroutine, Iterable

from ssod.access.authorizer import Permit
from ssod.common.ports import LedgerRequest, PeerFailed, PeerRefusedAsRevoked, Peers
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.lost_changes import replace_retired_current_secret, without_pruned_secrets
from ssod.core.ha.state import Mastership
from ssod.db.records import EnvironmentRead, ServerRecord
from ssod.node.keyring_store import KeyringStore, with_database_current_key
from ssod.node.ledger_store import LedgerStore
from ssod.node.state import Node
from ssod.system import audit_barrier
from ssod.system.backoff import Backoff
from ssod.system.tasks import spawn_background_task

# The time limit for one answer (seconds).
LEDGER_PULL_TIMEOUT = 5.0
# Before a server becomes the master, it waits this long for the answers (seconds). Later answers still count.
LEDGER_REPLY_WAIT_SECONDS = 1.0
# It asks all standbys, and this many plain servers. The others tell it what they know when they attach.
MAX_PLAIN_SERVERS_ASKED = 8
# Answers count as recent for this long (seconds). This is longer than a new master waits for the earlier one.
LEDGER_PULL_FRESH_SECONDS = 8.0
# While something is lost or missing, a server asks again.
LEDGER_BACKOFF = Backoff(1.0, 30.0)


class LedgerSync:
    def __init__(
        self,
        node: Node,
        store: LedgerStore,
        keyring_store: KeyringStore,
        peers: Peers,
        sync: Callable[[], Coroutine[None, None, object]],
        on_revoked: Callable[[ServerRecord], None],
    ) -> None:
        """`sync` reads the database, and waits until the result is applied. `on_revoked` gets a server that refuses this one."""
        self._node = node
        self._store = store
        self._keyring_store = keyring_store
        self._peers = peers
        self._sync = sync
        self._on_revoked = on_revoked
        self._prepared_at = float("-inf")
        self._prepare_lock = asyncio.Lock()
        self._problems: object = None
        self._backoff = LEDGER_BACKOFF
        self._callbacks: dict[str, asyncio.Task[None]] = {}

    async def apply_read(self, read: EnvironmentRead, ledger_before: Ledger) -> bool:
        """Add a read of the database to the ledger, and fit the keyring to both. Returns whether the database's losses changed."""
        node, environment = self._node, read.environment
        self._store.merge_from_database(read.stored, environment.current_key_id)
        lost_changes = self._store.detect_lost_changes(ledger_before, read.stored, environment)
        is_trusted = environment.epoch >= node.state.epoch and environment.current_key_id not in lost_changes.retired

        def fit(keyring: Keyring) -> Keyring:
            keyring = with_database_current_key(keyring, environment) if is_trusted else keyring
            return without_pruned_secrets(replace_retired_current_secret(keyring, node.ledger), node.ledger, environment.canaries)

        # Change the keyring first. Otherwise, each rotation would stop encryption until the sealed copy is written.
        await self._keyring_store.update_if_present(fit)
        return await self._store.note_lost_changes_and_save(lost_changes)

    async def add_and_sync(self, ledger: Ledger) -> None:
        """Add something that this server has decided, and apply it."""
        self._store.merge(ledger)
        await self._sync()

    async def publish_withdrawals(self) -> None:
        """Add the rights that this server has taken away to its ledger."""
        await self.publish(Ledger(self._node.environment_id, withdrawals=self._node.rights.withdrawals))

    async def publish(self, ledger: Ledger) -> None:
        """Add something that the database does not carry to the others. The master passes it on, and the standbys keep it."""
        if self._store.merge(ledger) and self._node.mastership is not Mastership.ACTIVE:
            self._start_pulls(self._select_peers(0 if self._node.is_attached else MAX_PLAIN_SERVERS_ASKED))
        await self._store.save()

    async def pull(self, server: ServerRecord, *, call_back: bool = True) -> bool:
        """Add the ledger and the secrets of one server to those of this server. Returns whether anything was new. Then the caller
        must read the database, to find out what it has lost. Raises PeerFailed.
        """
        node = self._node
        # A standby without any keyring waits for the master, or for a backup.
        wants_secrets = node.keyring is not None or node.state.master == node.state.server or bool(node.view.lost_changes.losses)
        request = LedgerRequest(node.ledger.digest, node.held_key_ids, wants_secrets, call_back)
        ledger, keyring = await self._peers.fetch_ledger(server, request, LEDGER_PULL_TIMEOUT)
        if not node.view.believes(server.name, keyring):
            return False
        is_new = self._store.merge(ledger)
        if keyring is not None and keyring.environment == node.ledger.environment:
            is_new = await self._keyring_store.add_secrets(keyring) or is_new
        return is_new

    def handle_pull(self, permit: Permit, peer: str, request: LedgerRequest) -> tuple[Ledger, Keyring | None]:
        """Answer `pull` of the server `peer`. Unless it is enrolled, it gets only the ledger. Raises AuditUnavailable."""
        node, server = self._node, self._node.view.enrolled.get(peer)
        held, theirs = set(node.held_key_ids), set(request.held_key_ids)
        if server is None:
            return node.ledger, None
        may_know_more = request.digest != node.ledger.digest or bool(theirs - held and node.settings.may_become_master)
        if request.call_back and may_know_more and (peer not in self._callbacks or self._callbacks[peer].done()):
            self._callbacks[peer] = asyncio.create_task(self._pull_in_background(server, call_back=False))
        # A plain server gets its keyring from the master. But after a rollback, there may be no master until somebody repairs it.
        keyring = node.keyring if server.may_become_master or node.view.lost_changes.losses else None
        if keyring is None or not request.wants_secrets or held <= theirs or not node.view.may_get_keyring(peer):
            return node.ledger, None
        permit.audit("disclose keyring", peer, keyring.current.id.hex())
        return node.ledger, keyring

    async def _pull_in_background(self, server: ServerRecord, *, call_back: bool = True) -> None:
        audit_barrier.begin_audit_tracking()
        try:
            if await self.pull(server, call_back=call_back):
                spawn_background_task(self._sync())
                await self._store.save()  # without the database, nothing else would
        except PeerRefusedAsRevoked:
            self._on_revoked(server)
        except PeerFailed:
            pass  # it may be down

    def _other_servers(self) -> list[ServerRecord]:
        return [each for name, each in self._node.view.enrolled.items() if name != self._node.state.server]

    def _select_peers(self, plain_servers: int) -> list[ServerRecord]:
        others = self._other_servers()
        standbys = [each for each in others if each.may_become_master]
        return standbys + [each for each in others if not each.may_become_master][:plain_servers]

    def _start_pulls(self, servers: Iterable[ServerRecord]) -> dict[str, asyncio.Task[None]]:
        return {server.name: spawn_background_task(self._pull_in_background(server)) for server in servers}

    async def pull_from_all(self, timeout: float = LEDGER_PULL_TIMEOUT) -> None:
        """Ask every other server, and wait for the answers."""
        if tasks := self._start_pulls(self._other_servers()):
            await asyncio.wait(tasks.values(), timeout=timeout)

    async def pull_before_mastership(self, previous_master: str | None = None) -> None:
        """Ask other servers before this one acts as the master. If its disk and the database were both rolled back, only they know.
        Does not wait for `previous_master`, which may be down. Read the database again afterwards.
        """
        async with self._prepare_lock:
            if not self.has_pulled_recently:
                await self._pull_from_selected_peers(previous_master)

    async def _pull_from_selected_peers(self, previous_master: str | None) -> None:
        tasks = self._start_pulls(self._select_peers(MAX_PLAIN_SERVERS_ASKED))
        if waiting := [task for name, task in tasks.items() if name != previous_master]:
            await asyncio.wait(waiting, timeout=LEDGER_REPLY_WAIT_SECONDS)
        self._prepared_at = self._node.clock.monotonic()

    @property
    def has_pulled_recently(self) -> bool:
        return self._node.clock.monotonic() - self._prepared_at < LEDGER_PULL_FRESH_SECONDS

    async def retry_if_incomplete(self) -> None:
        """While the database has lost something, or this server lacks a secret, ask the other servers from time to time."""
        node, lost_changes, now = self._node, self._node.view.lost_changes, self._node.clock.monotonic()
        missing = lost_changes.missing_key_ids(node.keyring)
        lacks_keyring = node.keyring is None and bool(lost_changes.needed) and node.state.master == node.state.server
        # A record that this server cannot check may cancel the revocation for which it refuses the master.
        problems = (
            lost_changes.loss_descriptions,
            missing,
            lacks_keyring,
            lost_changes.has_unchecked_records and not node.is_attached,
        )
        if problems != self._problems:
            self._problems, self._backoff = problems, LEDGER_BACKOFF
        if not any(problems) or now < self._backoff.at:
            return
        self._backoff = self._backoff.after_failure(now)
        # Any server may have the secret. But if all servers asked all others, the cost would grow with the square of their number.
        asks_all = node.settings.may_become_master and (missing or lacks_keyring or node.mastership is Mastership.ACTIVE)
        if tasks := self._start_pulls(each for each in self._other_servers() if asks_all or each.may_become_master):
            await asyncio.wait(tasks.values(), timeout=LEDGER_REPLY_WAIT_SECONDS)
