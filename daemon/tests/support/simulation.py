"""Servers of one environment in one event loop. They use all of ssod except its sockets, clock and random numbers."""

from __future__ import annotations

import asyncio
import itertools
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any

from databases import create_schema
from db_connect import connect_with_long_timeouts
from keys import counting_random
from sqlalchemy import Connection, Engine
from waiting import LIMIT

from ssod.access.authorizer import NO_ROLE_REQUIRED, Authorizer
from ssod.access.policy_cache import PolicyCache
from ssod.access.repository import AccessRepository
from ssod.access.revocation_list import RevocationList
from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import (
    Call,
    KeyringResponse,
    LedgerRequest,
    MasterNoticeResult,
    PeerFailed,
    PeerNotMaster,
    PeerRefusedAsRevoked,
)
from ssod.config import AccessConfig, Config, DatabaseConfig, ServerConfig
from ssod.core.access import Caller, RoleGrants
from ssod.core.audit import AuditLine, AuditLogHead, AuditProblem
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.core.ha.events import LogMessage
from ssod.core.ha.lease import DaemonInstance
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import Instant, ServerHaState
from ssod.core.row_states import Counts
from ssod.daemon.wiring import Services
from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import Application, BackupRecord, ServerRecord
from ssod.errors import AuditUnavailable, DatabaseUnavailable, NotMaster, SsodError
from ssod.failover.repository import TakeoverRepository
from ssod.local_copy.copy import LocalCopy
from ssod.node.context import ServiceContext
from ssod.node.ha.services import HaDependencies, HaServices
from ssod.node.keyring_store import KeyringStore
from ssod.node.ledger_store import LedgerStore
from ssod.node.sealed_cache import SealedCache
from ssod.node.settings import NodeSettings
from ssod.node.ssod_certificates import SsodCertificates
from ssod.node.state import Node
from ssod.rotation.batch import BatchReEncryptor
from ssod.schemas.local_copy import ComparedCopy, CopiedChanges
from ssod.schemas.peers import DatabaseEpoch, PeerLook
from ssod.schemas.pending import KeptInCopy
from ssod.seal.keys import SEALING_KEY_CREDENTIAL, InMemorySealingKey
from ssod.seal.sealed_file import SealedCopy
from ssod.secret.repository import SecretRepository

ADMIN = Call(Caller("user:admin", frozenset({"group:admins"})), "t-1")
NOBODY = Call(Caller("user:nobody", frozenset()), "t-2")
APP = Application("app", "", "", True, (), (), (), 0)
START_TIME = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


class FakeClock:
    """Stands still until a test moves it. `start_time` is the date and time at its second 0."""

    def __init__(self) -> None:
        self.seconds = 1000.0
        self.start_time = START_TIME

    def monotonic(self) -> float:
        return self.seconds

    def now(self) -> Instant:
        return Instant(self.seconds, self.start_time + timedelta(seconds=self.seconds))


class FakeAudit:
    """Records its lines, or simulates a full disk."""

    def __init__(self) -> None:
        self.lines: list[tuple[str, str, str, str]] = []
        self.full = False
        self.last_checkpoint: AuditLogHead | None = None
        self.expected: list[AuditLogHead] = []

    @property
    def head(self) -> AuditLogHead:
        return AuditLogHead(len(self.lines), "0" * 64)

    @property
    def recent_lines(self) -> list[AuditLine]:
        return [
            AuditLine(number, 0, "t", who, act, subject, "", how) for number, (who, act, subject, how) in enumerate(self.lines, 1)
        ]

    async def verify_head(self, known: AuditLogHead, by: str) -> str | None:
        self.expected.append(known)
        return f"{by} knows of line {known.sequence}" if known.sequence > len(self.lines) else None

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        if self.full:
            raise AuditUnavailable("no space left")
        self.lines.append((call.caller.name, act, subject, outcome))

    @property
    def problem(self) -> AuditProblem | None:
        return AuditProblem("no space left", blocks_requests=True) if self.full else None

    async def check_writable(self) -> bool:
        return True


class FakeMandate:
    """The mandate exists until a test removes it."""

    managed_by = "operator"
    gone = False

    def is_granted(self) -> bool:
        return not self.gone

    def missing_reason(self) -> str:
        return "no mandate was given"


class SwitchedDatabase(Database):
    """A database that can be disconnected and delayed."""

    lost = False
    # Called before each use, in the thread that uses the database.
    hold: Callable[[], None] = staticmethod(lambda: None)

    @contextmanager
    def transaction_on(self, engine: Engine) -> Iterator[Connection]:
        if self.lost:
            raise DatabaseUnavailable("the cable is pulled")
        self.hold()
        with super().transaction_on(engine) as connection:
            yield connection


class BlockedCall:
    """Wraps a blocking function. The call with this number waits until the test releases it."""

    def __init__(self, function: Callable[..., object] = lambda: None, number: int = 1) -> None:
        self._function = function
        self._number = number
        self._calls = itertools.count(1)
        self._blocked, self._released = threading.Event(), threading.Event()

    def __call__(self, *arguments: object) -> Any:
        if next(self._calls) == self._number:
            self._blocked.set()
            self._released.wait(LIMIT)
        return self._function(*arguments)

    async def wait_until_blocked(self) -> None:
        assert await asyncio.to_thread(self._blocked.wait, LIMIT)

    def release(self) -> None:
        self._released.set()


class Network:
    """Calls between hosts by name. Hosts can be disconnected or never answer. `answer` replaces a master's answers."""

    def __init__(self) -> None:
        self.hosts: dict[str, Host] = {}
        self.disconnected: set[str] = set()
        self.silent: set[str] = set()
        self.isolated: set[str] = set()  # hosts that reach no other one either
        self.is_waiting = asyncio.Event()  # set when a host waits for one that does not answer
        self.fetches: list[str] = []
        self.waits: list[float] = []  # how long each fetch asked the master to wait; this network never waits
        self.answer: KeyringResponse | None = None

    async def fetch_keyring(self, caller: str, master: ServerRecord, etag: str | None) -> KeyringResponse:
        self.fetches.append(master.name)
        if master.name in self.disconnected:
            raise PeerFailed(f"no answer from {master.name}")
        if master.name in self.silent:
            self.is_waiting.set()
            await asyncio.Event().wait()
        if self.answer is not None:
            return self.answer
        self._refuse_revoked(caller, master.name)
        try:
            epoch, _, document = await self.hosts[master.name].keyrings.serve_keyring(ADMIN, caller, etag, 0)
        except SsodError as error:
            failed = PeerNotMaster if isinstance(error, NotMaster) else PeerFailed
            raise failed(f"{master.name} answered {error.status}: {error.detail}") from None
        digest = self.hosts[master.name].node.ledger.digest
        return KeyringResponse(epoch, Keyring.from_document(document) if document else None, digest)

    async def fetch_ledger(self, caller: str, server: ServerRecord, request: LedgerRequest) -> tuple[Ledger, Keyring | None]:
        if server.name in self.disconnected | self.silent or server.name not in self.hosts:
            raise PeerFailed(f"no answer from {server.name}")
        host = self.hosts[server.name]
        self._refuse_revoked(caller, server.name)
        if caller not in host.node.view.enrolled:
            await host.ha.node_sync.sync()
        try:
            permit = host.authorizer.authorize(ADMIN, NO_ROLE_REQUIRED, audit="later")
            return host.ha.ledger_sync.handle_pull(permit, caller, request)
        except SsodError as error:
            raise PeerFailed(error.detail) from None

    def reach(self, caller: str, server: ServerRecord) -> Host:
        """The host, if it answers this caller."""
        if server.name in self.disconnected | self.silent or caller in self.disconnected or server.name not in self.hosts:
            raise PeerFailed(f"no answer from {server.name}")
        self._refuse_revoked(caller, server.name)
        if caller not in self.hosts[server.name].node.view.enrolled:
            raise PeerFailed(f"{caller} is not enrolled")
        return self.hosts[server.name]

    def _refuse_revoked(self, one: str, other: str) -> None:
        """Each host's certificate has its name as the key."""
        if self.isolated & {one, other}:
            raise PeerFailed(f"no answer from {other}")
        if one in self.hosts[other].revocation_list.revoked_keys:
            raise PeerRefusedAsRevoked(f"{other} answered 403: the certificate is revoked")
        if other in self.hosts[one].revocation_list.revoked_keys:
            raise PeerFailed(f"{other} is not trusted")

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> MasterNoticeResult:
        if server.name in self.disconnected | self.isolated:
            return MasterNoticeResult(server.name, False, False, None, None, 0.0, "no answer")
        host = self.hosts[server.name]
        await host.ha.fetcher.refresh_now()
        node = host.node
        return MasterNoticeResult(
            server.name, True, node.is_attached, node.key_id, node.state.epoch, 0.0, None, node.held_key_ids, node.seal.key_id
        )

    async def get_status(self, server: ServerRecord, *, selftest: bool) -> PeerLook:
        if server.name in self.disconnected:
            raise PeerFailed(f"no answer from {server.name}")
        return await self.hosts[server.name].peer_status.local_status(ADMIN, selftest=selftest)


class PeerLink:
    """The connection of one host to the network."""

    def __init__(self, network: Network, name: str) -> None:
        self._network = network
        self._name = name

    async def fetch_keyring(self, master: ServerRecord, etag: str | None, wait: float) -> KeyringResponse:
        self._network.waits.append(wait)
        return await self._network.fetch_keyring(self._name, master, etag)

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> MasterNoticeResult:
        return await self._network.notify(server, master, epoch, timeout)

    async def get_status(self, server: ServerRecord, timeout: float, *, selftest: bool) -> PeerLook:
        return await self._network.get_status(server, selftest=selftest)

    async def fetch_ledger(self, server: ServerRecord, request: LedgerRequest, timeout: float) -> tuple[Ledger, Keyring | None]:
        return await self._network.fetch_ledger(self._name, server, request)

    async def read_epoch(self, server: ServerRecord, timeout: float) -> DatabaseEpoch:
        try:
            return await self._network.reach(self._name, server).repair.read_epoch()
        except SsodError as error:
            raise PeerFailed(error.detail) from None

    async def borrow_keyring(self, server: ServerRecord, timeout: float) -> tuple[Ledger, Keyring]:
        try:
            await self._network.reach(self._name, server).lender.merge_ledgers()
            host = self._network.reach(self._name, server)
            return host.node.ledger, Keyring.from_document(host.lender.lend(ADMIN, self._name).to_document())
        except SsodError as error:
            raise PeerFailed(error.detail) from None

    async def compare_copy(self, server: ServerRecord, timeout: float) -> ComparedCopy:
        return ComparedCopy(is_complete=await self._network.reach(self._name, server).copy_follower.compare_everything(LIMIT))

    async def list_copied_changes(self, server: ServerRecord, counts: Counts, after: bytes | None, timeout: float) -> CopiedChanges:
        return await self._network.reach(self._name, server).peer_changes.list_changes(counts, after)

    async def keep_in_copy(
        self, server: ServerRecord, key: tuple[str, str], version: int, updated_at: int, timeout: float
    ) -> KeptInCopy:
        return await self._network.reach(self._name, server).row_confirmer.follow_and_confirm(*key, version, updated_at)


class Host(Services):
    """One server. A `standby` has a sealed copy and may become the master. A plain server has a cache of `cache_max_age`
    seconds.
    """

    def __init__(
        self, world: World, name: str, instance: DaemonInstance | None = None, *, standby: bool = True, cache_max_age: float = 0
    ) -> None:
        self.root = world.root
        self.log_messages: list[LogMessage] = []
        self.warnings: list[str] = []
        self.audit = FakeAudit()
        self.mandate = FakeMandate()
        self.certificate_problem: str | None = None
        self.host_checks: list[Callable[[], str | None]] = [lambda: self.certificate_problem]
        self.database = SwitchedDatabase(connect_with_long_timeouts(world.url), instance)
        self.sealed = world.sealed_copy(name)
        self.executor = BlockingExecutor()
        state = ServerHaState(name, 60, since=world.clock.now())
        self.node = Node(
            state, NodeSettings(self.mandate, standby), world.clock, self.log_messages.append, self.audit, lambda: True
        )
        self.node.certificate.set_key(name)
        self.cache = (
            SealedCache(self.node, self.sealed, self.executor, self.warnings.append, cache_max_age) if cache_max_age else None
        )
        self.application_repository = ApplicationRepository(self.database)
        self.config_repository = ConfigRepository(self.database)
        self.takeover_repository = TakeoverRepository(self.database)
        self.access_repository = AccessRepository(self.database)
        self.revocation_list = RevocationList(self._update_revocation)
        self.policy = PolicyCache(
            self.access_repository, self.executor, RoleGrants(frozenset({"group:admins"})), self.revocation_list
        )
        self.authorizer = Authorizer(self.policy, self.audit)
        self.on_record_certificate: Callable[[], None] = lambda: None
        peers = PeerLink(world.network, name)
        self.ha = HaServices(
            self.node,
            HaDependencies(self.database, self.executor, peers, self.audit, self._record_certificate, self.warnings.append),
            KeyringStore(self.node, self.sealed if standby else None, self.executor, self.warnings.append, self.cache),
            LedgerStore(
                self.node,
                world.root / f"{name}.ledger",
                self.executor,
                self.warnings.append,
                self.revocation_list.set_ledger_revocations,
            ),
        )
        self.environment, self.servers = EnvironmentRepository(self.database), self.ha.servers
        self.secret_repository = SecretRepository(self.database)
        self.ha.ledger_store.load()
        random = counting_random(next(world.starts) * 1000)
        self.feed = ChangeFeed(lambda: name)
        directory, self.copy_executor = world.root / f"{name}.state", BlockingExecutor(1)
        directory.mkdir(exist_ok=True)
        self.copy = LocalCopy(self.node, directory, world.offline_max_age, self.copy_executor, self.warnings.append, is_remote=True)
        self.policy.use_copy(self.copy)
        self.context = ServiceContext(
            node=self.node,
            ha=self.ha,
            database=self.database,
            authorizer=self.authorizer,
            policy=self.policy,
            revocation_list=self.revocation_list,
            ssod_certificates=SsodCertificates(self.node, self.executor),
            audit=self.audit,
            feed=self.feed,
            copy=self.copy,
            executor=self.executor,
            disk_executor=self.executor,
            random=random,
            info=self.warnings.append,
            warn=self.warnings.append,
        )
        re_encryptor = partial(self.executor, BatchReEncryptor(self.database, random))
        config = Config(ServerConfig(name, f"{name}:7443"), DatabaseConfig(world.url), AccessConfig([]))
        super().__init__(self.context, self.copy, config, re_encryptor, self.host_checks, lambda: 0.0)
        world.network.hosts[name] = self

    def _record_certificate(self) -> None:
        self.on_record_certificate()

    def _update_revocation(self) -> None:
        self.node.certificate.set_revoked(START_TIME if self.node.state.server in self.revocation_list.revoked_keys else None)

    def sealed_keyring(self) -> Keyring | None:
        """The keyring that is sealed on this host's disk."""
        content = self.sealed.read()
        return content.keyring if content is not None else None

    def close(self) -> None:
        self.executor.close()
        self.copy_executor.close()
        self.copy.file.close()
        self.database.dispose()


class World:
    """A database, a network and a clock. Servers are created by name. Those whose names begin with s are plain servers."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.url = f"sqlite:///{root}/sso.db"
        create_schema(self.url)
        self.clock = FakeClock()
        self.network = Network()
        self.cache_max_age = 0.0
        self.offline_max_age = 0.0
        self.starts = itertools.count()

    async def servers(self, *names: str) -> list[Host]:
        """Create attached servers. The first one is the master, with a secret that is backed up."""
        hosts = [self.host(name) for name in names]
        await self.make_ready(hosts)
        return hosts

    async def make_ready(self, hosts: list[Host]) -> None:
        master = hosts[0]
        for host in hosts:
            master.servers.enrol(
                host.node.state.server, f"{host.node.state.server}:7443", host.node.settings.may_become_master, START_TIME
            )
        await master.mastership.activate(ADMIN, None, dry_run=False)
        await master.secret.generate(ADMIN)
        master.application_repository.put(APP, None)
        assert master.node.keyring is not None
        record = BackupRecord("a" * 64, master.node.keyring.current.id, START_TIME, "m1:/backup", "passphrase")
        master.secret_repository.record_backup(master.node.state.server, master.node.state.epoch, record)
        for host in hosts:
            await host.ha.fetcher.refresh_now()
            await host.rights_monitor.apply_news()
            await host.policy.reload()

    def sealed_copy(self, name: str) -> SealedCopy:
        return SealedCopy(
            self.root / f"{name}.sealed",
            [InMemorySealingKey(SEALING_KEY_CREDENTIAL, SecretBytes(bytes(32)), counting_random(10_000))],
        )

    def sealed(self, name: str) -> Keyring | None:
        """The keyring that is sealed on a server's disk."""
        content = self.sealed_copy(name).read()
        return content.keyring if content is not None else None

    def host(self, name: str, instance: DaemonInstance | None = None) -> Host:
        return Host(
            self, name, instance, standby=not name.startswith("s"), cache_max_age=0 if name.startswith("m") else self.cache_max_age
        )

    def close(self) -> None:
        for host in self.network.hosts.values():
            host.close()
