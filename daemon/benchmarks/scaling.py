"""Measures environments with many servers: how soon 50 servers have a new key, how much load 5,000 servers cause on their master,
and how long a promotion takes.

docs/internals/benchmarks.md describes the measurement and its results. Prints a table and writes reports/benchmark-scaling.json.
Exit code 1: a target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import http.client
import json
import resource
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
import promotion  # noqa: E402
import psycopg  # noqa: E402
from database import attach  # noqa: E402
from figures import Figure, Limit, log, single_figure  # noqa: E402
from holdfast import FIFTY, pid_of  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from processes import cpu_seconds, resident_mb, running  # noqa: E402
from servers import OWN_GROUP, Server, adopt_rights, back_up  # noqa: E402
from waiting import wait_for  # noqa: E402

from ssod.core.crypto.envelope import envelope_from_text, read_envelope_key_id  # noqa: E402
from ssod.db.changes import CHANGE_NOTIFY_CHANNEL  # noqa: E402
from ssod.db.migrations import migrate  # noqa: E402

APPLICATION = "billing"
ENCRYPT = json.dumps({"application": APPLICATION, "context": "c", "plaintext": base64.b64encode(b"value").decode()})
# How often each server is asked which key it encrypts with. This is also the precision of the result.
POLL_SECONDS = 0.02
# How many servers one process simulates.
SERVERS_PER_PROCESS = 1250
# How many files a process opens besides its connections.
SPARE_FILES = 500
# The measurement fails after these time limits. Attaching may take one minute, plus SECONDS_A_SERVER for each server. The second
# limit is for everything else.
SECONDS_PER_SERVER = 0.1
LIMIT_SECONDS = 120.0
# The target: how soon the last server must have a new keyring.
TARGET_SECONDS = 2.0


class LargePostgres(Postgres):
    """A PostgreSQL that allows the connections of many servers."""

    def __init__(self) -> None:
        super().__init__()
        self._settings.append("max_connections=400")


@contextlib.contextmanager
def environment(root: Path, postgres: Postgres, count: int) -> Iterator[list[Server]]:
    """A master, and `count` real servers that are attached to it."""
    root.mkdir()
    url = postgres.url()
    migrate(url)
    names = ["m1", *(f"s{number:02}" for number in range(1, count + 1))]
    authority = Authority()
    servers = [Server(root, authority, name, url, may_become_master=name == "m1") for name in names]
    try:
        attach(servers)
        fields = [{"name": "password", "masked": True}]
        servers[0].ok("PUT", f"/v1/applications/{APPLICATION}", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        yield servers
    finally:
        for server in servers:
            server.stop(signal.SIGKILL)


def key_in_use(connection: http.client.HTTPConnection) -> str:
    """The id of the key that a server encrypts a new value with. The server needs no other server to encrypt."""
    connection.request("POST", "/v1/encrypt", ENCRYPT, {"Content-Type": "application/json"})
    response = connection.getresponse()
    body = response.read()
    assert response.status == 200, body
    return read_envelope_key_id(envelope_from_text(json.loads(body)["ciphertext"])).hex()


def switch(servers: list[Server], url: str) -> float:
    """Switch to a new secret. Returns the seconds from the database's notification until the last server uses the new secret."""
    master = servers[0]
    master.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(master)
    connections = [server.connection() for server in servers]
    old = {key_in_use(connection) for connection in connections}
    assert len(old) == 1, old
    switched: list[object] = []
    with psycopg.connect(url, autocommit=True) as line:
        line.execute(f"LISTEN {CHANGE_NOTIFY_CHANNEL}")
        body = {"timeout": 30}
        thread = threading.Thread(target=lambda: switched.append(master.call("POST", "/v1/secret/rotation/switch", body)))
        thread.start()
        told = next((each for each in line.notifies(timeout=30) if "environment" in each.payload), None)
        began = time.monotonic()
    waiting = connections
    while told is not None and waiting:
        waiting = [connection for connection in waiting if key_in_use(connection) in old]
        assert time.monotonic() - began < LIMIT_SECONDS, f"{len(waiting)} servers do not use the new key"
        time.sleep(POLL_SECONDS)  # without this pause, the requests would slow the servers down
    took = time.monotonic() - began
    thread.join()
    for connection in connections:
        connection.close()
    assert told is not None and isinstance(switched[0], tuple) and switched[0][0] == 200, switched
    return took


def measure_real(root: Path, postgres: Postgres, count: int, rounds: int) -> list[Figure]:
    log(f"{count} real servers are started")
    with environment(root / "real", postgres, count) as servers:
        url = _url_of(servers[0])
        took = []
        for number in range(rounds):
            took.append(switch(servers, url))
            log(f"round {number + 1} of {rounds}: the last server used the new key after {took[-1]:.2f} s")
            assert servers[0].ok("POST", "/v1/secret/rotation/renew", {})["last"] is None
    return [single_figure(f"from the switch to the last of {count} servers", "s", took, Limit(below=TARGET_SECONDS))]


def _url_of(server: Server) -> str:
    """The URL of the server's database, in the form that psycopg needs."""
    line = next(line for line in server.config.read_text().splitlines() if line.startswith("url = "))
    return line.partition('"')[2].rpartition('"')[0].replace("+psycopg", "")


class SimulatedServers:
    """Simulated servers that follow one master. Each has its own certificate, TLS connection and long poll."""

    def __init__(self, root: Path, master: Server, count: int) -> None:
        self._root = root
        self._master = master
        self.count = count
        self._names = [f"more{number:05}" for number in range(count)]
        parts = [self._names[first : first + SERVERS_PER_PROCESS] for first in range(0, count, SERVERS_PER_PROCESS)]
        self._directories = [self._certificates(part) for part in parts]

    def enrol(self) -> None:
        """Enrol all servers with one statement, because the time for this is not measured."""
        statement = "COPY server (name, address, may_become_master, enrolled_at) FROM STDIN"
        with psycopg.connect(_url_of(self._master)) as connection, connection.cursor().copy(statement) as copy:
            for name in self._names:
                copy.write_row((name, "127.0.0.1:9", False, "2026-01-01"))
        adopt_rights(self._master)
        wait_for(lambda: len(self._master.ok("GET", "/v1/status")["servers"]) > self.count, "the master knows them", 30)

    def attach(self, stack: contextlib.ExitStack) -> float:
        """Start the simulated servers. Returns the seconds until all are attached."""
        began = time.monotonic()
        for directory in self._directories:
            command = [sys.executable, str(FIFTY), str(directory), self._master.name, self._master.address]
            with (directory / "said").open("wb") as said:
                stack.enter_context(running([*command, str(directory / "attached")], stdout=said))
        patience = 60 + self.count * SECONDS_PER_SERVER
        wait_for(lambda: all((each / "attached").exists() for each in self._directories), "all are attached", patience)
        return time.monotonic() - began

    def _certificates(self, names: list[str]) -> Path:
        directory = Path(tempfile.mkdtemp(dir=self._root))
        self._master.authority.write(directory / "ca.pem")
        for name in names:
            self._master.authority.issue(directory, name)
        return directory

    def _lines(self) -> list[str]:
        # Leave out the last line, which may be incomplete.
        said = ((each / "said").read_text().rpartition("\n")[0] for each in self._directories)
        return [line for lines in said for line in lines.splitlines()]

    def failures(self) -> int:
        return sum(line.startswith("failed") for line in self._lines())

    def last(self, said: str, since: float) -> float:
        """The seconds from `since` until the last server has printed `said`: "new", "lost" or "back"."""

        def moments() -> list[float]:
            return [float(line.split()[1]) - since for line in self._lines() if line.startswith(said)]

        wait_for(
            lambda: sum(moment > 0 for moment in moments()) >= self.count, f"{self.count:,} servers say: {said}", LIMIT_SECONDS
        )
        return max(moments())

    def time_distribution(self) -> float:
        """The seconds from the request for a new secret until the last server has the new keyring."""
        began = time.monotonic()
        prepared = self._master.ok("POST", "/v1/secret/rotation/prepare", {})
        assert prepared["changed"], prepared
        return self.last("new", began)

    def time_reconnect(self) -> float:
        """Kill the master and start it again. Returns the seconds from its start until the last server is attached."""
        killed = time.monotonic()
        self._master.stop(signal.SIGKILL)
        # Otherwise a request that is sent again could reach the new process. Its server would never fail, and never say "back".
        self.last("lost", killed)
        began = time.monotonic()
        self._master.start()
        return self.last("back", began)


def measure_simulated(root: Path, postgres: Postgres, size: int, idle: float) -> list[Figure]:
    """Measure a master that has `size` simulated servers and no other load."""
    log(f"{size:,} simulated servers are started")
    with contextlib.ExitStack() as stack:
        (master,) = stack.enter_context(environment(root / f"crowd{size}", postgres, 0))
        return _measured(SimulatedServers(root, master, size), master, size, idle, stack)


def _measured(simulation: SimulatedServers, master: Server, size: int, idle: float, stack: contextlib.ExitStack) -> list[Figure]:
    pid = pid_of(master)
    simulation.enrol()
    alone_mb, before = resident_mb(pid), cpu_seconds(pid)
    rate = size / simulation.attach(stack)
    handshakes = (cpu_seconds(pid) - before) / size
    log(f"{size:,} servers are attached; the master is measured for {idle:.0f} s")
    began, used = time.monotonic(), cpu_seconds(pid)
    time.sleep(idle)  # the CPU time of the master during this time is measured
    load = (cpu_seconds(pid) - used) / (time.monotonic() - began) * 100
    memory = resident_mb(pid)
    used = cpu_seconds(pid)
    reached = simulation.time_distribution()
    spent = cpu_seconds(pid) - used
    failed = simulation.failures()
    log(f"the last of {size:,} held the new keyring after {reached:.2f} s; {failed} questions failed")
    back = simulation.time_reconnect()
    return [
        single_figure(f"{size:,} servers wait on one master", "MB resident", [memory]),
        single_figure("", "kB a server", [(memory - alone_mb) * 1000 / size]),
        single_figure("", "% of a core", [load]),
        single_figure("to attach them all", "servers/s", [rate]),
        single_figure("", "master CPU ms a server", [handshakes * 1000]),
        single_figure("until the last holds a new keyring", "s", [reached]),
        single_figure("", "master CPU ms a server", [spent / size * 1000]),
        single_figure("", "questions that failed", [float(failed)]),
        single_figure(f"servers that it reaches in {TARGET_SECONDS:g} s", "servers", [size * TARGET_SECONDS / reached]),
        single_figure("", "by its CPU alone", [size * TARGET_SECONDS / spent]),
        single_figure("until all are back after its restart", "s", [back]),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="5 real servers, 200 simulated: under two minutes")
    parser.add_argument("--real", type=int, help="so many real servers (default: 50)")
    parser.add_argument(
        "--simulated", type=int, nargs="*", help="so many simulated ones, one measurement each (default: 1000 5000)"
    )
    parser.add_argument(
        "--promotion", type=int, nargs="*", help="promotions with so many simulated servers (default: 5 500; none with --quick)"
    )
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-scaling.json")
    options = parser.parse_args()
    count = options.real if options.real is not None else 5 if options.quick else 50
    sizes = options.simulated if options.simulated is not None else [200] if options.quick else [1000, 5000]
    promotions = options.promotion if options.promotion is not None else [] if options.quick else [5, 500]
    needed = max([count, *sizes, *promotions]) + SPARE_FILES
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY and hard < needed:
        log(f"a process may open {hard} files here, {needed} are needed: raise `ulimit -Hn`, then run this again")
        return 2
    if soft < needed:
        resource.setrlimit(resource.RLIMIT_NOFILE, (needed, hard))
    postgres = LargePostgres()

    def measure(root: Path) -> list[Figure]:
        figures = measure_real(root, postgres, count, 2 if options.quick else 5) if count else []
        for size in sizes:
            figures += measure_simulated(root, postgres, size, 20 if options.quick else 66)
        if promotions:
            figures += promotion.measure(root, promotions, 1 if options.quick else 3)
        return figures

    return on_postgres.run(postgres, measure, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
