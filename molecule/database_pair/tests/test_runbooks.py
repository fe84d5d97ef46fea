"""Runs the runbook for a cluster of two members."""

from __future__ import annotations

from support.cluster import Cluster
from support.environment import Environment
from support.report import Report
from support.runbooks import runbook


def test_runbook_does_no_harm_to_a_healthy_pair(env: Environment, cluster: Cluster, report: Report) -> None:
    standby = cluster.master_and_standby()[1]
    # Earlier faults may have used up the number of starts that systemd allows.
    env.ssh(standby, "systemctl reset-failed sso-database-clone 2>/dev/null", check=False)
    with runbook("cluster-two-members", env, report) as book:
        while book.remaining:
            book.run(standby)
    cluster.wait_until_healthy()
