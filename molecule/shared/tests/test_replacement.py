"""One of two members dies, and is replaced by the spare host c3. The scenarios use this file through a link."""

from __future__ import annotations

import time

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.members import assert_no_trace, assert_takes_over, assert_undisturbed, edit_inventory, removal, replace_dead_master
from support.report import Report
from support.snapshots import create_application, drop_tables, read, store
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


def test_restore_refuses_an_inventory_that_lacks_a_member(env: Environment, cluster: Cluster) -> None:
    others = cluster.others("c3")
    edit_inventory(cluster, others)
    refused = env.run_failing_playbook("restore_database", "-e", "sso_replace_database=true")
    edit_inventory(cluster, [*others, "c3"])
    assert "c3 is a member of the cluster, and group sso_cluster lacks it" in refused.text


def test_active_member_is_retired(env: Environment, cluster: Cluster) -> None:
    others = cluster.others("c3")
    with assert_undisturbed(cluster, [*others, "s1"]):
        env.run_playbook(*removal("c3"))
        assert_no_trace(cluster, "c3", others)
        assert "no other member could take over" in env.ssh(others[0], "ssoctl check-health", check=False)


def test_database_is_restored_while_the_cluster_lacks_a_member(env: Environment, cluster: Cluster) -> None:
    (last,) = cluster.others("c3")
    edit_inventory(cluster, [last])
    create_application(env, last)
    store(env, last, "kept", "by the snapshot")
    env.ssh(last, "ssoctl snapshot create")
    drop_tables(env, last if cluster.runs_database else "db1")
    assert "the cluster lacks a member" in env.run_playbook("restore_database").text
    assert read(env, "s1", "kept") == "by the snapshot"


def test_retired_member_is_added_again(env: Environment, cluster: Cluster) -> None:
    others = cluster.members
    edit_inventory(cluster, [*others, "c3"])
    with assert_undisturbed(cluster, [*others, "s1"]):
        env.run_playbook("site", "-e", "sso_returning_server=c3")
    cluster.wait_until_healthy()
