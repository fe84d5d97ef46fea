"""Compares ssod with the floor (floor.py) and with OpenBao, and measures how much ssod slows down pgbench.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark.json. Exit code 1: a target was
missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support")]

import database  # noqa: E402
import holdfast  # noqa: E402
import openbao  # noqa: E402
import published  # noqa: E402
from figures import Figure, Limit, compared_figure, finish, log, single_figure  # noqa: E402
from holdfast import APPLICATION, Holdfast, pid_of  # noqa: E402
from load import LoadFailed, Target, check_h2load, measure_interleaved  # noqa: E402
from openbao import OpenBao  # noqa: E402
from processes import SERVER_CPU, cpu_seconds, pin, resident_mb, running  # noqa: E402
from servers import OWN_GROUP, UnixConnection, wait_for  # noqa: E402

VALUE_BYTES = 64
BATCH = 1000
SERVERS = 50
FIELDS = 10
STORE = "store"
OUR_CONFIG = f"/v1/applications/{STORE}/config/benchmark?reveal=true"
# The same configuration through the OpenBao API, which existing programs use.
OUR_KV = f"/v1/secret/data/{STORE}/benchmark"
BAO_CONFIG = "/v1/kv/data/benchmark"
PLACE = {"application": APPLICATION, "context": "benchmark"}


@dataclass(frozen=True)
class Plan:
    """`seconds` is the length of one load, and `idle_seconds` the time without requests. `pairs` is the number of pairs of pgbench
    runs, and `pgbench_seconds` the length of each run.
    """

    rounds: int
    seconds: float
    idle_seconds: float
    pairs: int
    pgbench_seconds: float


FULL = Plan(rounds=7, seconds=2.0, idle_seconds=66.0, pairs=24, pgbench_seconds=5.0)
# The cost to the database needs many pairs, so the quick plan leaves it out.
QUICK = Plan(rounds=3, seconds=1.0, idle_seconds=10.0, pairs=0, pgbench_seconds=0.0)


@dataclass(frozen=True)
class Floor:
    pid: int
    socket: str

    def post(self, path: str, body: Any) -> Any:
        with contextlib.closing(UnixConnection(self.socket)) as connection:
            connection.request("POST", path, json.dumps(body))
            return json.loads(connection.getresponse().read())


@contextlib.contextmanager
def floor_started(root: Path) -> Iterator[Floor]:
    socket = str(root / "floor.sock")
    with running([sys.executable, str(HERE / "floor.py"), socket, str(root / "floor.log")], stdout=subprocess.PIPE) as process:
        assert process.stdout.readline(), "the floor did not start"
        pin(process.pid, SERVER_CPU)
        yield Floor(process.pid, socket)


@dataclass(frozen=True)
class Others:
    """What ssod is compared with."""

    floor: Floor
    bao: OpenBao
    audited_bao: OpenBao


class Bodies:
    """The bodies of the requests. All servers get the same values, each in its own format.

    Errors can be faster than correct answers. So this first checks that each server decrypts what it has encrypted.
    """

    def __init__(self, root: Path, ours: Holdfast, others: Others) -> None:
        self._root = root
        self._values = [base64.b64encode(os.urandom(VALUE_BYTES)).decode() for _ in range(BATCH)]
        self.ours = self._of_ssod(ours)
        self.floor = self._of_floor(others.floor)
        self.bao = self._of_openbao("bao", others.bao)
        self.audited_bao = self._of_openbao("audited", others.audited_bao)

    def _of_ssod(self, ours: Holdfast) -> dict[str, Path]:
        values = self._values
        sealed = ours.server.ok("POST", "/v1/encrypt-batch", {**PLACE, "plaintexts": values})["ciphertexts"]
        assert ours.server.ok("POST", "/v1/decrypt-batch", {**PLACE, "ciphertexts": sealed})["plaintexts"] == values
        return {
            "encrypt": self._file("ours-encrypt", {**PLACE, "plaintext": values[0]}),
            "decrypt": self._file("ours-decrypt", {**PLACE, "ciphertext": sealed[0]}),
            "encrypt-batch": self._file("ours-encrypt-batch", {**PLACE, "plaintexts": values}),
            "decrypt-batch": self._file("ours-decrypt-batch", {**PLACE, "ciphertexts": sealed}),
        }

    def _of_floor(self, floor: Floor) -> dict[str, Path]:
        sealed = {**PLACE, **floor.post("/v1/encrypt", {**PLACE, "plaintext": self._values[0]})}
        assert floor.post("/v1/decrypt", sealed)["plaintext"] == self._values[0]
        return {"encrypt": self.ours["encrypt"], "decrypt": self._file("floor-decrypt", sealed)}

    def _of_openbao(self, name: str, bao: OpenBao) -> dict[str, Path]:
        items = [{"plaintext": value} for value in self._values]
        results = bao.call("POST", "/v1/transit/encrypt/benchmark", {"batch_input": items})["data"]["batch_results"]
        sealed = [{"ciphertext": each["ciphertext"]} for each in results]
        assert bao.call("POST", "/v1/transit/decrypt/benchmark", sealed[0])["data"]["plaintext"] == self._values[0]
        return {
            "encrypt": self._file(f"{name}-encrypt", items[0]),
            "decrypt": self._file(f"{name}-decrypt", sealed[0]),
            "encrypt-batch": self._file(f"{name}-encrypt-batch", {"batch_input": items}),
            "decrypt-batch": self._file(f"{name}-decrypt-batch", {"batch_input": sealed}),
        }

    def _file(self, name: str, body: Any) -> Path:
        path = self._root / name
        path.write_text(json.dumps(body, separators=(",", ":")))
        return path


def _transit_target(name: str, bao: OpenBao, act: str, body: Path) -> Target:
    path = f"/v1/transit/{act.removesuffix('-batch')}/benchmark"
    return Target(name, bao.pid, bao.socket, path, body, {"x-vault-token": bao.token})


class Loads:
    """The servers under load, and the figures of each kind of request."""

    def __init__(self, root: Path, plan: Plan, ours: Holdfast, others: Others) -> None:
        self._plan, self._ours, self._others, self._bao = plan, ours, others, others.bao
        self._bodies = Bodies(root, ours, others)
        self._store()

    def _store(self) -> None:
        """Store the same ten values in both, with the same names."""
        values = {f"field{number}": base64.b64encode(os.urandom(VALUE_BYTES)).decode() for number in range(FIELDS)}
        master, server = self._ours.master, self._ours.server
        fields = [{"name": name, "masked": True} for name in values]
        master.ok("PUT", f"/v1/applications/{STORE}", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        master.ok("PUT", f"/v1/applications/{STORE}/config/benchmark", {"properties": values})
        assert server.ok("GET", OUR_CONFIG)["properties"] == values
        # OpenBao prepares a new KV engine in the background.
        wait_for(lambda: self._bao_accepts(values), "OpenBao stores the values")
        assert self._bao.call("GET", BAO_CONFIG)["data"]["data"] == values

    def _bao_accepts(self, values: dict[str, str]) -> bool:
        try:
            self._bao.call("POST", BAO_CONFIG, {"data": values})
        except AssertionError:
            return False
        return True

    def _ssod(self, act: str) -> Target:
        server = self._ours.server
        return Target("ssod", pid_of(server), server.socket, f"/v1/{act}", self._bodies.ours[act])

    def _openbao(self, act: str) -> Target:
        return _transit_target("openbao", self._bao, act, self._bodies.bao[act])

    def single_value(self, act: str) -> list[Figure]:
        floor = self._others.floor
        targets = [
            Target("floor", floor.pid, floor.socket, f"/v1/{act}", self._bodies.floor[act]),
            self._ssod(act),
            self._openbao(act),
            _transit_target("audited", self._others.audited_bao, act, self._bodies.audited_bao[act]),
        ]
        runs = measure_interleaved(targets, self._plan.rounds, self._plan.seconds)
        rate = {name: [run.rate for run in of] for name, of in runs.items()}
        p50 = {name: [run.p50 for run in of] for name, of in runs.items()}
        p99 = {name: [run.p99 for run in of] for name, of in runs.items()}
        cpu = {name: [run.cpu for run in of] for name, of in runs.items()}
        return [
            compared_figure(f"{act}, {VALUE_BYTES} bytes", "requests/s", rate["ssod"], "floor", rate["floor"], Limit(at_least=0.7)),
            compared_figure("", "requests/s", rate["ssod"], "OpenBao", rate["openbao"], Limit(at_least=4)),
            compared_figure("", "requests/s", rate["ssod"], "OpenBao, audited", rate["audited"]),
            compared_figure("", "p50 µs", p50["ssod"], "OpenBao", p50["openbao"]),
            compared_figure("", "p99 µs", p99["ssod"], "OpenBao", p99["openbao"]),
            compared_figure("", "server CPU µs", cpu["ssod"], "floor", cpu["floor"]),
            compared_figure("", "server CPU µs", cpu["ssod"], "OpenBao", cpu["openbao"]),
        ]

    def single_connection(self) -> list[Figure]:
        """With one connection, no two requests share a write to the audit log."""
        targets = [replace(each, connections=1) for each in (self._ssod("encrypt"), self._openbao("encrypt"))]
        runs = measure_interleaved(targets, self._plan.rounds, self._plan.seconds)
        rate = {name: [run.rate for run in of] for name, of in runs.items()}
        return [
            compared_figure(f"encrypt, {VALUE_BYTES} bytes, 1 connection", "requests/s", rate["ssod"], "OpenBao", rate["openbao"])
        ]

    def read(self) -> list[Figure]:
        """Measure reads of a whole configuration that was read before."""
        ours, bao = self._ours.server, self._bao
        runs = measure_interleaved(
            [
                Target("ssod", pid_of(ours), ours.socket, OUR_CONFIG, None),
                Target("kv", pid_of(ours), ours.socket, OUR_KV, None),
                Target("openbao", bao.pid, bao.socket, BAO_CONFIG, None, {"x-vault-token": bao.token}),
            ],
            self._plan.rounds,
            self._plan.seconds,
        )
        mine, by_kv, theirs = runs["ssod"], runs["kv"], runs["openbao"]
        name = f"read a configuration, {FIELDS} fields of {VALUE_BYTES} bytes, warm"
        kv = "OpenBao KV v2"
        return [
            compared_figure(name, "requests/s", [r.rate for r in mine], kv, [r.rate for r in theirs], Limit(at_least=5)),
            compared_figure("", "p50 µs", [r.p50 for r in mine], kv, [r.p50 for r in theirs]),
            compared_figure("", "p99 µs", [r.p99 for r in mine], kv, [r.p99 for r in theirs]),
            compared_figure("", "server CPU µs", [r.cpu for r in mine], kv, [r.cpu for r in theirs]),
            compared_figure(
                "the same, through the OpenBao API of `ssod`",
                "server CPU µs",
                [r.cpu for r in by_kv],
                "own API",
                [r.cpu for r in mine],
                Limit(below=1.2),
            ),
        ]

    def batch(self, act: str) -> list[Figure]:
        runs = measure_interleaved([self._ssod(act), self._openbao(act)], self._plan.rounds, self._plan.seconds)
        wall = {name: [run.rate * BATCH for run in of] for name, of in runs.items()}
        core = {name: [BATCH / run.cpu * 1e6 for run in of] for name, of in runs.items()}
        return [
            single_figure(f"{act}, {BATCH:,} x {VALUE_BYTES} bytes", "items/s a core", core["ssod"], Limit(at_least=150_000)),
            compared_figure("", "items/s a core", core["ssod"], "OpenBao", core["openbao"]),
            compared_figure("", "items/s", wall["ssod"], "OpenBao", wall["openbao"], Limit(at_least=1.5)),
        ]


def idle(ours: Holdfast, seconds: float) -> list[Figure]:
    """Run this after the loads, to measure the memory of a server that has been in use."""
    server, master = pid_of(ours.server), pid_of(ours.master)
    with ours.more_servers(SERVERS):
        before = cpu_seconds(server), cpu_seconds(master), time.monotonic()
        time.sleep(seconds)  # the CPU time without requests is measured, so there is no condition to wait for
        passed = time.monotonic() - before[2]
        used, master_used = cpu_seconds(server) - before[0], cpu_seconds(master) - before[1]
        attached = f"master, {SERVERS} servers attached"
        return [
            single_figure("attached server, idle", "MB resident", [resident_mb(server)], Limit(below=80)),
            single_figure("", "% of a core", [used / passed * 100], Limit(below=0.5)),
            single_figure(attached, "% of a core", [master_used / passed * 100], Limit(below=1)),
            single_figure("", "MB resident", [resident_mb(master)]),
        ]


def measure(plan: Plan, cache: Path) -> list[Figure]:
    with contextlib.ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-bench-")))
        log("starting the servers")
        others = Others(
            stack.enter_context(floor_started(root)),
            stack.enter_context(openbao.started(cache, root)),
            stack.enter_context(openbao.started_with_audit_log(cache, root / "audited")),
        )
        ours = stack.enter_context(holdfast.started(root))
        pin(pid_of(ours.server), SERVER_CPU)
        loads = Loads(root, plan, ours, others)
        figures = []
        for act in ("encrypt", "decrypt"):
            log(f"{act}, one a request")
            figures += loads.single_value(act)
            log(f"{act}, {BATCH:,} a request")
            figures += loads.batch(f"{act}-batch")
        log("encrypt, with one connection")
        figures += loads.single_connection()
        log("a configuration, one a request")
        figures += loads.read()
        log(f"idle, {plan.idle_seconds:.0f} s")
        return figures + idle(ours, plan.idle_seconds)


def measure_database(plan: Plan) -> list[Figure]:
    log(f"the cost to the database, {plan.pairs} pairs of pgbench")
    with tempfile.TemporaryDirectory(prefix="hf-bench-") as root:
        return database.cost(Path(root), SERVERS, plan.pairs, plan.pgbench_seconds)


def _exit_on_signal(number: int, _frame: object) -> None:
    raise SystemExit(128 + number)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="fewer and shorter rounds: about a minute")
    parser.add_argument("--database", action="store_true", help="the cost to the database instead")
    parser.add_argument("--report", type=Path, help="default: reports/benchmark.json; of --database: benchmark-database.json")
    parser.add_argument("--cache", type=Path, default=REPOSITORY / ".cache" / "benchmarks", help="where OpenBao's binary is kept")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, _exit_on_signal)  # raise an exception on SIGTERM, so that all started processes are ended
    try:
        check_h2load()
        plan = QUICK if options.quick and not options.database else FULL
        figures = measure_database(plan) if options.database else measure(plan, options.cache)
    except (LoadFailed, AssertionError) as error:  # AssertionError: `wait_for` waited for too long
        log(str(error))
        return 2
    except KeyboardInterrupt:
        return 130
    except Exception:
        traceback.print_exc()  # an uncaught exception would give exit code 1, which means that a target was missed
        return 2
    for each in published.regressions(figures, published.published(published.PAGE.read_text(encoding="utf-8"))):
        log(each)
    path = options.report or REPOSITORY / "reports" / ("benchmark-database.json" if options.database else "benchmark.json")
    return finish(figures, path, quick=options.quick, versions={"openbao": openbao.VERSION})


if __name__ == "__main__":
    sys.exit(main())
