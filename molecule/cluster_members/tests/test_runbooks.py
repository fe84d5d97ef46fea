"""The life of a database cluster: a member dies, one is retired, the cluster shrinks and grows, and then it loses most of its members."""

from __future__ import annotations

import json
import time
from contextlib import closing

import pytest
from support import faults
from support.cluster import Cluster
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.members import (
    assert_no_trace,
    assert_stay_out,
    assert_takes_over,
    assert_undisturbed,
    change_fence_password,
    edit_inventory,
    removal,
    replace_dead_master,
    wait_until_health_is_ok,
)
from support.report import Report
from support.runbooks import runbook
from support.snapshots import create_application, read, store
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
PSQL = "runuser -u postgres -- psql -XAtq -c"


def node_list(env: Environment, host: str) -> str:
    return env.ssh(host, "corosync-cmapctl nodelist; cat /etc/corosync/corosync.conf")


def test_dead_member_is_replaced(cluster: Cluster, report: Report) -> None:
    replace_dead_master(cluster, report, "c4")


def test_new_member_takes_over(cluster: Cluster) -> None:
    assert_takes_over(cluster, "c4")


def test_active_member_becomes_a_plain_server_beside_a_quorum_device(env: Environment, cluster: Cluster) -> None:
    others = cluster.others("c4")
    env.sql(others[0], "SELECT pg_create_physical_replication_slot('c4')")
    with assert_undisturbed(cluster, [*others, "s1"]):
        edit_inventory(cluster, others, plain=["c4"], devices=["q1"])
        for options in (["--check"], [], ["--limit", "c4"]):
            refusal = env.run_failing_playbook("site", *options)
            assert "c4 still runs in the cluster" in refusal.text and "remove_server.yml" in refusal.text
            assert refusal.changes == []
        assert "away from c4" in env.run_playbook(*removal("c4"), "--check").text
        assert env.master() == "c4"
        env.run_playbook(*removal("c4"))
        assert_no_trace(cluster, "c4", others)
        assert env.sql(others[0], "SELECT count(*) FROM pg_replication_slots") == "0"
        assert env.ssh("c4", "find /etc/corosync /var/l*/pacemaker -name authkey -o -name 'cib*.*' -o -name 'pe-*' -o -name '*.log*'") == ""
        assert "would end the quorum" in env.ssh(others[0], "ssoctl check-health", check=False)
        assert "would have no quorum" in env.run_failing_playbook(*removal(others[0])).text
        env.run_playbook("site", "-e", "sso_returning_server=c4")


def test_one_of_the_two_takes_over(cluster: Cluster) -> None:
    assert_takes_over(cluster, cluster.master_and_standby()[1])


def test_postgresql_with_data_of_its_own_is_refused(env: Environment, cluster: Cluster) -> None:
    members = cluster.members
    env.ssh("c5", f"systemctl start postgresql@17-main && {PSQL} 'CREATE TABLE precious AS SELECT 1'")
    edit_inventory(cluster, [*members, "c5"], plain=["c4"])
    refusal = env.run_failing_playbook("site")
    edit_inventory(cluster, members, plain=["c4"], devices=["q1"])
    assert "PostgreSQL on c5 has data of its own" in refusal.text
    assert refusal.changes == []
    assert env.ssh("c5", f"{PSQL} 'TABLE precious' && pg_dropcluster --stop 17 main && pg_createcluster --start 17 main >/dev/null") == "1\n"


def test_retired_member_comes_back_under_its_name(env: Environment, cluster: Cluster) -> None:
    members = cluster.members
    before = node_list(env, members[0])
    with assert_undisturbed(cluster, [*members, "s1"]):
        edit_inventory(cluster, [*members, "c4"])
        assert "add c4 to the cluster" in env.run_playbook("site", "--check").text
        assert node_list(env, members[0]) == before
        env.run_playbook("site")
    cluster.wait_until_healthy()
    assert env.run_playbook("site").changes == []


def test_cluster_without_most_members_is_refused_and_then_rebuilt(env: Environment, cluster: Cluster, report: Report) -> None:
    master, last = cluster.master_and_standby()
    lost = sorted(cluster.others(last))
    env.ssh("s1", "sed -i 's/^refresh_interval = .*/refresh_interval = 29/' /etc/ssod/ssod.toml && systemctl restart ssod")  # the rebuild must restart it
    create_application(env, master)
    store(env, master, "replicated", "to all")
    wait_for(lambda: env.sql(master, "SELECT bool_and(flush_lsn >= pg_current_wal_flush_lsn()) FROM pg_stat_replication") == "t", "all members have it")
    faults.stop_replication(env, last)
    store(env, master, "late", "only in the local copies")
    count = env.sql(master, "SELECT count(*) FROM config")
    wait_for(lambda: str(env.status(last)["local_copy"]["configurations"]) == count, "the local copy has it")
    env.ssh(last, "crm_attribute --name stonith-action --update off && crm_resource --wait")
    faults.record_former_client_certificate(env, lost[0])
    for host in lost:
        env.power("off", host)
    env.ssh(last, f"rm {faults.REPLICATION_SOURCE_FILE}")
    wait_for(lambda: not env.status(last)["database"]["reachable"] and "Stopped" in env.ssh(last, "crm_mon -1r"), "the database has stopped")
    for status in (env.run_playbook("status", check=False).text, env.ssh(last, "ssoctl check-health; ssoctl status", check=False)):
        assert "cluster-no-quorum.md" in status and "database-lost.md" not in status

    edit_inventory(cluster, [last, "c5", "c6"])
    for command in (["site"], removal(lost[0], is_gone=True)):
        refusal = env.run_failing_playbook(*command)
        assert "has no quorum" in refusal.text and "rebuild_cluster.yml" in refusal.text
        assert refusal.changes == []
    assert f"sso_lost_members={','.join(lost)}" in env.run_failing_playbook("rebuild_cluster", "-e", f"sso_lost_members={lost[0]}").text
    before, began = node_list(env, last), time.time()
    assert f"could still power off {last}" in env.run_failing_playbook("rebuild_cluster", "-e", f"sso_lost_members={','.join(lost)}").text
    env.run_playbook("rebuild_cluster", "--check", "-e", f"sso_lost_members={','.join(lost)} sso_server_is_gone=true")
    change_fence_password(cluster)
    assert f"with the data of {last}" in env.run_playbook("rebuild_cluster", "--check", "-e", json.dumps({"sso_lost_members": lost})).text
    assert node_list(env, last) == before

    with closing(kill_until_it_finishes(env, "rebuild_cluster", "-e", f"sso_lost_members={','.join(lost)}")) as kills:
        next(kills)
    assert "a rebuild of the cluster is not complete" in env.run_failing_playbook("site").text

    with runbook("cluster-rebuild", env, report) as book:
        book.run(last, NAME=",".join(lost))
    wait_until_health_is_ok(cluster)
    assert (read(env, "c5", "replicated"), read(env, "c5", "late")) == ("to all", "only in the local copies")
    revoked = env.api("c5", "GET", "/v1/revocations")["revocations"]
    assert len({each["key"] for each in revoked if each["name"] == lost[0]}) == 2  # as a server, and as a client
    assert cluster.fence_actions(began) == []
    with assert_undisturbed(cluster, env.servers):
        assert_stay_out(cluster, *lost)

    edit_inventory(cluster, cluster.members, plain=lost[:1])
    env.run_playbook(*removal(lost[0]))
    edit_inventory(cluster, cluster.members)
    assert env.ssh(lost[0], "ls /etc/corosync/authkey /etc/ssod /var/lib/postgresql/17/main/PG_VERSION", check=False).split() == [
        "/var/lib/postgresql/17/main/PG_VERSION"
    ]
