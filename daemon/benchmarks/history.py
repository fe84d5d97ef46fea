"""Measures what the history costs on PostgreSQL: reads and writes beside release 0.2.0, and its lists at two sizes.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-history.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import OWN_GROUP, Server, make_ready  # noqa: E402

RELEASE = "9a3ff198"  # 0.2.0
BLOCK = 20  # how many requests one server gets before the other has its turn
CONFIG, MAPPING = "/v1/applications/store/config", "/v1/applications/people/mappings"

# The method, the path and the body of the request with this number.
Request = Callable[[int], tuple[str, str, object]]
REQUESTS: dict[str, tuple[Request, Limit]] = {
    "read a configuration": (lambda _: ("GET", f"{CONFIG}/read?reveal=true", None), Limit(below=1.1)),
    "create a configuration": (
        lambda n: ("PUT", f"{CONFIG}/c{n}", {"properties": {"host": "h", "password": "p"}}),
        Limit(below=1),
    ),
    "replace a configuration": (
        lambda n: ("PUT", f"{CONFIG}/in", {"properties": {"host": "h", "password": str(n)}}),
        Limit(below=1),
    ),
    "replace a mapping": (
        lambda n: ("PUT", f"{MAPPING}/user:a", {"external_id": "a", "credentials": {"password": str(n)}}),
        Limit(below=1),
    ),
}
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


class AnyVersionServer(Server):
    """Does not compare its answers with the present description of the API."""

    def call(self, method: str, path: str, body: Any = None, **options: Any) -> tuple[int, Any]:
        content = None if body is None else json.dumps(body).encode()
        response, answer = self.exchange(method, path, content, {"Content-Type": "application/json"}, **options)
        return response.status, json.loads(answer)


def unpack_release(directory: Path) -> Path:
    archive = subprocess.check_output(["git", "-C", str(REPOSITORY), "archive", RELEASE, "daemon/src"])
    subprocess.run(["tar", "-xC", str(directory)], input=archive, check=True)
    return directory / "daemon" / "src"


@contextlib.contextmanager
def server_on(root: Path, url: str, name: str, source: Path) -> Iterator[Server]:
    server = AnyVersionServer(root, Authority(), name, url)
    server.environment["PYTHONPATH"] = str(source)
    migrate = "import sys; from ssod.db.migrations import migrate; migrate(sys.argv[1])"
    subprocess.run([sys.executable, "-c", migrate, url], env=os.environ | server.environment, check=True)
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


def requests(root: Path, postgres: Postgres, rounds: int, blocks: int) -> Iterator[Figure]:
    with (
        server_on(root, postgres.url(), "present", HERE.parent / "src") as ours,
        server_on(root, postgres.url(), "released", unpack_release(root)) as earlier,
    ):
        assert "removed" not in earlier.ok("GET", "/v1/changes")["changes"][0], "the earlier ssod runs the present code"
        for name, (request, limit) in REQUESTS.items():
            log(name)
            new, old = medians([ours, earlier], request, rounds, blocks)
            yield compared_figure(name, "p50 µs", new, "0.2.0", old, limit)


def lists(root: Path, postgres: Postgres, usual: int, rounds: int, blocks: int) -> Iterator[Figure]:
    with contextlib.ExitStack() as stack:
        servers = []
        for count in (10 * usual, usual):
            log(f"filling a history of {count:,} mappings")
            url = postgres.url()
            servers.append(stack.enter_context(server_on(root, url, f"of{count}", HERE.parent / "src")))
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
        lambda root: [*requests(root, postgres, rounds, blocks), *lists(root, postgres, usual, rounds, blocks)],
        options.report,
        quick=options.quick,
    )


if __name__ == "__main__":
    sys.exit(main())
