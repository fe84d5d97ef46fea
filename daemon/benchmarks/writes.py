"""Compares with OpenBao the work that no cache helps with: writes, first reads, and reads from the command line.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-writes.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
import openbao  # noqa: E402
from databases import create_schema  # noqa: E402
from figures import Figure, Limit, compared_figure  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import OWN_GROUP, Server, UnixConnection, make_ready  # noqa: E402

FIELDS = [f"field{number}" for number in range(10)]
REQUESTS, COMMANDS = 240, 8
CACHE = REPOSITORY / ".cache" / "benchmarks"


@dataclass(frozen=True)
class Side:
    """A server, and how to ask it. `path` ends before the name of a secret. `commands` read the secret `0-0`."""

    socket: str
    headers: dict[str, str]
    path: str
    write_method: str
    values_member: str
    read_query: str
    commands: dict[str, list[str]]
    variables: dict[str, str]

    def write(self, names: Sequence[str], connections: int) -> float:
        bodies = (json.dumps({self.values_member: {field: os.urandom(32).hex() for field in FIELDS}}) for _ in names)
        return self._rate(
            [(self.write_method, self.path + name, body) for name, body in zip(names, bodies, strict=True)], connections
        )

    def read(self, names: Sequence[str]) -> float:
        return self._rate([("GET", self.path + name + self.read_query, None) for name in names], 1)

    def run(self, command: str) -> float:
        started = time.perf_counter()
        for _ in range(COMMANDS):
            subprocess.run(self.commands[command], env=os.environ | self.variables, check=True, capture_output=True)
        return COMMANDS / (time.perf_counter() - started)

    def _rate(self, requests: Sequence[tuple[str, str, str | None]], connections: int) -> float:
        def send(first: int) -> None:
            with contextlib.closing(UnixConnection(self.socket)) as connection:
                for method, path, body in requests[first::connections]:
                    connection.request(method, path, body, {"Content-Type": "application/json", **self.headers})
                    response = connection.getresponse()
                    content = response.read()
                    assert response.status == 200, (path, response.status, content)

        started = time.perf_counter()
        with ThreadPoolExecutor(connections) as pool:
            list(pool.map(send, range(connections)))
        return len(requests) / (time.perf_counter() - started)


@contextlib.contextmanager
def our_side(root: Path, url: str) -> Iterator[Side]:
    create_schema(url)
    server = Server(root, Authority(), "m1", url)
    try:
        make_ready(server.start())
        fields = [{"name": name, "masked": True} for name in FIELDS]
        server.ok("PUT", "/v1/applications/store", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        ssoctl = str(Path(sys.executable).with_name("ssoctl"))
        yield Side(
            socket=server.socket,
            headers={},
            path="/v1/applications/store/config/",
            write_method="PUT",
            values_member="properties",
            read_query="?reveal=true",
            commands={
                "get": [ssoctl, "config", "get", "store", "0-0", "--reveal", "--json"],
                "exec": [ssoctl, "exec", "store", "0-0", "--", "true"],
            },
            variables={"SSOD_SOCKET": server.socket},
        )
    finally:
        server.stop()


@contextlib.contextmanager
def their_side(root: Path) -> Iterator[Side]:
    """OpenBao with an audit log and a policy. Unlike in the other benchmarks, it may use all CPUs, because PostgreSQL may too."""
    root.mkdir()
    with openbao.started(CACHE, root, f'audit "file" "log" {{\n options {{\n file_path = "{root}/audit"\n }}\n}}') as bao:
        for thread in Path(f"/proc/{bao.pid}/task").iterdir():
            os.sched_setaffinity(int(thread.name), os.sched_getaffinity(0))
        bao.call("PUT", "/v1/sys/policies/acl/kv", {"policy": 'path "kv/*" { capabilities = ["create", "read", "update"] }'})
        token = bao.call("POST", "/v1/auth/token/create", {"policies": ["kv"]})["auth"]["client_token"]
        yield Side(
            socket=bao.socket,
            headers={"X-Vault-Token": token},
            path="/v1/kv/data/",
            write_method="POST",
            values_member="data",
            read_query="",
            commands=dict.fromkeys(("get", "exec"), [str(openbao.fetch(CACHE)), "kv", "get", "-format=json", "kv/0-0"]),  # noqa: RUF024
            variables={"BAO_ADDR": f"unix://{bao.socket}", "BAO_TOKEN": token},
        )


# Each row has its target, and what to measure with the names of a round. The order matters.
ROWS: dict[str, tuple[float, Callable[[Side, Sequence[str]], float]]] = {
    "create, 1 writer": (1.0, lambda side, names: side.write(names, 1)),
    "create, 8 writers": (0.7, lambda side, names: side.write([f"{name}-more" for name in names], 8)),
    "replace, 1 writer": (1.0, lambda side, names: side.write(names, 1)),
    "replace, 8 writers": (0.7, lambda side, names: side.write(names, 8)),
    "first read after a write": (1.5, Side.read),
    "`ssoctl config get`": (1.0, lambda side, _: side.run("get")),
    "`ssoctl exec`": (1.0, lambda side, _: side.run("exec")),
}


def measure(postgres: Postgres, rounds: int) -> list[Figure]:
    rates: defaultdict[tuple[str, int], list[float]] = defaultdict(list)
    with (
        tempfile.TemporaryDirectory(prefix="hf-bench-", dir="/dev/shm") as root,
        their_side(Path(root, "bao")) as theirs,
        our_side(Path(root), postgres.url()) as ours,
    ):
        for number in range(rounds):
            names = [f"{number}-{each}" for each in range(REQUESTS)]
            for title, (_, rate_of) in ROWS.items():
                for index, side in enumerate((ours, theirs)):
                    rates[title, index].append(rate_of(side, names))
    return [
        compared_figure(title, "per second", rates[title, 0], "OpenBao, audited", rates[title, 1], Limit(at_least=target))
        for title, (target, _) in ROWS.items()
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="3 rounds instead of 7")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-writes.json")
    options, postgres = parser.parse_args(), Postgres()
    return on_postgres.run(postgres, lambda _: measure(postgres, 3 if options.quick else 7), options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
