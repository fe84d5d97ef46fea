"""Faults of the active host in a cluster of two members and a quorum device."""

from __future__ import annotations

import pytest
from support import cluster_faults as faults
from support.cluster import Cluster
from support.cluster_faults import Fault, assert_survives, select_faults
from support.probes import Probes
from support.report import FAULT_RUNS, Report

FAULTS = select_faults(
    faults.ssod_killed,
    faults.ssod_frozen,
    faults.postgresql_killed,
    faults.power_cut,
    faults.network_cut,
    measured=(faults.master_moved, faults.disk_full, faults.two_members_rebooted),
)


@pytest.mark.parametrize("fault", FAULTS)
def test_cluster_recovers_and_loses_nothing(fault: Fault, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives(fault.__name__, cluster, probes, report) as incident:
        fault(incident)


@pytest.mark.parametrize("_run", range(FAULT_RUNS))
def test_split_brain_loses_nothing(_run: int, cluster: Cluster, probes: Probes, report: Report) -> None:
    """The quorum device keeps the half with the first member. So move the master to the other half, or the fault would not hit it."""
    if cluster.master_and_standby()[0] == cluster.members[0]:
        cluster.env.run_playbook("promote_master", "-e", f"sso_new_master={cluster.members[-1]}")
    with assert_survives("split_brain", cluster, probes, report) as incident:
        faults.split_brain(incident)
