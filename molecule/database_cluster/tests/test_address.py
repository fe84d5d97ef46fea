"""The address of the database follows its primary."""

from __future__ import annotations

from support.cluster import DATABASE_CLONE, Cluster
from support.environment import Environment


def test_address_follows_an_interrupted_move(env: Environment, cluster: Cluster) -> None:
    """Pacemaker makes a new plan whenever a score changes. Simulate the plan that it makes right after it has demoted the old primary."""
    old = cluster.master_and_standby()[0]
    ban = f'<rsc_location id="away" rsc="{DATABASE_CLONE}" role="Promoted" node="{old}" score="-INFINITY"/>'
    banned = env.ssh("c1", "cibadmin --query").replace("<constraints>", f"<constraints>{ban}")
    plan = env.ssh("c1", f"crm_simulate --xml-pipe --run --op-inject sso-database_demote_0@{old}=0", stdin=banned.encode())
    actions = [line.split()[1] for line in plan.partition("Transition Summary")[2].splitlines() if "sso-database-address" in line]
    assert actions[:1] == ["Move"], plan
