"""Measures credential mappings on PostgreSQL: how long it takes to load 100,000, and to find one among few and among very many.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-store.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import csv
import os
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log, single_figure  # noqa: E402
from keys import make_keyring  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import OWN_GROUP, Server, make_ready  # noqa: E402

from ssod.db.database import Database  # noqa: E402
from ssod.db.engine import create_database_engine  # noqa: E402
from ssod.db.migrations import migrate  # noqa: E402
from ssod.mappings.repository import MappingRepository  # noqa: E402
from ssod.recovery.adoption import adopt_all_rows  # noqa: E402
from ssod.rights.repository import RightsRepository  # noqa: E402

FIELDS = ("password", "pin")
BLOCK = 200  # how many lookups one database gets before the other has its turn


@contextlib.contextmanager
def server_on(root: Path, postgres: Postgres) -> Iterator[Server]:
    """A master on a new database, with the application `app`."""
    url = postgres.url()
    migrate(url)
    server = Server(root, Authority(), "m1", url)
    try:
        make_ready(server.start())
        fields = [{"name": field, "masked": True} for field in FIELDS]
        server.ok("PUT", "/v1/applications/app", {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": fields})
        yield server
    finally:
        server.stop()


def write_file(path: Path, count: int) -> Path:
    with path.open("w", newline="") as file:
        rows = csv.writer(file) if path.suffix == ".csv" else None
        if rows:
            rows.writerow(["principal", "external_id", *FIELDS])
        for number in range(count):
            password, pin = os.urandom(12).hex(), f"{number:06}"
            if rows:
                rows.writerow([f"user:u{number:07}", f"account{number}", password, pin])
            else:
                file.write(
                    f"- principal: user:u{number:07}\n  external_id: account{number}\n"
                    f"  credentials:\n    password: '{password}'\n    pin: '{pin}'\n"
                )
    path.chmod(0o600)
    return path


def load_seconds(server: Server, file: Path) -> float:
    """How long `ssoctl mapping load` takes, from its start to its end."""
    began = time.monotonic()
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, "mapping", "load", "app", str(file)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    took = time.monotonic() - began
    assert done.returncode == 0, done.stderr
    log(f"  {done.stdout.strip()}")
    return took


def loads(root: Path, postgres: Postgres, count: int) -> list[Figure]:
    figures = []
    for form in ("csv", "yaml"):
        directory = root / form
        directory.mkdir()
        file = write_file(directory / f"mappings.{form}", count)
        log(f"loading {count:,} mappings of {len(FIELDS)} credentials from {form.upper()}")
        with server_on(directory, postgres) as server:
            took = load_seconds(server, file)
            figures.append(single_figure(f"load of {count:,} mappings, {form}", "s", [took], Limit(below=60 * count / 100_000)))
            figures.append(single_figure("", "mappings/s", [count / took]))
            if form == "csv":
                figures.append(single_figure("the same once more: all unchanged", "s", [load_seconds(server, file)]))
    return figures


# Fills a database with the same rows as `ssoctl mapping load`, but much faster. The envelopes have the right length, but cannot be
# decrypted.
_FILL = """
INSERT INTO application SELECT 'app', '', '', true, '[]', '[]', '[{"name": "password"}, {"name": "pin"}]', 1, 'individual', '{}';
INSERT INTO master_key VALUES ('\\x00', '\\x00', now());
INSERT INTO mapping SELECT 'app', 'user:u' || lpad(n::text, 7, '0'), 'account' || n, 'account' || n, 0, false, false, 1, now()
    FROM generate_series(0, %(count)s - 1) n;
INSERT INTO mapping_value SELECT 'app', 'user:u' || lpad(n::text, 7, '0'), field, '\\x00', decode(repeat('ab', 81), 'hex')
    FROM generate_series(0, %(count)s - 1) n, (VALUES ('password'), ('pin')) f (field);
ANALYZE;
"""


def filled(postgres: Postgres, count: int) -> MappingRepository:
    url = postgres.url()
    migrate(url)
    database = Database(create_database_engine(url))
    # Do not use ssod's own connections, because their time limits are too short for this.
    postgres.execute(_FILL % {"count": count}, url.partition("@/")[2].partition("?")[0])
    database.use_keyring(make_keyring(1))
    adopt_all_rows(RightsRepository(database))
    return MappingRepository(database)


def microseconds(repository: MappingRepository, principals: Sequence[str]) -> list[float]:
    took = []
    for principal in principals:
        began = time.perf_counter()
        found = repository.find_first_by_position("app", {principal})
        took.append((time.perf_counter() - began) * 1e6)
        assert found is not None and len(found.envelopes) == len(FIELDS)
    return took


def lookups(postgres: Postgres, few: int, many: int, rounds: int, blocks: int) -> list[Figure]:
    """Look up random principals in both databases, in turn. So other programs on this machine slow down both in the same way."""
    log(f"filling two databases, with {few:,} and {many:,} mappings")
    sides = {count: filled(postgres, count) for count in (few, many)}
    chance = random.Random(0)  # noqa: S311  the same principals in each run
    medians: dict[int, list[float]] = {few: [], many: []}
    p99: dict[int, list[float]] = {few: [], many: []}
    log(f"looking up, {rounds} rounds of {blocks * BLOCK:,}")
    for _ in range(rounds):
        took: dict[int, list[float]] = {few: [], many: []}
        for _ in range(blocks):
            for count, repository in sides.items():
                took[count] += microseconds(repository, [f"user:u{chance.randrange(count):07}" for _ in range(BLOCK)])
        for count, values in took.items():
            medians[count].append(statistics.median(values))
            p99[count].append(sorted(values)[len(values) * 99 // 100])
    name = f"lookup among {many:,} mappings"
    return [
        compared_figure(name, "p50 µs", medians[many], f"among {few:,}", medians[few], Limit(below=2)),
        compared_figure("", "p99 µs", p99[many], f"among {few:,}", p99[few]),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the mappings, three short rounds: half a minute")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-store.json")
    options = parser.parse_args()
    scale = 10 if options.quick else 1
    postgres = Postgres()
    rounds, seconds = (3, 2) if options.quick else (7, 10)
    return on_postgres.run(
        postgres,
        lambda root: [*loads(root, postgres, 100_000 // scale), *lookups(postgres, 1_000, 1_000_000 // scale, rounds, seconds)],
        options.report,
        quick=options.quick,
    )


if __name__ == "__main__":
    sys.exit(main())
