"""Measures the lists of the history on PostgreSQL, at two sizes.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-history.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import json
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import OWN_GROUP, Server, make_ready  # noqa: E402

from ssod.db.migrations import migrate  # noqa: E402

BLOCK = 20  # how many requests one server gets before the other has its turn
CONFIG = "/v1/applications/store/config"

# The method, the path and the body of the request with this number.
Request = Callable[[int], tuple[str, str, object]]
LISTS = {
    "history of a configuration": f"{CONFIG}/read/history",
    "the last 100 changes": "/v1/changes?limit=100",
    "the changes of a small application": "/v1/changes?application=store",
}

# Each of these mappings was created and then changed. The envelopes have the right length, but cannot be decrypted.
_FILL = """
INSERT INTO history SELECT 'people', 'mapping', 'user:u' || lpad(n::text, 7, '0'), version, %(now)s + 2 * n + version,
    CASE version WHEN 1 THEN 'create' ELSE 'change' END, version - 1, NULL, 'user:root', 'm1', 'password'
    FROM generate_series(1, %(count)s) n, generate_series(1, 2) version;
INSERT INTO old_version SELECT 'people', 'mapping', 'user:u' || lpad(n::text, 7, '0'), 1, '\\x00', decode(repeat('ab', 250), 'hex')
    FROM generate_series(1, %(count)s) n;
ANALYZE;
"""


@contextlib.contextmanager
def server_on(root: Path, url: str, name: str) -> Iterator[Server]:
    migrate(url)
    server = Server(root, Authority(), name, url)
    try:
        make_ready(server.start())
        fields = [{"name": "host"}, {"name": "password", "masked": True}]
        for application, kind in (("store", "config_store"), ("people", "individual")):
            server.ok(
                "PUT", f"/v1/applications/{application}", {"type": kind, "enabled": True, "users": [OWN_GROUP], "fields": fields}
            )
        for number in range(10):
            server.ok("PUT", f"{CONFIG}/read", {"properties": {"host": "h", "password": str(number)}})
        yield server
    finally:
        server.stop()


def medians(servers: Sequence[Server], request: Request, rounds: int, blocks: int) -> list[list[float]]:
    """For each server, the median microseconds of each round. They take turns, so that other load slows down both."""
    connections, numbers = [each.connection() for each in servers], itertools.count()
    result: list[list[float]] = [[] for _ in servers]
    for _ in range(rounds):
        took: list[list[float]] = [[] for _ in servers]
        for _, side, _ in itertools.product(range(blocks), range(len(servers)), range(BLOCK)):
            method, path, body = request(next(numbers))
            began = time.perf_counter()
            connections[side].request(
                method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"}
            )
            response = connections[side].getresponse()
            answer = response.read()
            took[side].append((time.perf_counter() - began) * 1e6)
            assert response.status == 200, answer
        for side, values in enumerate(took):
            result[side].append(statistics.median(values))
    return result


def lists(root: Path, postgres: Postgres, usual: int, rounds: int, blocks: int) -> Iterator[Figure]:
    with contextlib.ExitStack() as stack:
        servers = []
        for count in (10 * usual, usual):
            log(f"filling a history of {count:,} mappings")
            url = postgres.url()
            servers.append(stack.enter_context(server_on(root, url, f"of{count}")))
            postgres.execute(_FILL % {"count": count, "now": time.time_ns() // 1000}, url.partition("@/")[2].partition("?")[0])
        for name, path in LISTS.items():
            many, few = medians(servers, lambda _, path=path: ("GET", path, None), rounds, blocks)
            yield compared_figure(
                f"{name}, beside {10 * usual:,} mappings", "p50 µs", many, f"beside {usual:,}", few, Limit(below=1.2)
            )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the mappings, and three short rounds: one minute")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-history.json")
    options = parser.parse_args()
    usual, rounds, blocks = (10_000, 3, 3) if options.quick else (100_000, 5, 8)
    postgres = Postgres()
    return on_postgres.run(
        postgres,
        lambda root: list(lists(root, postgres, usual, rounds, blocks)),
        options.report,
        quick=options.quick,
    )


if __name__ == "__main__":
    sys.exit(main())
