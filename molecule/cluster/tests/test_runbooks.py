"""Runs the cluster's runbooks: on a healthy cluster, on one whose fence device does not answer, and on one without a quorum."""

from __future__ import annotations

from support.cluster import Cluster
from support.environment import Environment
from support.report import Report
from support.runbooks import runbook
from support.waiting import wait_for

QUORUM_DEVICE = "q1"


def has_master(env: Environment) -> bool:
    return bool(env.server("s1")["state"] == "attached")


def test_runbook_moves_the_master_of_a_healthy_cluster(env: Environment, cluster: Cluster, report: Report) -> None:
    _old, new = cluster.master_and_standby()
    with runbook("cluster", env, report) as book:
        book.run(new)
        book.run(new, HOST=new)
    assert cluster.master_and_standby()[0] == new


def test_failed_fencing_waits_until_a_person_confirms_that_the_host_is_off(env: Environment, cluster: Cluster, report: Report) -> None:
    old, new = cluster.master_and_standby()
    device = f"crm_resource --resource sso-fence-{old}"
    port = env.ssh(new, f"{device} --get-parameter ipport").strip()
    env.ssh(new, f"{device} --set-parameter ipport --parameter-value 1 2>&1")
    env.power("off", old)
    wait_for(lambda: "UNCLEAN" in env.ssh(new, "crm_mon --one-shot"), f"{old} is lost")
    wait_for(lambda: not has_master(env), "s1 reports the loss")
    assert env.encryption_refusal("s1") is None
    assert wait_for(lambda: env.encryption_refusal("s1"), "the grace period ends")["type"].endswith(":master-lost")
    with runbook("cluster-fencing-failed", env, report) as book:
        book.run(new)
        assert env.server(new)["mastership"] == "passive"
        book.run(new, HOST=old)
    wait_for(lambda: has_master(env), f"{new} is promoted")
    assert env.master() == new
    env.ssh(new, f"{device} --set-parameter ipport --parameter-value {port} 2>&1 && {device} --cleanup 2>&1")
    env.power("on", old)
    cluster.wait_until_healthy()


def test_member_without_a_quorum_continues_after_a_person_allows_it(env: Environment, cluster: Cluster, report: Report) -> None:
    left, lost = cluster.master_and_standby()
    env.power("off", QUORUM_DEVICE)
    env.power("off", lost)
    wait_for(lambda: not has_master(env), "s1 reports the loss")
    with runbook("cluster-no-quorum", env, report) as book:
        book.run(left)
        book.run(left)
        wait_for(lambda: has_master(env), f"{left} continues alone")
        env.power("on", QUORUM_DEVICE)
        # The cluster may have fenced the lost member, which also switches it on again.
        if not env.is_up(lost):
            env.power("on", lost)
        book.run(left)
    cluster.wait_until_healthy()
