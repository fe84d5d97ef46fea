"""Measures snapshots of 1,000,000 mappings: their time and memory, and how much they slow down reads.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-snapshots.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import sys
import time
from collections.abc import Generator, Iterator
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import on_postgres  # noqa: E402
from figures import Figure, Limit, compared_figure, log, single_figure  # noqa: E402
from postgres import Postgres  # noqa: E402
from processes import resident_mb  # noqa: E402
from rotation import Reader, filled_server  # noqa: E402
from servers import Server  # noqa: E402
from snapshot_fixtures import places_of, set_password, unpack, with_snapshots  # noqa: E402
from waiting import wait_for  # noqa: E402

SAMPLE_EVERY = 0.2
QUIET_SECONDS = 20
MAX_UNSAVED_SECONDS = 300


@contextlib.contextmanager
def master_and_standby(root: Path, url: str, count: int) -> Iterator[Server]:
    with filled_server(root, url, count) as master:
        standby = Server(root, master.authority, "m2", url)
        standby.enrol(through=master)
        master.stop()
        try:
            for server in (standby, master):
                with_snapshots("interval = 1")(server)
                server.start()
            wait_for(lambda: master.status()["mastership"] == "active", "m1 is the master again")
            yield master
        finally:
            standby.stop()


def workers_mb(server: Server) -> list[float]:
    """The memory of each process that ssod has started."""
    assert server.process is not None
    sizes = []
    for pid in Path(f"/proc/{server.process.pid}/task/{server.process.pid}/children").read_text().split():
        with contextlib.suppress(OSError, StopIteration):  # it has just ended
            sizes.append(resident_mb(int(pid)))
    return sizes


def snapshot_starts(master: Server) -> Generator[float, None, None]:
    """Wait until the master begins its next snapshot. Only the audit log shows that, because other jobs have workers too."""
    with master.audit.open("rb") as audit:
        rest = b""
        while True:
            lines, _, rest = (rest + audit.read()).rpartition(b"\n")
            if b'"make snapshot"' in lines:
                yield time.monotonic()
            time.sleep(SAMPLE_EVERY)  # between two samples


def follow_snapshot(master: Server) -> tuple[float, float]:
    """Wait until both servers have the present snapshot. Returns the greatest memory of a worker, and the time."""
    before, largest = {each["snapshot"] for each in places_of(master).values()}, 0.0
    while len(places := places_of(master)) < 2 or any(each["snapshot"] in {None, *before} for each in places.values()):
        largest = max([largest, *workers_mb(master)])
        time.sleep(SAMPLE_EVERY)  # between two samples
    return largest, time.monotonic()


def measure(root: Path, url: str, count: int, rounds: int) -> list[Figure]:
    starts, seconds, memory, usual, during = [], [], [], [], []
    with master_and_standby(root, url, count) as master, contextlib.closing(snapshot_starts(master)) as start_times:
        for number in range(rounds):
            log(f"round {number + 1} of {rounds}")
            starts.append(next(start_times))
            with Reader(master) as busy:
                time.sleep(1)  # nothing reports that the worker has begun to read. A change just after that waits longest
                set_password(master, str(number))
                largest, ended = follow_snapshot(master)
            memory.append(largest)
            seconds.append(ended - starts[-1])
            with Reader(master) as quiet:
                time.sleep(min(QUIET_SECONDS, seconds[-1] / 2))  # the reader measures during this time
            usual.append(quiet.p99_ms())
            during.append(busy.p99_ms())
        starts.append(next(start_times))
        file = master.root / "snapshots" / places_of(master)["server m1"]["snapshot"]
        ends = [*(start + busy for start, busy in zip(starts[1:-1], seconds[1:], strict=True)), follow_snapshot(master)[1]]
        log("unpacking")
        began = time.monotonic()
        unpack(file, root / "unpacked")
        unpacked = time.monotonic() - began
    cycles = [later - earlier for earlier, later in itertools.pairwise(starts)]
    unsaved = [end - start for start, end in zip(starts, ends, strict=False)]
    shares = [100 * busy / cycle for busy, cycle in zip(seconds, cycles, strict=True)]
    return [
        single_figure(f"a snapshot of {count:,} mappings, with its copies", "s", seconds),
        single_figure("a change is unsaved for at most", "s", unsaved, Limit(below=MAX_UNSAVED_SECONDS)),
        single_figure("share of the time", "%", shares),
        compared_figure("a read of a configuration meanwhile", "p99 ms", during, "between snapshots", usual, Limit(below=2)),
        single_figure("memory of the process that makes it", "MB", memory),
        single_figure("size of the file", "MB", [file.stat().st_size / 1e6]),
        single_figure("`ssoctl snapshot unpack`", "s", [unpacked]),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the mappings: three minutes")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--sqlite", action="store_true", help="use SQLite, and not PostgreSQL")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-snapshots.json")
    options = parser.parse_args()
    postgres = Postgres()

    def measure_in(root: Path) -> list[Figure]:
        url = f"sqlite:///{root}/sso.db" if options.sqlite else postgres.url()
        return measure(root, url, 100_000 if options.quick else 1_000_000, options.rounds)

    return on_postgres.run(postgres, measure_in, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
