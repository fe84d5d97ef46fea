"""An operator has paused the cluster, and a colleague runs site.yml."""

from __future__ import annotations

import pytest
from support.cluster import DATABASE_CLONE, Cluster
from support.waiting import wait_for

STOPPED_MASTER = "crm_resource --resource sso-master-clone --meta"
UNMANAGED_DATABASE = f"crm_resource --resource {DATABASE_CLONE} --meta"


@pytest.mark.parametrize(
    ("begin", "end", "names"),
    [
        pytest.param(
            f"{STOPPED_MASTER} -p target-role -v Stopped && {UNMANAGED_DATABASE} -p maintenance -v true",
            f"{STOPPED_MASTER} -d target-role && {UNMANAGED_DATABASE} -d maintenance",
            ["sso-master-clone is disabled by its target-role", f"{DATABASE_CLONE} is unmanaged"],
            id="resources",
        ),
        pytest.param(
            "crm_attribute --name maintenance-mode --update true && crm_resource --wait && pkill -INT --oldest --exact postgres",
            "crm_attribute --name maintenance-mode --delete",
            ["the cluster has maintenance-mode set"],
            id="cluster with a stopped standby",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_site_refuses_first_and_names_the_pause(cluster: Cluster, begin: str, end: str, names: list[str]) -> None:
    env, (_master, standby) = cluster.env, cluster.master_and_standby()
    env.ssh(standby, begin)
    try:
        wait_for(lambda: all(name in env.ssh(standby, "ssoctl status", check=False) for name in names), "the status shows the pause")
        paused = env.ssh(standby, "cibadmin --query --scope configuration")
        run = env.run_failing_playbook("site")
        assert ([name for name in names if name not in run.text], run.changes) == ([], [])
        assert env.ssh(standby, "cibadmin --query --scope configuration") == paused
    finally:
        env.ssh(standby, end)
    cluster.wait_until_healthy()
