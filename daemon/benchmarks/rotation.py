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
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
import psycopg  # noqa: E402
from figures import Figure, Limit, compared_figure, log, single_figure  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import IDENTITY, OWN_GROUP, Server, adopt_rights, make_ready  # noqa: E402

from ssod.core.crypto.keyring import Keyring  # noqa: E402
from ssod.core.crypto.places import credential_place  # noqa: E402
from ssod.core.crypto.secretbytes import SecretBytes  # noqa: E402
from ssod.db.migrations import migrate  # noqa: E402
from ssod.seal.keys import FILE, InMemorySealingKey  # noqa: E402
from ssod.seal.sealed_file import SealedCopy  # noqa: E402

MEMORY_MB = 150
READ_EVERY = 0.005
CONFIGS = 100


def read_sealed_keyring(server: Server) -> Keyring:
    key = SecretBytes((server.root / "sealing.key").read_bytes())
    kept = SealedCopy(server.sealed, [InMemorySealingKey(FILE, key, os.urandom)]).read()
    assert kept is not None
    return kept.keyring


def fill(server: Server, url: str, count: int) -> None:
    """Store `count` credentials, encrypted in the same way as ssod does it."""
    keyring = read_sealed_keyring(server)
    with psycopg.connect(url.replace("+psycopg", "")) as connection, connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO mapping SELECT 'people', 'user:u' || n, 'account' || n, 'account' || n, 0, false, false, 1, now() "
            "FROM generate_series(0, %s) n",
            [count - 1],
        )
        columns = "application, principal, field, key_id, envelope"
        with cursor.copy(f"COPY mapping_value ({columns}) FROM STDIN") as copy:
            for number in range(count):
                principal = f"user:u{number}"
                sealed = keyring.encrypt(
                    credential_place("people", principal, "password"), os.urandom(12).hex().encode(), os.urandom
                )
                copy.write_row(("people", principal, "password", keyring.current.id, sealed))
        connection.commit()
        adopt_rights(server)
        connection.autocommit = True
        cursor.execute("VACUUM ANALYZE")


@contextlib.contextmanager
def filled_server(root: Path, postgres: Postgres, count: int) -> Iterator[Server]:
    url = postgres.url()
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
    with filled_server(root, postgres, count) as server:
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
