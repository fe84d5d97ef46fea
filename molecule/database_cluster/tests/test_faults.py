"""Faults of the host that runs both the master and the primary of PostgreSQL, in a cluster of three."""

from __future__ import annotations

import pytest
from support import cluster_faults as faults
from support.cluster import Cluster
from support.cluster_faults import Fault, Incident, assert_survives, select_faults
from support.faults import REPLICATION_SOURCE_FILE, stop_replication
from support.probes import Probes
from support.report import FAULT_RUNS, Report
from support.waiting import wait_for

FAULTS = select_faults(
    faults.postgresql_killed,
    faults.master_moved,
    faults.disk_full,
    faults.network_cut,
    faults.two_members_rebooted,
    measured=(faults.ssod_killed, faults.ssod_frozen, faults.power_cut, faults.split_brain),
)


@pytest.mark.parametrize("fault", FAULTS)
def test_cluster_recovers_and_loses_nothing(fault: Fault, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives(fault.__name__, cluster, probes, report) as incident:
        fault(incident)


def best_standby(incident: Incident) -> str:
    """The standby that Pacemaker would promote now."""
    score = "crm_attribute --name master-sso-database --lifetime forever --query --quiet --node "
    return max(incident.cluster.others(incident.master), key=lambda host: int(incident.cluster.env.ssh(host, score + host).strip()))


def lose_primary_while_the_best_standby_is_behind(incident: Incident) -> bool:
    """Returns False if the primary lowered the standby's score just before the power cut, so that the other standby was promoted."""
    cluster, env, behind = incident.cluster, incident.cluster.env, best_standby(incident)
    stop_replication(env, behind)
    env.sql(incident.master, "SELECT pg_logical_emit_message(true, 'test', 'acknowledged by the other')")
    incident.power("off", incident.master)
    wait_for(lambda: cluster.primary(behind) not in {None, incident.master}, "another member is the primary")
    if "received from" in env.ssh(behind, f"journalctl --no-pager -t sso-database --since @{incident.began:.0f}"):
        return True
    assert cluster.primary(behind) != behind, "a standby was promoted without the data that the other one had"
    env.ssh(behind, f"rm -f {REPLICATION_SOURCE_FILE}")
    env.sql(behind, "SELECT pg_reload_conf()")
    return False


@pytest.mark.parametrize("_run", range(FAULT_RUNS))
def test_standby_that_is_behind_catches_up_before_its_promotion(_run: int, cluster: Cluster, probes: Probes, report: Report) -> None:
    """The test cannot choose when the primary updates the scores. So it cuts the power again if it has missed the case. Every cut is checked."""
    for _cut in range(4):
        with assert_survives("power_cut_with_a_standby_behind", cluster, probes, report) as incident:
            has_caught_up = lose_primary_while_the_best_standby_is_behind(incident)
        if has_caught_up:
            break
    assert has_caught_up


def test_standby_drops_an_address_that_pacemaker_does_not_know_of(cluster: Cluster) -> None:
    """`crm_resource --refresh` just before a move leaves it behind. On lo, it disturbs no other host."""
    env, (_master, standby) = cluster.env, cluster.master_and_standby()
    address = env.ssh(standby, "crm_resource --resource sso-database-address --get-parameter ip").strip()
    env.ssh(standby, f"ip address add {address} dev lo")
    wait_for(lambda: not env.ssh(standby, f"ip address show to {address}"), "the standby has dropped the address")
    cluster.wait_until_healthy()
