"""Cuts the power of members at a chosen step of a promotion. It watches their disks from outside, because a step lasts only milliseconds."""

from __future__ import annotations

import enum
import logging
import os
import signal
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from hosts import machines

from .cluster import Cluster
from .waiting import wait_for

STAYS_OUT = "var/tmp/stays-out"
DROP_INS = [f"/etc/systemd/system/{unit}.service.d/stays-out.conf" for unit in ("corosync", "pacemaker")]

log = logging.getLogger(__name__)


class Step(enum.Enum):
    RESERVED = "a member has reserved the new timeline"
    BEGUN = "the candidate has begun the new timeline"
    COMPLETE = "the candidate is the primary, and no standby follows it yet"


class PowerCuts:
    """A member whose power was cut is `out`. Its fence device switches it on again, but it stays out of the cluster until `bring_back`."""

    def __init__(self, cluster: Cluster) -> None:
        self.env, self.members = cluster.env, cluster.members
        self.out: set[str] = set()
        self._latest = self._highest_timeline()

    def _root(self, host: str) -> Path:
        return self.env.state / "hosts" / host / "root"

    def _data(self, host: str) -> Path:
        return next(self._root(host).glob("var/lib/postgresql/*/main"), Path("/nonexistent"))  # a new copy replaces the directory

    def timeline(self, host: str) -> int:
        """The latest timeline whose history the member has."""
        with suppress(FileNotFoundError):
            return max((int(file.stem, 16) for file in self._data(host).glob("pg_wal/*.history") if b"\t" in file.read_bytes()), default=1)
        return 0

    def _reserved(self, host: str) -> int:
        return max((int(path.parent.name.rpartition("_")[2]) for path in self._data(host).glob("pg_replslot/sso_timeline_*[0-9]/state")), default=0)

    def _highest_timeline(self) -> int:
        return max(max(self.timeline(host), self._reserved(host)) for host in self.members)

    def _has_reached(self, host: str, step: Step) -> bool:
        if step is Step.RESERVED:
            return max(self._reserved(host), self.timeline(host)) > self._latest
        return self.timeline(host) > self._latest and (step is Step.BEGUN or not self._reserved(host))

    def cut(self, hosts: Iterable[str]) -> None:
        hosts = list(hosts)
        first_processes = [machines.leader(self._root(host)) for host in hosts]
        for process in filter(None, first_processes):
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        for host in hosts:
            (self._root(host) / STAYS_OUT).touch()
        for host in hosts:
            self.env.power("off", host)
        self.out.update(hosts)
        self._latest = self._highest_timeline()
        log.info("power cut on %s; timelines: %s", ", ".join(hosts), {host: self.timeline(host) for host in self.members})

    def cut_at(self, step: Step, delay: float = 0) -> str:
        """Cut the power of the first member that reaches this step of the next promotion, `delay` seconds later. Returns its name."""
        running = [host for host in self.members if host not in self.out]
        first_processes: dict[str, int | None] = {}

        def find_member() -> str | None:
            for host in running:  # look these up in advance, because that takes longer than a step
                if not Path(f"/proc/{first_processes.get(host)}").exists():
                    first_processes[host] = machines.leader(self._root(host))
            return next((host for host in running if self._has_reached(host, step)), None)

        host = wait_for(find_member, step.value, interval=0.01)
        time.sleep(delay)  # chooses the moment of the cut
        if process := first_processes[host]:
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        self.cut([host])
        return host

    def bring_back(self, hosts: Iterable[str]) -> None:
        for host in sorted(self.out.intersection(hosts)):
            (self._root(host) / STAYS_OUT).unlink()
            self.env.power("off", host)
            self.env.power("on", host, "--no-wait")
            self.out.remove(host)
            log.info("%s boots", host)


@contextmanager
def power_cuts(cluster: Cluster) -> Iterator[PowerCuts]:
    """Begins and ends with a healthy cluster. Nobody helps it in between."""
    env = cluster.env
    cluster.wait_until_healthy()
    for host in cluster.members:
        for file in DROP_INS:
            env.ssh(host, f"install -D -m 644 /dev/stdin {file}", stdin=f"[Unit]\nConditionPathExists=!/{STAYS_OUT}\n".encode())
    cuts = PowerCuts(cluster)
    yield cuts
    cuts.bring_back(cluster.members)
    cluster.wait_until_healthy()
    for host in cluster.members:
        env.ssh(host, f"rm {' '.join(DROP_INS)} && systemctl daemon-reload")
