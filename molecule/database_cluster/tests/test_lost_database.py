"""The cluster's database has lost all tables, on every member."""

from __future__ import annotations

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.snapshots import create_application, drop_tables, read, store


@pytest.mark.slow
def test_database_of_the_cluster_is_refilled(env: Environment, cluster: Cluster) -> None:
    master = cluster.master_and_standby()[0]
    create_application(env, master)
    store(env, master, "kept", "by the snapshot")
    env.ssh(master, "ssoctl snapshot create")
    drop_tables(env, master)
    env.run_playbook("restore_database")
    assert {read(env, host, "kept") for host in env.servers} == {"by the snapshot"}
    assert cluster.master_and_standby()[0] == master
