"""Upgrades a running database cluster from the previous release, while a program writes."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from support import releases
from support.cluster import Cluster
from support.cluster_faults import assert_survives, power_cut
from support.probes import running_probes
from support.report import Report
from support.writer import running_writer

pytestmark = pytest.mark.incremental
START_TIME = "sed -n 3p /var/lib/postgresql/*/main/postmaster.pid"


def test_upgrade_restarts_no_postgresql_and_loses_no_write(cluster: Cluster, report: Report, tmp_path: Path) -> None:
    env = cluster.env
    with env.using(collections=releases.from_git(releases.PREVIOUS, tmp_path).collections):
        env.run_playbook("site")
    primary, started = cluster.primary("c1"), [env.ssh(host, START_TIME) for host in cluster.members]
    with running_writer(env) as writer:
        run = env.run_playbook("site")
        cluster.wait_until_healthy()
    report.seconds("longest_pause_of_writes", writer.longest_pause())
    assert (cluster.primary("c1"), [env.ssh(host, START_TIME) for host in cluster.members]) == (primary, started)
    assert (writer.lost(env.master()), cluster.fence_actions(run.started)) == ([], [])
    assert cluster.status("c1").find("./failures/failure[@op_key='sso-database_monitor_5000']") is None
    assert "master-sso-database" not in env.ssh("c1", "cibadmin --query --scope nodes"), "an old score would move the primary after a reboot"


def test_second_run_changes_nothing(cluster: Cluster) -> None:
    run = cluster.env.run_playbook("site")
    assert run.changes == []
    assert len(re.findall(r"TASK \[holdfast.sso.(?:cluster|cluster_master|database_cluster) :", run.output)) <= 75


def test_check_mode_shows_a_new_property_of_the_cluster(cluster: Cluster) -> None:
    run = cluster.env.run_playbook("site", "--check", "--diff", "-e", '{"sso_cluster_properties": {"cluster-delay": "61s"}}')
    assert 'value="61s"' in run.output
    assert "cluster-delay" not in cluster.env.ssh("c1", "cibadmin --query --scope crm_config")


def test_upgraded_cluster_fails_over(cluster: Cluster, report: Report) -> None:
    with running_probes(cluster.env, cluster.env.servers, at_boot=True) as probes, assert_survives("power_cut", cluster, probes, report) as incident:
        power_cut(incident)
