"""Creates the objects that keep this server in step with the database and the other servers."""

from collections.abc import Callable
from typing import NamedTuple

from ssod.common.executor import BlockingExecutor
from ssod.common.ports import AuditLogStatus, Peers
from ssod.db.database import Database
from ssod.db.mastership import MastershipRepository
from ssod.db.servers import ServerRepository
from ssod.node.ha.database_check import DatabaseCheck
from ssod.node.ha.followers import FollowerTracker
from ssod.node.ha.heartbeat import Heartbeat
from ssod.node.ha.keyring_fetcher import KeyringFetcher
from ssod.node.ha.ledger_sync import LedgerSync
from ssod.node.ha.master_lease import MasterLease
from ssod.node.ha.peer_notifier import PeerNotifier
from ssod.node.ha.repository import SyncRepository
from ssod.node.ha.sync import DatabaseSync
from ssod.node.keyring_store import KeyringStore
from ssod.node.ledger_store import LedgerStore
from ssod.node.state import Node


class HaDependencies(NamedTuple):
    """`executor` needs its own threads, because all other database threads may be waiting for a lost database."""

    database: Database
    executor: BlockingExecutor
    peers: Peers
    audit: AuditLogStatus
    record_certificate: Callable[[], None]
    warn: Callable[[str], None]


class HaServices:
    """These objects, connected with each other. A class takes those that it needs in its constructor."""

    def __init__(self, node: Node, ports: HaDependencies, keyring_store: KeyringStore, ledger_store: LedgerStore) -> None:
        executor, peers, audit, warn = ports.executor, ports.peers, ports.audit, ports.warn
        self.node, self.peers, self.keyring_store, self.ledger_store = node, peers, keyring_store, ledger_store
        ports.database.use_rights(node.rights)
        node.view.use_response_times(ports.database.response_times)
        ports.database.restrict_to(ledger_store.own_environments)
        self.mastership_repository, self.sync_repository = MastershipRepository(ports.database), SyncRepository(ports.database)
        self.servers = ServerRepository(ports.database)
        self.followers = FollowerTracker(node.clock.monotonic)
        self.notifier = PeerNotifier(node, peers, self.followers)
        self.lease = MasterLease(node, self.mastership_repository, keyring_store, executor, warn, self.notifier)
        self.heartbeat = Heartbeat(node, self.servers, audit, executor, warn, ports.record_certificate)
        self.database_check = DatabaseCheck(node, ports.database, executor, peers, self.followers)
        self.ledger_sync = LedgerSync(
            node, ledger_store, keyring_store, peers, self._sync_and_wait, self.database_check.note_refusal
        )
        self.node_sync = DatabaseSync(
            node,
            lambda roster: executor(self.sync_repository.read_with_servers, roster),
            keyring_store,
            self.ledger_sync,
            self.lease,
            self.heartbeat,
            self.database_check,
        )
        self.fetcher = KeyringFetcher(node, peers, keyring_store, self.ledger_sync, self.node_sync, self.heartbeat)

    async def _sync_and_wait(self) -> None:
        # LedgerSync and DatabaseSync call each other, so one of them must be created first.
        await self.node_sync.sync_and_wait()
