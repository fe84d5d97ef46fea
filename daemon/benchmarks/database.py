"""Measures how much a master and its attached servers slow down their database. pgbench runs with them and without them, in turn.

The servers are real and never stop. They connect to an address that leads either to the database that pgbench uses, or to a copy of
it. So a run without the servers can begin a few seconds after a run with them, and no servers need to be restarted.
"""

from __future__ import annotations

import contextlib
import os
import re
import resource
import signal
import statistics
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import psycopg
from figures import Figure, Limit, compared_figure, paired_figure, single_figure
from floating import FloatingAddress
from holdfast import pid_of
from load import LoadFailed
from pki import Authority
from postgres import SUPERUSER, Postgres
from processes import LOAD_CPU, SERVER_CPU, cpu_seconds, family_cpu_seconds, lower_priority, pin
from servers import FIELDS, Server, make_ready
from waiting import wait_for

from ssod.db.migrations import migrate

SCALE = 10
CLIENTS = 4
STATEMENTS = 7  # in one transaction of pgbench, with BEGIN and END
APPLICATIONS = 10
# After they have connected to the other database, the servers need this time to read there what they keep copies of.
SETTLE_SECONDS = 4.0
PARALLEL_STARTS = 6

# Settings of both databases. They prevent background work, which would slow down some runs but not others.
_SETTINGS = ("max_connections=400", "shared_buffers=512MB", "autovacuum=off", "checkpoint_timeout=1h", "max_wal_size=8GB")
_FLEET = "SELECT pid FROM pg_stat_activity WHERE application_name = 'ssod'"
_LISTENERS = f"{_FLEET} AND query LIKE 'LISTEN %'"  # one for each server
# The number of transactions, and the number of statements. pg_stat_statements does not count the empty statement with which
# SQLAlchemy tests a pooled connection, so one statement is added for each transaction.
_ACTIVITY_QUERY = """
SELECT xact_commit + xact_rollback, xact_commit + xact_rollback + (
    SELECT coalesce(sum(calls) FILTER (WHERE query NOT IN ('COMMIT', 'ROLLBACK')), 0) FROM pg_stat_statements WHERE dbid = datid
) FROM pg_stat_database WHERE datname = 'sso'
"""


class Database(Postgres):
    """A PostgreSQL with TLS on one CPU, with room for the connections of many servers."""

    def __init__(self, authority: Authority, cpu: int, *, of: Postgres | None = None) -> None:
        super().__init__(authority, of=of)
        self._prefix = ["taskset", "-c", str(cpu), *self._prefix]
        self._settings += _SETTINGS
        if of is not None:  # load pg_stat_statements only in the copy, because it would slow down pgbench
            self._settings.append("shared_preload_libraries=pg_stat_statements")

    def pin(self, cpu: int) -> None:
        pin(self.process_ids()[0], cpu)  # first the main process, because new children inherit its CPU
        for child in self.process_ids()[1:]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has just ended
                pin(child, cpu)

    def rows(self, question: str) -> list[tuple[int, ...]]:
        with psycopg.connect(host=str(self.directory), port=self.port, dbname="postgres", user=SUPERUSER) as connection:
            return connection.execute(question).fetchall()  # type: ignore[call-overload,no-any-return]

    def pgbench(self, *arguments: str) -> str:
        connection = ["-h", str(self.directory), "-p", str(self.port), "-U", SUPERUSER]
        command = ["taskset", "-c", str(SERVER_CPU), str(self._bin / "pgbench"), *connection, *arguments, "pgbench"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise LoadFailed(f"pgbench: {done.stderr}")
        return done.stdout


class Address(FloatingAddress):
    """The address at which the servers find their database."""

    def move_to(self, port: int) -> None:
        """Close all connections. The servers notice this when they next use one, and connect to the other database."""
        with self._lock:
            self._target = port
            for end in list(self._others):
                if end in self._others:  # closing one end also removes the other
                    self._close(end)


@dataclass(frozen=True)
class Run:
    """One run of pgbench. `rate` is in transactions per second. `per_cpu` is in transactions per CPU second, where all processes of
    PostgreSQL and pgbench count. `fleet` is the CPU time of the servers' connections, in seconds per second.
    """

    rate: float
    per_cpu: float
    fleet: float


@dataclass
class ServerLoad:
    """The load that the servers cause on the copy while they use it."""

    seconds: float = 0.0
    transactions: int = 0
    statements: int = 0


class Site:
    """A master and `count` attached servers, and the two databases between which they are moved."""

    def __init__(self, primary: Database, copy: Database, address: Address, count: int) -> None:
        self._primary, self._copy, self._address, self._count = primary, copy, address, count
        self.asked = ServerLoad()

    def lead_to_primary(self, attached: bool) -> None:
        deadline = time.monotonic() + 90
        to, off = (self._primary, self._copy) if attached else (self._copy, self._primary)

        def moved() -> bool:
            with contextlib.suppress(psycopg.OperationalError):  # too many connections at once, on a slow machine
                listening, left = len(to.rows(_LISTENERS)), len(off.rows(_FLEET))
                assert time.monotonic() < deadline, f"{listening} servers listen in the other database, and {left} connections stay"
                return listening > self._count and not left
            return False

        # On the CPU of the servers, the copy would be too slow for all their logins. pgbench does not need its CPU now.
        self._copy.pin(SERVER_CPU)
        self._address.move_to(to.port)
        wait_for(moved, "all servers use the other database", 100)
        time.sleep(SETTLE_SECONDS)  # nothing reports when all servers have read what they need first
        self._copy.pin(LOAD_CPU)

    def run(self, seconds: float) -> Run:
        fleet = self._fleet_cpu()
        began, tree = time.monotonic(), family_cpu_seconds(self._primary.process_ids()[0])
        own = resource.getrusage(resource.RUSAGE_CHILDREN)
        output = self._primary.pgbench("-c", str(CLIENTS), "-T", f"{seconds:.0f}", "-M", "prepared")
        passed, used = time.monotonic() - began, family_cpu_seconds(self._primary.process_ids()[0]) - tree
        now = resource.getrusage(resource.RUSAGE_CHILDREN)
        used += now.ru_utime + now.ru_stime - own.ru_utime - own.ru_stime
        after = self._fleet_cpu()
        rate, done = re.search(r"tps = ([\d.]+)", output), re.search(r"actually processed: (\d+)", output)
        if rate is None or done is None:
            raise LoadFailed(f"pgbench said nothing of its rate:\n{output}")
        return Run(float(rate[1]), int(done[1]) / used, sum(after[pid] - fleet.get(pid, 0.0) for pid in after) / passed)

    def without(self, runs: int, seconds: float) -> list[Run]:
        """Run pgbench without the servers. They use the copy, and their transactions and statements there are counted."""
        began, before = time.monotonic(), self._copy.rows(_ACTIVITY_QUERY)[0]
        done = [self.run(seconds) for _ in range(runs)]
        after = self._copy.rows(_ACTIVITY_QUERY)[0]
        self.asked.seconds += time.monotonic() - began
        self.asked.transactions += int(after[0] - before[0])
        self.asked.statements += int(after[1] - before[1])
        return done

    def _fleet_cpu(self) -> dict[int, float]:
        found = {}
        for (pid,) in self._primary.rows(_FLEET):
            with contextlib.suppress(OSError):  # the process has just ended
                found[pid] = cpu_seconds(pid)
        return found


def _count_unattached(starting: list[Server]) -> int:
    """Remove the attached servers from the list, and return how many are left."""
    starting[:] = [server for server in starting if not (server.answers() and server.status()["can_encrypt"])]
    return len(starting)


def attach(servers: Sequence[Server]) -> None:
    """Start the servers. The first is the master. The others start a few at a time, because servers that are not attached yet send
    many more requests.
    """
    master, others = servers[0], servers[1:]
    make_ready(master.start())
    for number in range(APPLICATIONS):
        master.ok("PUT", f"/v1/applications/app{number}", {"enabled": True, "fields": FIELDS, "users": [f"group:users{number}"]})
    for server in others:
        master.ok("PUT", f"/v1/servers/{server.name}", {"address": server.address, "may_become_master": False})
    starting: list[Server] = []
    for server in others:
        wait_for(lambda: _count_unattached(starting) < PARALLEL_STARTS, "the servers before are attached", 60)
        starting.append(server.start(wait=False))
    wait_for(lambda: _count_unattached(starting) == 0, "all servers are attached", 60)


@contextlib.contextmanager
def started(root: Path, count: int) -> Iterator[Site]:
    """PostgreSQL and pgbench use one CPU. The servers, their proxy (`Address`) and the copy of the database use the other."""
    allowed = os.sched_getaffinity(0)
    authority = Authority()
    with contextlib.ExitStack() as stack:
        primary = Database(authority, SERVER_CPU)
        stack.callback(primary.remove)
        primary.start()
        primary.execute("CREATE DATABASE sso")
        stack.callback(os.sched_setaffinity, 0, allowed)
        os.sched_setaffinity(0, {LOAD_CPU})  # for the thread of the address
        address = Address(primary.port)
        stack.callback(address.close)
        os.sched_setaffinity(0, allowed)  # starting the servers uses both CPUs
        ca = authority.write(root / "ca.pem")
        url = f"postgresql+psycopg://{SUPERUSER}@127.0.0.1:{address.port}/sso?sslmode=verify-full&sslrootcert={ca}"
        migrate(url)
        names = ["m1", *(f"s{number:02}" for number in range(1, count + 1))]
        servers = [Server(root, authority, name, url, may_become_master=name == "m1") for name in names]
        for server in servers:
            stack.callback(server.stop, signal.SIGKILL)
        attach(servers)
        for server in servers:
            pin(pid_of(server), LOAD_CPU)
            lower_priority(pid_of(server))  # otherwise they starve their proxy, and every login times out
        copy = Database(authority, LOAD_CPU, of=primary)
        stack.callback(copy.remove)
        copy.start()
        copy.promote()
        copy.execute("CREATE EXTENSION pg_stat_statements")
        primary.execute("CREATE DATABASE pgbench")
        primary.pgbench("-i", "-q", "-s", str(SCALE))
        primary.execute("CHECKPOINT")
        os.sched_setaffinity(0, {LOAD_CPU})
        yield Site(primary, copy, address, count)


def cost(root: Path, count: int, pairs: int, seconds: float) -> list[Figure]:
    """`pairs` must be even. pgbench runs with the servers, twice without them, and with them again. In this order, a machine that
    slowly gets faster or slower does not favour one side.
    """
    withs: list[Run] = []
    withouts: list[Run] = []
    with started(root, count) as site:
        site.lead_to_primary(True)
        site.run(2)  # not counted: the first run is slower, because nothing is in the caches
        withs.append(site.run(seconds))
        while True:
            site.lead_to_primary(False)
            withouts += site.without(2, seconds)
            site.lead_to_primary(True)
            withs.append(site.run(seconds))
            if len(withs) >= pairs:
                break
            withs.append(site.run(seconds))
        asked = site.asked
    rate = [run.rate for run in withs], [run.rate for run in withouts]
    per_cpu = [run.per_cpu for run in withs], [run.per_cpu for run in withouts]
    fleet = [run.fleet * 100 for run in withs]
    asked_of = [asked.transactions / asked.seconds], [asked.statements / asked.seconds]
    bench_rate = statistics.median(rate[1])
    return [
        paired_figure(f"pgbench, {count} servers attached", "transactions/s", rate[0], "without", rate[1], Limit(at_least=0.98)),
        paired_figure("", "transactions/CPU s", per_cpu[0], "without", per_cpu[1]),
        single_figure("", "% of the CPU, for `ssod`", fleet),
        compared_figure(f"database, {count} servers attached", "transactions/s", asked_of[0], "pgbench", [bench_rate]),
        compared_figure("", "statements/s", asked_of[1], "pgbench", [bench_rate * STATEMENTS]),
    ]
