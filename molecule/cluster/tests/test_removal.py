"""The master is removed from the cluster and added again. The rest of the cluster is not affected."""

from __future__ import annotations

import re

import pytest
from support.cluster import Cluster
from support.environment import Environment
from support.hosts import PROJECT

pytestmark = pytest.mark.incremental


def configuration(env: Environment) -> str:
    """The cluster's stored configuration, with the newer names for roles."""
    stored = env.ssh("c1", "cibadmin --query --scope configuration")
    return stored.replace('role="Master"', 'role="Promoted"').replace('role="Slave"', 'role="Unpromoted"')


def downgrade_schema(env: Environment) -> None:
    """Make the configuration look like that of a cluster that was created with an older Pacemaker, which lacks the new names for roles."""
    cib = re.sub('validate-with="[^"]*"', 'validate-with="pacemaker-3.6"', env.ssh("c1", "cibadmin --query"))
    cib = re.sub(' epoch="([0-9]+)"', lambda epoch: f' epoch="{int(epoch[1]) + 1}"', cib, count=1)
    env.ssh("c1", "cibadmin --replace --xml-pipe", stdin=cib.encode())


@pytest.fixture(scope="module", autouse=True)
def config_with_master(env: Environment, cluster: Cluster) -> str:
    cluster.wait_until_healthy()
    return configuration(env)


@pytest.fixture
def current_settings(env: Environment) -> list[str]:
    """Options that keep a setting that another test has changed. Otherwise site.yml would restart the plain server while there is no master."""
    return ["-e", f"sso_refresh_interval={env.settings('s1')['master']['refresh_interval']}"]


def test_removal_removes_only_the_master(env: Environment) -> None:
    env.run_playbook("remove_cluster_master")
    assert "sso-master" not in configuration(env)
    assert "sso-fence-c1" in configuration(env)


def test_resource_agent_passes_ocf_tester(env: Environment) -> None:
    agent = "/usr/lib/ocf/resource.d/holdfast/sso-master"
    env.ssh("c1", f"cat >{agent} && chmod 755 {agent}", stdin=(PROJECT / "roles/cluster_master/files/sso-master").read_bytes())
    assert "passed all tests" in env.ssh("c1", f"ocf-tester -n sso-master {agent} 2>&1; rm {agent}", check=False)


def test_foreign_resource_with_one_of_our_names_is_refused(env: Environment, current_settings: list[str]) -> None:
    foreign = '<primitive id="sso-master-address" class="ocf" provider="pacemaker" type="Dummy"/>'
    env.ssh("c1", f"cibadmin --create --scope resources --xml-text '{foreign}'")
    refusal = env.run_failing_playbook("site", "--check", *current_settings)
    env.ssh("c1", f"cibadmin --delete --xml-text '{foreign}'")
    assert "existing resource of the same name" in refusal.text


def test_site_adds_the_master_again_to_an_older_schema(env: Environment, cluster: Cluster, config_with_master: str, current_settings: list[str]) -> None:
    downgrade_schema(env)
    site = env.run_playbook("site", "--diff", *current_settings)
    assert "sso-master-clone" in site.output
    assert site.changed > 0
    cluster.wait_until_healthy()
    assert sorted(configuration(env).split()) == sorted(config_with_master.split())
