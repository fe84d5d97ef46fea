"""The active member is replaced. Both playbooks are killed after each task that changes something, and the next run goes on."""

from __future__ import annotations

import time

from support.cluster import Cluster
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.members import assert_no_trace, assert_takes_over, edit_inventory, removal
from support.report import Report
from support.snapshots import create_application, read, store


def test_replacement_is_completed_after_every_kill(env: Environment, cluster: Cluster, report: Report) -> None:
    old, began = cluster.master_and_standby()[0], time.time()
    others, points = cluster.others(old), []
    create_application(env, "s1")

    def kill_again_and_again(*command: str) -> None:
        for point in kill_until_it_finishes(env, *command, after_every_change=True):
            assert cluster.fence_actions(began) == [], point
            assert env.encryption_refusal("s1") is None, point
            store(env, "s1", f"kill-{len(points)}", point)
            points.append(point)

    kill_again_and_again(*removal(old))
    assert_no_trace(cluster, old, others)
    assert env.ssh(old, "ls /etc/corosync/authkey /etc/ssod", check=False) == ""
    edit_inventory(cluster, [*others, "c4"])
    kill_again_and_again("site")
    report.figures["kills"] = len(points)
    assert sum(point.partition(" | ")[0].count("Make Corosync read the new list") for point in points) >= 2
    assert env.run_playbook("site").changes == []
    assert_takes_over(cluster, "c4")
    assert [read(env, "c4", f"kill-{number}") for number in range(len(points))] == points
