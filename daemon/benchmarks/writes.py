"""Compares with OpenBao the work that no earlier read helps with: writes, first reads, and reads from the command line.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-writes.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import sys
import tempfile
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

HERE = Path(__file__).parent
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log  # noqa: E402
from postgres import Postgres  # noqa: E402
from write_sides import Side, start_holdfast, start_openbao, start_replicated_postgres  # noqa: E402

REQUESTS = 200
RAFT = "OpenBao, raft"

# Each row has its target, and what to measure with the names of a round. The order matters. A target is a ratio that this release
# holds, so a miss means a regression.
Rows = Mapping[str, tuple[float | None, Callable[[Side, Sequence[str]], float]]]
DURABLE_ROWS: Rows = {
    "create, 1 writer": (0.5, lambda side, names: side.write(names, 1)),
    "replace, 1 writer": (0.5, lambda side, names: side.write(names, 1)),
    "replace, 8 writers": (0.6, lambda side, names: side.write(names, 8)),
    "first read, on the server that wrote": (1.5, Side.read),
    "first read, on another server": (None, lambda side, names: side.read(names, 1)),
    "bulk load": (3.0, lambda side, names: side.load(names[0])),
}
MEMORY_ROWS: Rows = {
    **{f"in memory: {title}": (None, rate_of) for title, (_, rate_of) in list(DURABLE_ROWS.items())[:4]},
    "`ssoctl config get`": (1.0, lambda side, _: side.run("get")),
    "`ssoctl exec`": (1.0, lambda side, _: side.run("exec")),
}


def compare(rows: Rows, ours: Side, others: Mapping[str, Side], rounds: int) -> list[Figure]:
    """The targets are for raft."""
    rates: defaultdict[tuple[str, str], list[float]] = defaultdict(list)
    for number in range(rounds):
        log(f"round {number + 1} of {rounds}")
        names = [f"{number}-{each}" for each in range(REQUESTS)]
        for title, (_, rate_of) in rows.items():
            for name, side in {"ssod": ours, **others}.items():
                rates[title, name].append(rate_of(side, names))
    figures = []
    for title, (target, _) in rows.items():
        for name in others:
            limit = Limit(at_least=target) if target and name == RAFT else None
            figures.append(compared_figure(title, "per second", rates[title, "ssod"], name, rates[title, name], limit))
    return figures


def measure(in_memory: Postgres, rounds: int) -> list[Figure]:
    with contextlib.ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-bench-", dir="/var/tmp")))
        root.chmod(0o755)  # PostgreSQL has a user of its own
        postgres = start_replicated_postgres(stack, root)
        others = {
            RAFT: start_openbao(stack, root / "raft", 3),
            "OpenBao, PostgreSQL": start_openbao(stack, root / "pg", 2, postgres),
        }
        figures = compare(DURABLE_ROWS, start_holdfast(stack, root, postgres, "m1", "m2"), others, rounds)
    with contextlib.ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-bench-", dir="/dev/shm")))
        others = {RAFT: start_openbao(stack, root / "raft", 1)}
        return figures + compare(MEMORY_ROWS, start_holdfast(stack, root, in_memory, "m1"), others, rounds)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="3 rounds instead of 7")
    parser.add_argument("--report", type=Path, default=HERE.parents[1] / "reports" / "benchmark-writes.json")
    options, postgres = parser.parse_args(), Postgres()
    return on_postgres.run(postgres, lambda _: measure(postgres, 3 if options.quick else 7), options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
