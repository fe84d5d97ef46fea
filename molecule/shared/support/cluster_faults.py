"""The faults of a cluster's active host, and what must hold during every one of them.

Each fault begins and ends with a healthy cluster. A fault undoes only what no cluster can undo: it frees the disk space, for example.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from . import faults
from .cluster import Cluster
from .hosts import HostError
from .probes import Probes, Requests, count_lost_values
from .report import FAULT_RUNS, IS_MEASURING, Report
from .waiting import wait_for
from .writer import Writer, running_writer

POSTMASTER = "$(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)"
# During these faults, the surviving servers refuse nothing, except writes while the database moves.
LOSSES_OF_THE_MASTER = {"ssod_killed", "ssod_frozen", "power_cut", "network_cut", "split_brain"}
# With the database in the cluster, writes work again within these seconds.
WRITE_TARGETS = {"postgresql_frozen": 45, "disk_full": 30}


@dataclass
class Incident:
    """One fault in progress. The fault lists in `down` the hosts whose ssod it ends: decrypts may fail only there."""

    cluster: Cluster
    writer: Writer
    master: str
    standby: str
    began: float
    effective_at: float  # the fault has taken effect by this time
    down: list[str] = field(default_factory=list)

    def power(self, verb: str, host: str) -> None:
        """Cut the power or the network of a host."""
        self.cluster.env.power(verb, host)
        self.effective_at = time.time()
        self.down.append(host)


Fault = Callable[[Incident], None]


@contextmanager
def assert_survives(name: str, cluster: Cluster, probes: Probes, report: Report) -> Iterator[Incident]:
    """The body of this context causes a fault. The cluster must then recover, and lose no value and no decrypt on a surviving server."""
    env = cluster.env
    old, standby = cluster.master_and_standby()
    epoch = env.server(old)["epoch"]
    with running_writer(env) as writer:
        recording = probes.record()
        incident = Incident(cluster, writer, old, standby, recording.began, recording.began)
        yield incident
        for host in incident.down:
            cluster.wait_for_boot(host)
        cluster.wait_until_healthy()
        healthy_after = time.time() - recording.began
        writer.wait_for_writes()
    requests = recording.read()
    # The command that cuts the power takes a second. The host answers its probe every 0.1 s until the power is off, so its last answer
    # marks the start of the fault.
    began = max((line["answered"] for line in requests.lines[old] if line["answered"] <= incident.effective_at), default=recording.began)
    survivors = [host for host in env.servers if host not in incident.down]
    failed, lost, new = requests.failed("decrypt", survivors), count_lost_values(env, requests, survivors[-1]), env.master()
    lost += len(writer.lost(new if cluster.runs_database else env.groups["sso_database"]["hosts"][0]))
    writes_again = max(writer.seconds_until_steady(began), writer.longest_pause())
    refused, reported = requests.refused(survivors, writes=not cluster.runs_database), requests.seconds_until_grace_is_reported(survivors, began)
    figures = {
        "refused": len(refused),
        "loss_reported_seconds": reported,
        "encrypts_again_seconds": round(max(requests.seconds_until_encrypting(host, began) for host in survivors), 2),
        "writes_again_seconds": round(writes_again, 2),
        "longest_pause_of_writes_seconds": round(writer.longest_pause(), 2),
        "longest_pause_seconds": round(max(requests.longest_pause(host, began) for host in survivors), 2),
        "decrypts": requests.count("decrypt"),
        "failed_decrypts": len(failed),
        "acknowledged_lost": lost,
        "masters_at_once": requests.max_concurrent_masters(),
        "moved": f"{old} to {new}" if new != old else "no",
        "epochs": env.server(new)["epoch"] - epoch,
        "settled_after_seconds": round(healthy_after, 1),
    }
    report.add_fault(name, figures | _fencing_figures(cluster, requests, began, old, new))

    assert [action for action in cluster.fence_actions(began) if action.host in survivors] == [], "a surviving server was fenced"
    assert [host for host in survivors if len(requests.lines[host]) < healthy_after] == [], "a probe sent less than one request a second"
    assert failed == []
    assert lost == 0
    if cluster.runs_database and name in WRITE_TARGETS:
        report.check_duration(name, writes_again, WRITE_TARGETS[name])
    if name in LOSSES_OF_THE_MASTER:
        assert refused == []
    if name in {"ssod_killed", "ssod_frozen"}:  # a lost host may be replaced before a connection to it times out
        assert reported is not None
    assert requests.max_concurrent_masters() <= 1
    assert requests.epochs() == sorted(set(requests.epochs()))
    # Pacemaker remembers failures, which would influence the next fault.
    cluster.clear_failures()


def _fencing_figures(cluster: Cluster, requests: Requests, began: float, old: str, new: str) -> dict[str, float]:
    """For a lost host: when it was fenced and when its successor became active, in seconds from the fault."""
    fenced = [action.at for action in cluster.fence_actions(began) if action.host == old]
    if not fenced or new == old:
        return {}
    return {"fenced_seconds": round(fenced[0] - began, 2), "new_master_seconds": round(requests.first_claim(new, began) - began, 2)}


def select_faults(*always: Fault, measured: tuple[Fault, ...] = ()) -> list[Fault]:
    """The faults to cause. Another scenario proves those in `measured`, so they run here only with HOLDFAST_FAULT_RUNS."""
    return [*always, *(measured if IS_MEASURING else ())] * FAULT_RUNS


def ssod_killed(incident: Incident) -> None:
    faults.signal_ssod(incident.cluster.env, incident.master, "KILL")
    incident.down.append(incident.master)


def ssod_frozen(incident: Incident) -> None:
    faults.signal_ssod(incident.cluster.env, incident.master, "STOP")
    incident.down.append(incident.master)


def power_cut(incident: Incident) -> None:
    incident.power("off", incident.master)


def network_cut(incident: Incident) -> None:
    incident.power("cut", incident.master)
    assert incident.cluster.wait_for_fencing(incident.began) == incident.master


def split_brain(incident: Incident) -> None:
    """The active host and the other members cannot reach each other. Clients, fence devices and the quorum device still reach all of them."""
    cluster, others = incident.cluster, incident.cluster.others(incident.master)
    faults.blackhole(cluster.env, incident.master, others)
    incident.down.append(cluster.wait_for_fencing(incident.began))
    faults.heal(cluster.env, incident.master, others)


def two_members_rebooted(incident: Incident) -> None:
    """The cluster may fence both again as they come back. It must fence one at a time, or one could lose its power while it fences."""
    cluster = incident.cluster
    for host in (incident.master, incident.standby):
        incident.power("off", host)
    for host in incident.down:
        cluster.env.power("on", host, "--no-wait")
    for host in incident.down:
        cluster.wait_for_boot(host)
    cluster.wait_until_healthy()
    actions = [(each.host, each.action) for each in cluster.fence_actions(incident.began)]
    for index, (host, action) in enumerate(actions):
        assert action != "ForceOff" or actions[index + 1 : index + 2] == [(host, "On")], actions


def master_moved(incident: Incident) -> None:
    assert "the cluster moved" in incident.cluster.env.run_playbook("promote_master", "-e", f"sso_new_master={incident.standby}").output


def disk_full(incident: Incident) -> None:
    """Another member becomes the master, and the primary. The host recovers by itself when there is space again."""
    cluster, env = incident.cluster, incident.cluster.env

    def has_moved() -> bool:
        try:
            return env.master() != incident.master
        except HostError:
            return False

    faults.fill_disk(env, incident.master)
    wait_for(has_moved, "another member is the master")
    if cluster.runs_database:
        incident.down.append(incident.master)
        wait_for(lambda: cluster.primary(incident.standby) not in {None, incident.master}, "another member is the primary")
        incident.writer.wait_for_writes(10)
        _wait_for_full_disks(incident, [incident.master])
    faults.free_disk(env, incident.master)
    assert cluster.fence_actions(incident.began) == []


def all_disks_full(incident: Incident) -> None:
    """No member could write, so neither a failover nor fencing would help."""
    cluster, env = incident.cluster, incident.cluster.env
    for host in cluster.members:
        faults.fill_disk(env, host)
    incident.down += cluster.members
    _wait_for_full_disks(incident, cluster.members)
    wait_for(lambda: sum(not each.is_acknowledged for each in incident.writer.writes()) >= 20, "writes are refused")
    for host in cluster.members:
        faults.free_disk(env, host)
    cluster.wait_until_healthy()
    assert cluster.fence_actions(incident.began) == []


def _wait_for_full_disks(incident: Incident, hosts: list[str]) -> None:
    def are_named() -> bool:
        health = incident.cluster.env.ssh(incident.standby, "ssoctl check-health", check=False)
        return all(f"the disk of the database on {host} is full" in health for host in hosts)

    wait_for(are_named, "the status names the full disks")


def postgresql_frozen(incident: Incident) -> None:
    """Every process of the primary stops, as with a disk that hangs. The host and Pacemaker go on."""
    cluster = incident.cluster
    cluster.env.ssh(incident.master, f"kill -STOP {POSTMASTER} && pkill -STOP --parent {POSTMASTER}")
    wait_for(lambda: cluster.primary(incident.standby) not in {None, incident.master}, "another member is the primary")


def postgresql_killed(incident: Incident) -> None:
    """A PostgreSQL outside the cluster is restarted by hand."""
    env = incident.cluster.env
    host = incident.master if incident.cluster.runs_database else env.groups["sso_database"]["hosts"][0]
    env.ssh(host, f"kill -9 {POSTMASTER}")
    if not incident.cluster.runs_database:
        wait_for(lambda: not env.status(env.servers[-1])["database"]["reachable"], "a server misses the database")
        env.ssh(host, "systemctl restart 'postgresql@*'")
