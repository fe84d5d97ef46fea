"""The addresses of the cluster keep working."""

from __future__ import annotations

import pytest
from support.cluster import DATABASE_CLONE, Cluster
from support.environment import Environment
from support.team import run_refused_site_without


def test_address_follows_an_interrupted_move(env: Environment, cluster: Cluster) -> None:
    """Pacemaker makes a new plan whenever a score changes. Simulate the plan that it makes right after it has demoted the old primary."""
    old = cluster.master_and_standby()[0]
    ban = f'<rsc_location id="away" rsc="{DATABASE_CLONE}" role="Promoted" node="{old}" score="-INFINITY"/>'
    banned = env.ssh("c1", "cibadmin --query").replace("<constraints>", f"<constraints>{ban}")
    plan = env.ssh("c1", f"crm_simulate --xml-pipe --run --op-inject sso-database_demote_0@{old}=0", stdin=banned.encode())
    actions = [line.split()[1] for line in plan.partition("Transition Summary")[2].splitlines() if "sso-database-address" in line]
    assert actions[:1] == ["Move"], plan


@pytest.mark.parametrize("variable", [pytest.param("sso_cluster_link_address", marks=pytest.mark.slow), "sso_database_member_address"])
def test_ssh_aliases_do_not_become_addresses(env: Environment, variable: str) -> None:
    run = run_refused_site_without(env, variable)
    assert f"set {variable} of c1" in run.text
    assert run.changes == []
