"""Faults of the host that runs both the master and the primary of PostgreSQL, in a cluster of three."""

from __future__ import annotations

import pytest
from support import cluster_faults as faults
from support.cluster import DATABASE_CLONE, Cluster
from support.cluster_faults import Fault, assert_survives, select_faults
from support.faults import stop_replication
from support.probes import Probes
from support.report import FAULT_RUNS, Report
from support.waiting import wait_for

FAULTS = select_faults(
    faults.postgresql_killed,
    faults.postgresql_frozen,
    faults.master_moved,
    faults.disk_full,
    faults.network_cut,
    faults.two_members_rebooted,
    measured=(faults.ssod_killed, faults.ssod_frozen, faults.power_cut, faults.split_brain),
)


@pytest.mark.parametrize("fault", [*FAULTS, pytest.param(faults.all_disks_full, marks=pytest.mark.slow)])
def test_cluster_recovers_and_loses_nothing(fault: Fault, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives(fault.__name__, cluster, probes, report) as incident:
        fault(incident)


@pytest.mark.parametrize("_run", range(FAULT_RUNS))
def test_standby_that_is_behind_catches_up_before_its_promotion(_run: int, cluster: Cluster, probes: Probes, report: Report) -> None:
    env, (primary, behind) = cluster.env, cluster.master_and_standby()
    (ahead,) = set(cluster.members) - {primary, behind}
    env.ssh(primary, f"crm_resource --ban --promoted --resource {DATABASE_CLONE} --node {ahead}")
    with assert_survives("power_cut_with_a_standby_behind", cluster, probes, report) as incident:
        stop_replication(env, behind)
        incident.writer.wait_for_writes()
        incident.power("off", primary)
        wait_for(lambda: cluster.primary(behind) == behind, f"{behind} is the primary")
        assert f"received from {ahead}" in env.ssh(behind, f"journalctl --no-pager -t sso-database --since @{incident.began:.0f}")
    env.ssh(behind, f"crm_resource --clear --resource {DATABASE_CLONE}")


def test_standby_drops_an_address_that_pacemaker_does_not_know_of(cluster: Cluster) -> None:
    """`crm_resource --refresh` just before a move leaves it behind. On lo, it disturbs no other host."""
    env, (_master, standby) = cluster.env, cluster.master_and_standby()
    address = env.ssh(standby, "crm_resource --resource sso-database-address --get-parameter ip").strip()
    env.ssh(standby, f"ip address add {address} dev lo")
    wait_for(lambda: not env.ssh(standby, f"ip address show to {address}"), "the standby has dropped the address")
    cluster.wait_until_healthy()
