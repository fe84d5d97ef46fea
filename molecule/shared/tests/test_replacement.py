"""One of two members dies, and is replaced by the spare host c3. The scenarios use this file through a link."""

from __future__ import annotations

import time

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.members import assert_no_trace, assert_takes_over, assert_undisturbed, removal, replace_dead_master
from support.report import Report
from support.waiting import wait_for

# Afterwards the cluster has other members.
pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]


def test_dead_member_is_replaced(env: Environment, cluster: Cluster, report: Report) -> None:
    """The dead member then runs its cluster during the next tests, as one without the guard would."""
    dead = replace_dead_master(cluster, report, "c3")
    log = f"journalctl --since @{time.time():.0f} -u corosync-qnetd"
    env.ssh(dead, "rm /usr/local/lib/holdfast/sso-cluster-guard && systemctl reset-failed && systemctl start corosync-qdevice pacemaker")
    wait_for(lambda: "certificate" in env.ssh("q1", log), "the quorum device and it distrust each other")
    assert env.address(dead) + ":" not in env.ssh("q1", "corosync-qnetd-tool -l")


def test_new_member_takes_over(cluster: Cluster) -> None:
    assert_takes_over(cluster, "c3")


def test_active_member_is_retired_and_added_again(env: Environment, cluster: Cluster) -> None:
    others = cluster.others("c3")
    with assert_undisturbed(cluster, [*others, "s1"]):
        env.run_playbook(*removal("c3"))
        assert_no_trace(cluster, "c3", others)
        assert "no other member could take over" in env.ssh(others[0], "ssoctl check-health", check=False)
        env.run_playbook("site")
    cluster.wait_until_healthy()
