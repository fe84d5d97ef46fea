"""Measures what the local copy costs: requests and memory beside a server without one, and the first copy of a new standby.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-local-copy.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
import psycopg  # noqa: E402
from databases import create_schema  # noqa: E402
from figures import Figure, Limit, compared_figure, log, single_figure  # noqa: E402
from history import BLOCK, CONFIG, Request, medians  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from rotation import Reader, read_sealed_keyring, total_resident_mb  # noqa: E402
from servers import OWN_GROUP, Server, adopt_rights, make_ready  # noqa: E402
from waiting import wait_for  # noqa: E402

from ssod.core.crypto.places import config_place, credential_place  # noqa: E402

FIELDS = ("host", "user", "password")
# A round is long enough to include several updates of the copy.
BLOCKS = 50


@contextlib.contextmanager
def master(root: Path, url: str, name: str, max_age: int) -> Iterator[Server]:
    create_schema(url)
    server = Server(root, Authority(), name, url)
    server.config.write_text(f"{server.config.read_text()}\n[offline]\nmax_age = {max_age}\n")
    try:
        make_ready(server.start())
        for application in ("store", "app"):
            fields = [{"name": each, "masked": True} for each in FIELDS]
            server.ok("PUT", f"/v1/applications/{application}", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        for number in range(100):
            server.ok("PUT", f"/v1/applications/app/config/c{number}", {"properties": {"password": f"p{number}"}})
        yield server
    finally:
        server.stop()


def resident_mb(server: Server) -> float:
    assert server.process is not None
    return total_resident_mb(server.process.pid)


def requests(root: Path, postgres: Postgres) -> Iterator[Figure]:
    with master(root, postgres.url(), "with", 86400) as ours, master(root, postgres.url(), "without", 0) as other:
        wait_for(lambda: ours.ok("GET", "/v1/status")["local_copy"]["configurations"] == 100, "the copy is complete")
        other.ok("GET", "/v1/status")
        yield single_figure("more memory of an idle server", "MB", [resident_mb(ours) - resident_mb(other)], Limit(below=5))
        for name, request in {
            "write a configuration": lambda n: ("PUT", f"{CONFIG}/c{n % 500}", {"properties": dict.fromkeys(FIELDS, str(n))}),
            "warm read": lambda _: ("GET", "/v1/applications/app/config/c0?reveal=true", None),
        }.items():
            # A mean, and one server at a time: the copy works in the background, after the request.
            rates = [[mean_microseconds(each, request) for each in (ours, other)] for _ in range(7)]
            yield compared_figure(name, "mean µs", [a for a, _ in rates], "without a copy", [b for _, b in rates], Limit(below=1.1))


def mean_microseconds(server: Server, request: Request) -> float:
    started = time.perf_counter()
    medians([server], request, 1, BLOCKS)
    return (time.perf_counter() - started) * 1e6 / (BLOCKS * BLOCK)


def fill(server: Server, url: str, count: int) -> None:
    keyring = read_sealed_keyring(server)
    with psycopg.connect(url.replace("+psycopg", "")) as connection, connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO config SELECT 'store', 'c' || n, 1, now(), NULL, NULL, 1 FROM generate_series(1, %s) n", [count]
        )
        with cursor.copy("COPY config_value FROM STDIN") as copy:
            for name, field in ((f"c{number + 1}", field) for number in range(count) for field in FIELDS):
                sealed = keyring.encrypt(config_place("store", name, field), os.urandom(16).hex().encode(), os.urandom)
                copy.write_row(("store", name, field, keyring.current.id, sealed))
        connection.commit()
    adopt_rights(server)


def first_copy(root: Path, postgres: Postgres, count: int) -> Iterator[Figure]:
    url = postgres.url()
    with master(root, url, "m1", 0) as m1:
        log(f"filling the database with {count:,} configurations")
        fill(m1, url, count)
        standby = Server(root, m1.authority, "m2", url)
        m1.ok("PUT", "/v1/servers/m2", {"address": standby.address, "may_become_master": True})
        try:
            standby.start()
            started = time.monotonic()
            wait_for(lambda: standby.call("GET", "/v1/applications/app/config/c0")[0] == 200, "the standby serves")
            before, memory = resident_mb(standby), []

            def is_complete() -> bool:
                memory.append(resident_mb(standby))
                return b"\nssod_offline_ready 1" in standby.exchange("GET", "/metrics")[1]

            with Reader(standby) as reader:
                wait_for(is_complete, "the copy is complete", 600)
            yield single_figure(f"first copy of {count:,} configurations", "s", [time.monotonic() - started], Limit(below=60))
            yield single_figure("more memory meanwhile", "MB", [max(memory) - before])
            yield single_figure("a read meanwhile", "p99 ms", [reader.p99_ms()])
        finally:
            standby.stop()


def fill_mappings(server: Server, url: str, count: int) -> None:
    keyring, fields = read_sealed_keyring(server), [{"name": "password", "masked": True}]
    server.ok("PUT", "/v1/applications/people", {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": fields})
    with psycopg.connect(url.replace("+psycopg", "")) as connection, connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO mapping SELECT 'people', 'user:u' || n, n, n, 0, false, false, 1, now() FROM generate_series(1, %s) n",
            [count],
        )
        with cursor.copy("COPY mapping_value FROM STDIN") as copy:
            for principal in (f"user:u{number + 1}" for number in range(count)):
                sealed = keyring.encrypt(
                    credential_place("people", principal, "password"), os.urandom(16).hex().encode(), os.urandom
                )
                copy.write_row(("people", principal, "password", keyring.current.id, sealed))
        connection.commit()
    adopt_rights(server)


def peak_with_mappings(root: Path, postgres: Postgres, count: int) -> float:
    """The most memory that a new standby uses until its copy is complete (MB)."""
    url = postgres.url()
    with master(root, url, f"master-{count}", 0) as m1:
        log(f"filling the database with {count:,} mappings")
        fill_mappings(m1, url, count)
        standby, memory = Server(root, m1.authority, f"standby-{count}", url), list[float]()
        m1.ok("PUT", f"/v1/servers/{standby.name}", {"address": standby.address, "may_become_master": True})

        def is_complete() -> bool:
            memory.append(resident_mb(standby))
            return b"\nssod_offline_ready 1" in standby.exchange("GET", "/metrics")[1]

        try:
            standby.start()
            wait_for(is_complete, "the copy is complete", 600)
        finally:
            standby.stop()
    return max(memory)


def mappings(root: Path, postgres: Postgres, count: int) -> Figure:
    many, few = (peak_with_mappings(root, postgres, each) for each in (count, count // 10))
    return compared_figure(f"memory of a standby with {count:,} mappings", "MB", [many], "with a tenth", [few], Limit(below=2))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the configurations and mappings")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-local-copy.json")
    options, postgres = parser.parse_args(), Postgres()
    count = 10_000 if options.quick else 100_000

    def measure(root: Path) -> list[Figure]:
        return [*requests(root, postgres), *first_copy(root, postgres, count), mappings(root, postgres, count)]

    return on_postgres.run(postgres, measure, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
