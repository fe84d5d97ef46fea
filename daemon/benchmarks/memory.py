"""Measures whether the memory of a master and a standby stays flat under writes and cut connections.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-memory.json. Exit code 1: the
memory still rose in the second half. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import http.client
import itertools
import json
import os
import socket
import statistics
import struct
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, log, single_figure  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import SUPERUSER, Postgres  # noqa: E402
from processes import resident_mb  # noqa: E402
from servers import OWN_GROUP, Fleet, Server  # noqa: E402
from waiting import wait_for  # noqa: E402

from ssod.db.migrations import migrate  # noqa: E402

# The store keeps its size, so nothing has a reason to grow.
ENTRIES = 200
MAX_GROWTH_MB = 1.0
MIN_WRITES_BETWEEN_CUTS = 10
SAMPLES = 600
_END_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'ssod'"


class Load:
    """Each public method is one step of a client or of a fault. The servers take turns."""

    def __init__(self, fleet: Fleet, postgres: Postgres) -> None:
        self._servers = fleet.servers
        self._postgres = postgres
        self._files = fleet.authority.issue(fleet.root, "client", ssod=False)
        self._writes_at_cut = 0
        self.counts: Counter[str] = Counter()

    def _server(self, number: int) -> Server:
        return self._servers[number % len(self._servers)]

    def _ask(self, number: int, what: str, method: str, path: str, document: object = None) -> None:
        body = None if document is None else json.dumps(document).encode()
        response, answer = self._server(number).exchange(method, path, body, {"Content-Type": "application/json"})
        assert response.status in {200, 404, 503}, answer
        self.counts[what] += response.status == 200

    def write(self, number: int) -> None:
        entry, password = number // 4 % ENTRIES, {"password": os.urandom(32).hex()}
        if number % 4 < 3:
            self._ask(number, "writes", "PUT", f"/v1/applications/app/config/c{entry}", {"properties": password})
        else:
            mapping = {"external_id": f"a{entry}", "credentials": password}
            self._ask(number // 4, "writes", "PUT", f"/v1/applications/people/mappings/user:u{entry}", mapping)

    def read(self, number: int) -> None:
        self._ask(number, "reads", "GET", f"/v1/applications/app/config/c{number // 2 % ENTRIES}")

    def watch_status(self, number: int) -> None:
        self._ask(number, "reads", "GET", "/v1/page")

    def cut_client(self, number: int) -> None:
        """Reset a TLS connection: in the middle of a body, after a write, or during a long poll."""
        body = json.dumps({"properties": {"password": os.urandom(32).hex()}})
        write = f"PUT /v1/applications/app/config/c0 HTTP/1.1\r\nHost: m\r\nContent-Length: {len(body)}\r\n"
        write += f"Content-Type: application/json\r\n\r\n{body}"
        with suppress(OSError, http.client.HTTPException), closing(self._server(number).connection(self._files)) as connection:
            connection.request("GET", "/v1/watch")
            poll = f"GET /v1/watch?after={json.load(connection.getresponse()).get('cursor')}&wait=60 HTTP/1.1\r\nHost: m\r\n\r\n"
            connection.send((write[:-10], write, poll)[number % 3].encode())
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.counts["cut clients"] += 1

    def cut_database(self, number: int) -> None:
        """End the sessions of the servers. Each tenth time, crash the database instead. A busy machine gets the time to recover."""
        if self.counts["writes"] < self._writes_at_cut + MIN_WRITES_BETWEEN_CUTS:
            return
        self._writes_at_cut = self.counts["writes"]
        if number % 10 == 9:
            self._postgres.stop()
            self._postgres.start()
        else:
            self._postgres.execute(_END_SESSIONS)
        self.counts["cuts of the database"] += 1


def start_fleet(postgres: Postgres, fleet: Fleet) -> None:
    postgres.execute("CREATE DATABASE sso")
    fleet.authority.write(fleet.root / "ca.pem")
    migrate(fleet.url)
    fleet.add("m1", "m2", administrators=["certificate:client"])
    fleet.make_ready()
    people = {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": [{"name": "password", "masked": True}]}
    fleet["m1"].ok("PUT", "/v1/applications/people", people)
    wait_for(lambda: fleet["m2"].call("GET", "/v1/applications/people/mappings")[0] == 200, "the standby has the application")


def repeat(step: Callable[[int], None], pause: float, has_ended: threading.Event) -> None:
    try:
        for number in itertools.count():
            if has_ended.wait(pause):
                return
            step(number)
    finally:
        has_ended.set()


def sample_memory(fleet: Fleet, load: Load, seconds: float, speed: float) -> dict[str, list[float]]:
    """The resident memory of each server, at equal intervals."""
    pauses = {load.write: 0.05, load.read: 0.05, load.watch_status: 1.0, load.cut_client: 0.5, load.cut_database: 10.0}
    samples: dict[str, list[float]] = {server.name: [] for server in fleet.servers}
    has_ended, began = threading.Event(), time.monotonic()
    with ThreadPoolExecutor(len(pauses)) as threads:
        running = [threads.submit(repeat, step, pause / speed, has_ended) for step, pause in pauses.items()]
        try:
            for number in range(1, SAMPLES + 1):
                if has_ended.wait(began + seconds * number / SAMPLES - time.monotonic()):
                    break
                for server in fleet.servers:
                    assert server.process is not None and server.process.poll() is None, server.log.read_text()
                    samples[server.name].append(resident_mb(server.process.pid))
                if number % (SAMPLES // 20) == 0:
                    sizes = ", ".join(f"{name} {each[-1]:.1f} MB" for name, each in samples.items())
                    log(f"{time.monotonic() - began:5.0f} s: {sizes}, {load.counts['writes']} writes")
        finally:
            has_ended.set()
    for each in running:
        each.result()
    return samples


def describe(name: str, samples: list[float]) -> Iterator[Figure]:
    """The growth is that of the line that fits best, so that a single peak does not decide."""
    half = samples[len(samples) // 2 :]
    growth = statistics.linear_regression(range(len(half)), half).slope * len(half)
    yield single_figure(f"{name}: memory at the start", "MB", samples[:1])
    yield single_figure(f"{name}: memory in the second half", "MB", [min(half), statistics.median(half), max(half)])
    yield single_figure(f"{name}: growth in the second half", "MB", [growth], Limit(below=MAX_GROWTH_MB))


def measure(root: Path, postgres: Postgres, authority: Authority, seconds: float, speed: float) -> list[Figure]:
    url = f"postgresql+psycopg://{SUPERUSER}@127.0.0.1:{postgres.port}/sso?sslmode=verify-full&sslrootcert={root / 'ca.pem'}"
    fleet = Fleet(root, authority, url)
    try:
        start_fleet(postgres, fleet)
        load = Load(fleet, postgres)
        samples = sample_memory(fleet, load, seconds, speed)
    finally:
        fleet.stop()
    assert len(+load.counts) == 4, f"a part of the load has never succeeded: {load.counts}"
    counts = [single_figure(what, "", [count]) for what, count in sorted(load.counts.items())]
    return [*describe("master", samples["m1"]), *describe("standby", samples["m2"]), *counts]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=60.0, help="how long the load lasts (default: 60)")
    parser.add_argument("--speed", type=float, default=1.0, help="divide the pauses between requests and cuts by this")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-memory.json")
    options, authority = parser.parse_args(), Authority()
    postgres = Postgres(authority)
    return on_postgres.run(
        postgres,
        lambda root: measure(root, postgres, authority, options.minutes * 60, options.speed),
        options.report,
        quick=options.minutes < 60,
    )


if __name__ == "__main__":
    sys.exit(main())
