"""The master is added to a database cluster that others manage, and nothing else in that cluster changes."""

from __future__ import annotations

import re

import pytest
from support.cluster import Cluster
from support.environment import Environment

# Afterwards the servers are configured for an external database.
pytestmark = pytest.mark.order(1)


def configuration(env: Environment) -> list[str]:
    """The words of the cluster's stored configuration, sorted. A pause that has ended leaves an empty set, which does not count."""
    return sorted(re.sub(r"<meta_attributes [^>]*/>", "", env.ssh("c1", "cibadmin --query --scope configuration")).split())


def postgresql_start_times(cluster: Cluster) -> list[str]:
    return [cluster.env.ssh(host, "sed -n 3p /var/lib/postgresql/*/main/postmaster.pid") for host in cluster.members]


def test_master_is_added_to_an_existing_cluster_without_a_restart(env: Environment, cluster: Cluster) -> None:
    cluster.wait_until_healthy()
    with_master, started = configuration(env), postgresql_start_times(cluster)
    env.run_playbook("remove_cluster_master")
    without_master = configuration(env)
    external = ["-e", "sso_database_engine=external", "-e", f"sso_database_url={env.settings('c1')['database']['url']}"]

    assert "sso-master-near-database" in env.run_playbook("site", "--check", "--diff", *external).output
    assert configuration(env) == without_master

    env.run_playbook("site", *external)
    cluster.wait_until_healthy()
    assert set(configuration(env)) == set(with_master)
    assert postgresql_start_times(cluster) == started
