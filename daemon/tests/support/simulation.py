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
from keys import counting
from sqlalchemy import Connection, Engine
from waiting import LIMIT

from ssod.access.authorizer import Authority
from ssod.access.repository import StandingRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.access.roles import Roles
from ssod.access.sso_switch import Sso
from ssod.applications.configs import Configurations
from ssod.applications.encryption import Encryption
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import Applications
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.common.ports import Call, Fetched, LedgerRequest, Looked, Noticed, PeerFailed, PeerNotMaster, PeerRefused, PeerTooOld
from ssod.core.access import Caller, Grants
from ssod.core.audit import AuditLine, Head, Trouble
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.core.ha.events import Announce
from ssod.core.ha.lease import Instance
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import Instant, State
from ssod.db.engine import connect
from ssod.db.environment import Database, EnvironmentRepository, ServerRepository
from ssod.db.records import Application, BackupRecord, ServerRecord
from ssod.errors import AuditUnavailable, DatabaseUnavailable, NotMaster, SsodError
from ssod.failover.auto_takeover import Takeovers
from ssod.failover.eligibility import Fitness
from ssod.failover.master_check import Serving
from ssod.failover.mastership import MastershipService
from ssod.failover.repository import TakeoverRepository
from ssod.failover.rollback_repair import Repair
from ssod.failover.rollback_repository import RepairRepository
from ssod.mappings.credentials import Credentials
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import Mappings
from ssod.mappings.ticket_repository import TicketRepository
from ssod.mappings.tickets import Tickets
from ssod.node.keyring_store import Sealing
from ssod.node.ledger_store import LedgerStore
from ssod.node.sealed_cache import SealedCache
from ssod.node.state import Node
from ssod.node.sync import Membership
from ssod.rotation.batch import re_encrypt
from ssod.rotation.progress import Tally
from ssod.rotation.repository import RotationRepository
from ssod.rotation.service import Rotation
from ssod.seal.keys import CREDENTIAL, KeyInMemory
from ssod.seal.sealed_file import SealedCopy
from ssod.secret.service import Secret
from ssod.servers.revocations import Certificates
from ssod.status.peer_status import Looks

ADMIN = Call(Caller("user:admin", frozenset({"group:admins"})), "t-1")
NOBODY = Call(Caller("user:nobody", frozenset()), "t-2")
APP = Application("app", "", "", True, (), (), (), 0)
BEGAN = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


class FakeClock:
    """Stands still until a test moves it. `began` is the date and time at its second 0."""

    def __init__(self) -> None:
        self.seconds = 1000.0
        self.began = BEGAN

    def monotonic(self) -> float:
        return self.seconds

    def now(self) -> Instant:
        return Instant(self.seconds, self.began + timedelta(seconds=self.seconds))


class FakeAudit:
    """Records its lines, or simulates a full disk."""

    def __init__(self) -> None:
        self.lines: list[tuple[str, str, str, str]] = []
        self.full = False
        self.anchored: Head | None = None
        self.expected: list[Head] = []

    @property
    def head(self) -> Head:
        return Head(len(self.lines), "0" * 64)

    @property
    def newest(self) -> list[AuditLine]:
        return [
            AuditLine(number, 0, "t", who, act, subject, "", how) for number, (who, act, subject, how) in enumerate(self.lines, 1)
        ]

    async def expect(self, known: Head, by: str) -> str | None:
        self.expected.append(known)
        return f"{by} knows of line {known.sequence}" if known.sequence > len(self.lines) else None

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        if self.full:
            raise AuditUnavailable("no space left")
        self.lines.append((call.caller.name, act, subject, outcome))

    @property
    def trouble(self) -> Trouble | None:
        return Trouble("no space left", refuses=True) if self.full else None

    async def look(self) -> bool:
        return True


class FakeMandate:
    """The mandate exists until a test removes it."""

    managed_by = "operator"
    gone = False

    def given(self) -> bool:
        return not self.gone

    def missing(self) -> str:
        return "no mandate was given"


class SwitchedDatabase(Database):
    """A database that can be disconnected and delayed."""

    lost = False
    # Called before each use, in the thread that uses the database.
    hold: Callable[[], None] = staticmethod(lambda: None)

    @contextmanager
    def use(self, engine: Engine) -> Iterator[Connection]:
        if self.lost:
            raise DatabaseUnavailable("the cable is pulled")
        self.hold()
        with super().use(engine) as connection:
            yield connection


class HeldCall:
    """Wraps a blocking function. The call with this number waits until the test releases it."""

    def __init__(self, function: Callable[..., object] = lambda: None, number: int = 1) -> None:
        self._function = function
        self._number = number
        self._calls = itertools.count(1)
        self._held, self._released = threading.Event(), threading.Event()

    def __call__(self, *arguments: object) -> Any:
        if next(self._calls) == self._number:
            self._held.set()
            self._released.wait(LIMIT)
        return self._function(*arguments)

    async def wait_until_held(self) -> None:
        assert await asyncio.to_thread(self._held.wait, LIMIT)

    def release(self) -> None:
        self._released.set()


class Network:
    """Calls between hosts by name. Hosts can be disconnected or never answer. `answer` replaces a master's answers."""

    def __init__(self) -> None:
        self.hosts: dict[str, Host] = {}
        self.cut: set[str] = set()
        self.silent: set[str] = set()
        self.old: set[str] = set()  # hosts with an earlier version
        self.in_vain = asyncio.Event()  # set when a host waits for one that does not answer
        self.fetches: list[str] = []
        self.waits: list[float] = []  # how long each fetch asked the master to wait; this network never waits
        self.answer: Fetched | None = None

    async def fetch(self, asking: str, master: ServerRecord, etag: str | None) -> Fetched:
        self.fetches.append(master.name)
        if master.name in self.cut:
            raise PeerFailed(f"no answer from {master.name}")
        if master.name in self.silent:
            self.in_vain.set()
            await asyncio.Event().wait()
        if self.answer is not None:
            return self.answer
        self._refuse_revoked(asking, master.name)
        try:
            epoch, _, document = await self.hosts[master.name].mastership.keyring_for(ADMIN, asking, etag, 0)
        except SsodError as error:
            failed = PeerNotMaster if isinstance(error, NotMaster) else PeerFailed
            raise failed(f"{master.name} answered {error.status}: {error.detail}") from None
        digest = None if master.name in self.old else self.hosts[master.name].node.ledger.digest
        return Fetched(epoch, Keyring.from_document(document) if document else None, digest)

    async def ledger(self, asking: str, server: ServerRecord, request: LedgerRequest) -> tuple[Ledger, Keyring | None]:
        if server.name in self.cut | self.silent | self.old or server.name not in self.hosts:
            raise PeerFailed(f"no answer from {server.name}")
        host = self.hosts[server.name]
        self._refuse_revoked(asking, server.name)
        if asking not in host.membership.enrolled:
            await host.membership.observe()
        if asking not in host.membership.enrolled:
            raise PeerFailed(f"{asking} is not enrolled")
        try:
            return host.membership.sync.answer(ADMIN, asking, request)
        except SsodError as error:
            raise PeerFailed(error.detail) from None

    def _refuse_revoked(self, one: str, other: str) -> None:
        """Each host's certificate has its name as the key."""
        if one in self.hosts[other].authority.revoked:
            raise PeerRefused(f"{other} answered 403: the certificate is revoked")
        if other in self.hosts[one].authority.revoked:
            raise PeerFailed(f"{other} is not believed")

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> Noticed:
        if server.name in self.cut:
            return Noticed(server.name, False, False, None, None, 0.0, "no answer")
        host = self.hosts[server.name]
        await host.membership.noticed()
        node = host.node
        return Noticed(
            server.name, True, node.attached, node.key_id, node.state.epoch, 0.0, None, node.held_key_ids, node.sealed_key_id
        )

    async def look(self, server: ServerRecord, *, selftest: bool) -> Looked:
        if server.name in self.cut:
            raise PeerFailed(f"no answer from {server.name}")
        if server.name in self.old:
            raise PeerTooOld(f"{server.name} answered 404: there is nothing at this path")
        return await self.hosts[server.name].looks.own(ADMIN, selftest=selftest)


class Line:
    """The connection of one host to the network."""

    def __init__(self, network: Network, name: str) -> None:
        self._network = network
        self._name = name

    async def fetch(self, master: ServerRecord, etag: str | None, wait: float) -> Fetched:
        self._network.waits.append(wait)
        return await self._network.fetch(self._name, master, etag)

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> Noticed:
        return await self._network.notify(server, master, epoch, timeout)

    async def look(self, server: ServerRecord, timeout: float, *, selftest: bool) -> Looked:
        return await self._network.look(server, selftest=selftest)

    async def ledger(self, server: ServerRecord, request: LedgerRequest, timeout: float) -> tuple[Ledger, Keyring | None]:
        return await self._network.ledger(self._name, server, request)


class Host:
    """One server. A `standby` has a sealed copy and may become the master. A plain server has a cache of `cache_max_age`
    seconds.
    """

    def __init__(
        self, world: World, name: str, instance: Instance | None = None, *, standby: bool = True, cache_max_age: float = 0
    ) -> None:
        self.root = world.root
        self.said: list[Announce] = []
        self.warnings: list[str] = []
        self.audit = FakeAudit()
        self.mandate = FakeMandate()
        self.certificate_problem: str | None = None
        self.host_checks: list[Callable[[], str | None]] = [lambda: self.certificate_problem]
        self.database = SwitchedDatabase(connect(world.url), instance)
        self.sealed = world.sealed_copy(name)
        self.offload = Offload()
        state = State(name, 60, since=world.clock.now())
        self.node = Node(
            state, world.clock, self.said.append, self.mandate, self.audit, may_become_master=standby, encrypt_while_detached=False
        )
        self.cache = (
            SealedCache(self.node, self.sealed, self.offload, self.warnings.append, cache_max_age) if cache_max_age else None
        )
        self.environment = EnvironmentRepository(self.database)
        self.servers = ServerRepository(self.database)
        self.membership = Membership(
            self.node,
            self.environment,
            self.servers,
            Line(world.network, name),
            Sealing(self.node, self.sealed if standby else None, self.offload, self.warnings.append, self.cache),
            LedgerStore(self.node, world.root / f"{name}.ledger", self.offload, self.warnings.append),
            self.audit,
            self.offload,
            self.warnings.append,
            lambda: None,
        )
        self.applications = ApplicationRepository(self.database)
        self.standing = StandingRepository(self.database)
        self.authority = Authority(self.standing, self.offload, Grants(frozenset({"group:admins"})))
        self.membership.ledger.changed = lambda: self.authority.remember(self.node.ledger.revoked(world.clock.now().utc))
        self.authority.revocations_changed = self._note_removal
        self.membership.ledger.load()
        random = counting(next(world.starts) * 1000)
        self.encryption = Encryption(
            self.node, self.authority, self.membership, self.audit, random, lambda _operation, _count: None
        )
        self.looks = Looks(self.node, self.encryption, self.membership.peers, lambda: self.membership.enrolled)
        self.fitness = Fitness(
            self.node,
            self.membership,
            self.audit,
            self.offload,
            self.host_checks,
            lambda: self.database.read_only,
        )
        self.mastership = MastershipService(
            self.node,
            self.membership,
            self.environment,
            self.authority,
            self.audit,
            self.offload,
            self.fitness,
            self.warnings.append,
        )
        self.pauses = TakeoverRepository(self.database)
        self.takeovers = Takeovers(
            self.node,
            self.mastership,
            self.fitness,
            Serving(self.membership, self.fitness),
            self.pauses,
            self.audit,
            self.offload,
            self.warnings.append,
            self.warnings.append,
        )
        self.secret = Secret(self.node, self.membership, self.environment, self.authority, self.audit, self.offload, random)
        self.repair = Repair(
            self.membership, self.mastership, RepairRepository(self.database), self.authority, self.audit, self.offload, random
        )
        self.certificates = Certificates(
            self.membership, CertificateRepository(self.database), self.authority, self.audit, self.offload, random
        )
        rotation = RotationRepository(self.database)
        self.tally = Tally(self.node, rotation, self.offload)
        self.rotation = Rotation(
            self.node,
            self.membership,
            self.environment,
            rotation,
            self.authority,
            self.audit,
            self.offload,
            random,
            self.tally,
            partial(self.offload, re_encrypt, rotation, random),
        )
        self.use_of_applications = Applications(self.applications, self.authority, self.audit, self.offload)
        self.feed = Feed(lambda: name)
        self.configurations = Configurations(
            self.node,
            self.applications,
            self.authority,
            self.encryption,
            self.audit,
            self.offload,
            random,
            self.feed,
        )
        self.roles = Roles(self.standing, self.authority, self.audit, self.offload)
        self.sso = Sso(self.standing, self.authority, self.audit, self.offload, world.clock)
        stored, redeemed = MappingRepository(self.database), TicketRepository(self.database)
        self.mappings = Mappings(self.node, stored, self.authority, self.encryption, self.audit, self.offload, random)
        self.credentials = Credentials(self.node, stored, self.authority, self.audit, self.offload, self.feed)
        self.tickets = Tickets(self.node, redeemed, self.credentials, self.authority, self.audit, self.offload, random)
        world.network.hosts[name] = self

    def _note_removal(self) -> None:
        self.node.removed = "REMOVED" if self.node.state.server in self.authority.revoked else None

    def kept(self) -> Keyring | None:
        """The keyring that is sealed on this host's disk."""
        kept = self.sealed.read()
        return kept.keyring if kept is not None else None

    def close(self) -> None:
        self.offload.close()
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
        self.starts = itertools.count()

    async def servers(self, *names: str) -> list[Host]:
        """Create attached servers. The first one is the master, with a secret that is backed up."""
        hosts = [self.host(name) for name in names]
        await self.make_ready(hosts)
        return hosts

    async def make_ready(self, hosts: list[Host]) -> None:
        master = hosts[0]
        for host in hosts:
            master.servers.enrol(host.node.state.server, f"{host.node.state.server}:7443", host.node.may_become_master, BEGAN)
        master.applications.put(APP, None)
        await master.mastership.activate(ADMIN, None, dry_run=False)
        await master.secret.generate(ADMIN)
        assert master.node.keyring is not None
        record = BackupRecord("a" * 64, master.node.keyring.current.id, BEGAN, "m1:/backup", "passphrase")
        master.environment.record_backup(master.node.state.server, master.node.state.epoch, record)
        for host in hosts:
            await host.membership.noticed()
            await host.authority.reload()

    def sealed_copy(self, name: str) -> SealedCopy:
        return SealedCopy(self.root / f"{name}.sealed", [KeyInMemory(CREDENTIAL, SecretBytes(bytes(32)), counting(10_000))])

    def sealed(self, name: str) -> Keyring | None:
        """The keyring that is sealed on a server's disk."""
        kept = self.sealed_copy(name).read()
        return kept.keyring if kept is not None else None

    def host(self, name: str, instance: Instance | None = None) -> Host:
        return Host(
            self, name, instance, standby=not name.startswith("s"), cache_max_age=0 if name.startswith("m") else self.cache_max_age
        )

    def close(self) -> None:
        for host in self.network.hosts.values():
            host.close()
