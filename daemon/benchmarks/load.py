"""Runs h2load against a server on a unix socket. Measures how fast the server answers, and how much CPU time it needs."""

from __future__ import annotations

import dataclasses
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path

from processes import LOAD_CPU, cpu_seconds

CONNECTIONS = 8


@dataclasses.dataclass(frozen=True)
class Run:
    """`rate` is in requests per second. All others are in microseconds. `cpu` is the server's CPU time for one request."""

    rate: float
    p50: float
    p99: float
    cpu: float


@dataclasses.dataclass(frozen=True)
class Target:
    """A server on a unix socket, and the request to it: a POST with `body`, or a GET if there is none."""

    name: str
    pid: int
    socket: str
    path: str
    body: Path | None
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict)
    connections: int = CONNECTIONS


class LoadFailed(Exception):
    """The load generator is missing, or not every answer was a 2xx."""


def check_h2load() -> None:
    if shutil.which("h2load") is None:
        raise LoadFailed("h2load is missing: apt-get install nghttp2-client")
    if shutil.which("taskset") is None:
        raise LoadFailed("taskset is missing: apt-get install util-linux")


def load(target: Target, requests: int) -> Run:
    with tempfile.TemporaryDirectory(prefix="hf-load-") as directory:
        return _load(target, requests, Path(directory) / "log")


def _load(target: Target, requests: int, log: Path) -> Run:
    posted = {"content-type": "application/json"} if target.body is not None else {}
    headers = {**posted, **target.headers}
    command = ["taskset", "-c", str(LOAD_CPU), "h2load", "--h1", "-t1", f"-c{target.connections}", f"-n{requests}"]
    command += ["-B", f"unix:{target.socket}", "--log-file", str(log)]
    command += ["-d", str(target.body)] if target.body is not None else []
    command += [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    before = cpu_seconds(target.pid)
    output = subprocess.run([*command, f"http://localhost{target.path}"], check=True, capture_output=True, text=True).stdout
    cpu = cpu_seconds(target.pid) - before
    rate = re.search(r"([\d.]+) req/s", output)
    if f"status codes: {requests} 2xx" not in output or rate is None:
        raise LoadFailed(f"{target.name}, {target.path}: not every answer was a 2xx:\n{output}")
    latency = sorted(int(line.rsplit("\t", 1)[1]) for line in log.read_text().splitlines())
    return Run(float(rate[1]), latency[len(latency) // 2], latency[len(latency) * 99 // 100], cpu / requests * 1e6)


def requests_for(target: Target, seconds: float) -> int:
    """How many requests take about this time. Measuring it also warms the server up."""
    rate = load(target, 10 * CONNECTIONS).rate  # the first requests are slow, so this is only a rough estimate
    rate = load(target, max(10 * CONNECTIONS, int(rate * seconds / 4))).rate
    return max(10 * CONNECTIONS, int(rate * seconds))


def measure_interleaved(targets: list[Target], rounds: int, seconds: float) -> dict[str, list[Run]]:
    """Measure every target once in each round. So other programs on this host slow down all targets of a round in the same way."""
    counts = [requests_for(target, seconds) for target in targets]
    runs: dict[str, list[Run]] = {target.name: [] for target in targets}
    for _ in range(rounds):
        for target, count in zip(targets, counts, strict=True):
            runs[target.name].append(load(target, count))
    return runs
