"""One of two members dies, and is replaced by the spare host c3. The scenarios use this file through a link."""

from __future__ import annotations

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.members import assert_no_trace, assert_takes_over, assert_undisturbed, removal, replace_dead_master
from support.report import Report

# Afterwards the cluster has other members.
pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]


def test_dead_member_is_replaced(cluster: Cluster, report: Report) -> None:
    replace_dead_master(cluster, report, "c3")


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
