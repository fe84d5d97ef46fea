"""A member whose certificate has expired is not promoted, until site.yml has renewed the certificate."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.faults import reissue_certificate
from support.interrupts import kill_until_it_finishes
from support.waiting import wait_for

pytestmark = pytest.mark.incremental


def test_member_with_an_expired_certificate_is_not_promoted(env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    reissue_certificate(env, standby, days=-1)
    wait_for(lambda: "expired" in " ".join(env.server(standby)["unfit"]), "the member reports that its certificate has expired")
    score = f"attrd_updater --query --name master-sso-master --node {standby}"
    wait_for(lambda: 'value="-1"' in env.ssh(master, score), "the cluster does not promote it")
    assert "certificate expired" in env.run_failing_playbook("promote_master", "-e", f"sso_new_master={standby}").text


def test_site_renews_the_certificate_and_restarts_the_master_last(env: Environment, cluster: Cluster) -> None:
    master = env.master()
    epoch = env.server(master)["epoch"]
    needs_restart = env.settings("s1")["master"]["refresh_interval"] - 1
    site = env.run_playbook("site", "-e", f"sso_refresh_interval={needs_restart}")
    restarted = re.findall(r"(?m)^changed: .* => \(item=(\w+)\)", site.output.partition("Restart outdated servers")[2].partition("TASK [")[0])
    cluster.wait_until_healthy()
    assert sorted(restarted) == env.servers
    assert restarted[-1] == master
    assert (env.server(master)["mastership"], env.server(master)["epoch"]) == ("active", epoch)
    assert env.server(cluster.others(master)[0])["unfit"] == []


def test_site_only_warns_of_a_member_on_standby(env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    env.ssh(master, f"crm_standby --node {standby} --update on && crm_resource --wait")
    try:
        assert f"{standby} is on standby" in env.run_playbook("site").text
    finally:
        env.ssh(master, f"crm_standby --node {standby} --delete")
    cluster.wait_until_healthy()


def test_second_promotion_removes_the_preference_of_an_interrupted_one(env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    with closing(kill_until_it_finishes(env, "promote_master", "-e", f"sso_new_master={standby}", after_every_change=True)) as kills:
        next(kills)
    assert cluster.master_and_standby()[0] == standby
    assert "sso-master-clone is tied to one member" in env.run_playbook("status", check=False).text
    env.run_playbook("promote_master", "-e", f"sso_new_master={standby}")
    assert "cli-prefer" not in env.ssh(master, "cibadmin --query --scope constraints")
    cluster.wait_until_healthy()
