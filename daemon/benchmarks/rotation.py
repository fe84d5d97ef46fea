"""Measures a rotation on PostgreSQL: how fast 1,000,000 values are re-encrypted, how much memory that needs, and how much it slows
down reads.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-rotation.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log, single_figure  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import IDENTITY, OWN_GROUP, Server, adopt_rights, make_ready  # noqa: E402

from ssod.core.crypto.keyring import Keyring  # noqa: E402
from ssod.core.crypto.places import credential_place  # noqa: E402
from ssod.core.crypto.secretbytes import SecretBytes  # noqa: E402
from ssod.db import schema as t  # noqa: E402
from ssod.db.engine import create_database_engine  # noqa: E402
from ssod.db.migrations import migrate  # noqa: E402
from ssod.db.row_changes import RowChanges  # noqa: E402
from ssod.seal.keys import FILE, InMemorySealingKey  # noqa: E402
from ssod.seal.sealed_file import SealedCopy  # noqa: E402

MEMORY_MB = 150
READ_EVERY = 0.005
CONFIGS = 100
FILL_ROWS = 2000


def read_sealed_keyring(server: Server) -> Keyring:
    key = SecretBytes((server.root / "sealing.key").read_bytes())
    kept = SealedCopy(server.sealed, [InMemorySealingKey(FILE, key, os.urandom)]).read()
    assert kept is not None
    return kept.keyring


def fill(server: Server, url: str, count: int) -> None:
    """Store `count` credentials with their history, encrypted in the same way as ssod does it."""
    keyring, engine, now = read_sealed_keyring(server), create_database_engine(url, no_timeouts=True), datetime.now(UTC)
    for first in range(0, count, FILL_ROWS):
        rows = RowChanges()
        for number in range(first, min(count, first + FILL_ROWS)):
            key, account = {"application": "people", "principal": f"user:u{number}"}, f"account{number}"
            sealed = keyring.encrypt(credential_place(*key.values(), "password"), os.urandom(12).hex().encode(), os.urandom)
            states = {"position": 0, "disabled_by_user": False, "disabled_by_administrator": False, "version": 1, "updated_at": now}
            rows.insert(t.mapping, key | states | {"external_id": account, "exclusive_id": account})
            rows.insert(t.mapping_value, key | {"field": "password", "key_id": keyring.current.id, "envelope": sealed})
            record = {"application": "people", "kind": "mapping", "name": key["principal"], "version": 1, "action": "create"}
            rows.insert(
                t.history, record | {"at": 1700000000000000 + number, "caller": "user:root", "server": "m1", "fields": "password"}
            )
        with engine.begin() as connection:
            rows.send(connection)
    adopt_rights(server)
    if engine.dialect.name == "postgresql":
        with engine.execution_options(isolation_level="AUTOCOMMIT").connect() as connection:
            connection.exec_driver_sql("VACUUM ANALYZE")
    engine.dispose()


@contextlib.contextmanager
def filled_server(root: Path, url: str, count: int) -> Iterator[Server]:
    migrate(url)
    server = Server(root, Authority(), "m1", url)
    try:
        make_ready(server.start())
        fields = [{"name": "password", "masked": True}]
        people = {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": fields}
        server.ok("PUT", "/v1/applications/people", people)
        server.ok("PUT", "/v1/applications/app", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        for number in range(CONFIGS):
            server.ok("PUT", f"/v1/applications/app/config/c{number}", {"properties": {"password": f"p{number}"}})
        log(f"filling the database with {count:,} values")
        fill(server, url, count)
        yield server
    finally:
        server.stop()


class Reader:
    """Reads a configuration every READ_EVERY seconds, and records how long each read takes, in seconds."""

    def __init__(self, server: Server) -> None:
        self._connection = server.connection()
        self._stop = threading.Event()
        self.took: list[float] = []
        self._pool = ThreadPoolExecutor(1)

    def _run(self) -> None:
        number = 0
        while not self._stop.wait(READ_EVERY):
            began = time.perf_counter()
            self._connection.request("GET", f"/v1/applications/app/config/c{number % CONFIGS}?reveal=true")
            response = self._connection.getresponse()
            body = response.read()
            self.took.append(time.perf_counter() - began)
            assert response.status == 200 and b'"p%d"' % (number % CONFIGS) in body, body
            number += 1

    def __enter__(self) -> Reader:
        self._reading = self._pool.submit(self._run)
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        self._connection.close()
        self._reading.result()  # a failed read fails the benchmark

    def p99_ms(self) -> float:
        return sorted(self.took)[len(self.took) * 99 // 100] * 1000


def total_resident_mb(pid: int) -> float:
    """Resident memory of a process and its children, in MB (10^6 bytes). Shared pages count once."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    own = next(int(line.split()[1]) * 1024 / 1e6 for line in lines if line.startswith("Pss:"))
    return own + sum(map(total_resident_mb, map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())))


def rotate(server: Server, *options: str) -> float:
    """Rotate, and return how many values were re-encrypted per second, as `ssoctl secret rotate` prints it."""
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, "secret", "rotate", "--yes", *options]
    command += ["--output", str(server.root / "backup.age"), "--recipient", str(IDENTITY.to_public())]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    said = re.search(r"(\d+) values were re-encrypted in ([\d.]+) s", done.stdout)
    assert said is not None, done.stdout
    return int(said[1]) / float(said[2])


def measure(root: Path, postgres: Postgres, count: int, rounds: int) -> list[Figure]:
    rates, before, during, memory = [], [], [], []
    with filled_server(root, postgres.url(), count) as server:
        assert server.process is not None
        log(f"re-encrypting {count:,} values, as fast as it goes")
        fastest = rotate(server, "--rate", "0")
        for number in range(rounds):
            log(f"readers, round {number + 1} of {rounds}")
            with Reader(server) as quiet:
                time.sleep(20)  # the reader measures during this time
            with Reader(server) as busy:
                rates.append(rotate(server))
            memory.append(total_resident_mb(server.process.pid))
            before.append(quiet.p99_ms())
            during.append(busy.p99_ms())
    return [
        single_figure(f"re-encryption of {count:,} values", "values/s", rates, Limit(at_least=10_000)),
        compared_figure("a read of a configuration meanwhile", "p99 ms", during, "before it", before, Limit(below=2)),
        single_figure("re-encryption with --rate 0", "values/s", [fastest]),
        single_figure("memory, with the process that re-encrypts", "MB", memory, Limit(below=MEMORY_MB)),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the values, one round: half a minute")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-rotation.json")
    options = parser.parse_args()
    postgres = Postgres()
    count, rounds = (100_000, 1) if options.quick else (1_000_000, 3)
    return on_postgres.run(postgres, lambda root: measure(root, postgres, count, rounds), options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
