"""The status warns whenever the cluster would not fail over, and promote_master.yml refuses before it moves anything."""

from __future__ import annotations

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.members import wait_until_health_is_ok
from support.waiting import wait_for

MASTER, DATABASE = "crm_resource --resource sso-master-clone", "crm_resource --resource sso-database-clone"
STATES = {
    "maintenance-mode set": ("crm_attribute --name maintenance-mode --update true", "crm_attribute --name maintenance-mode --delete"),
    "is in maintenance": ("crm_attribute --node NODE --name maintenance --update true", "crm_attribute --node NODE --name maintenance --delete"),
    "is unmanaged": (f"{MASTER} --meta --set-parameter is-managed --parameter-value false", f"{MASTER} --meta --delete-parameter is-managed"),
    "is banned from": (f"{DATABASE} --ban --promoted --node NODE", f"{DATABASE} --clear"),
    "is on standby": ("crm_standby --node NODE --update on", "crm_standby --node NODE --delete"),
}


@pytest.mark.parametrize("warning", STATES)
def test_state_that_prevents_a_failover_is_reported(warning: str, env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    begin, end = (command.replace("NODE", standby) for command in STATES[warning])
    env.ssh(master, f"{begin} && crm_resource --wait")
    try:
        health = env.host(master).run("runuser -u nobody -- ssoctl check-health")
        assert (health.rc, warning in health.stdout) == (1, True), health.stdout
        table, _key, concerns = env.run_failing_playbook("status", "-e", "sso_strict=true").text.rpartition("reasons:")
        assert warning in table and warning in concerns
        assert warning in env.run_failing_playbook("promote_master", "--check", "-e", f"sso_new_master={standby}").text
    finally:
        env.ssh(master, end)
    wait_until_health_is_ok(cluster)


def test_site_repairs_a_member_on_which_pacemaker_has_missed_the_agent(env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    env.ssh(standby, f"{MASTER} --ban --node {standby} && crm_resource --wait && rm /usr/lib/ocf/resource.d/holdfast/sso-master")
    env.ssh(standby, f"{MASTER} --refresh --node {standby} && crm_resource --wait && {MASTER} --clear")
    wait_for(lambda: "not installed" in env.ssh(master, "crm_mon --one-shot --inactive").lower(), "Pacemaker misses the agent")
    assert f"{standby} cannot take over" in env.ssh(master, "ssoctl check-health", check=False)
    assert f"{standby} cannot take over" in env.run_failing_playbook("promote_master", "-e", f"sso_new_master={standby}").text
    env.run_playbook("site")
    assert env.ssh(master, "ssoctl check-health").startswith("SSO OK")


def test_candidates_are_left_to_the_cluster(env: Environment, cluster: Cluster) -> None:
    master, standby = cluster.master_and_standby()
    candidates = env.ssh(master, "ssoctl master candidates")
    assert standby in candidates and "the cluster chooses" in candidates and "by itself" not in candidates
