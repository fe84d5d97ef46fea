"""What a server still enforces when it lacks the database or the keyring, or hears of another environment."""

from __future__ import annotations

from functools import partial

import pytest
from rights_fixtures import ANN, fill, put_application
from simulation import ADMIN, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.applications.plan import ApplicationSpec
from ssod.core.ha.ledger import Ledger
from ssod.core.rights import Withdrawal
from ssod.errors import NoKeyring, SsoDisabled
from ssod.history.repository import Entry
from ssod.mappings.service import MappingSpec


def test_each_kind_of_withdrawn_right_is_dropped_from_memory(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await fill(m1)
        await put_application(m1, "third", "user:ann")
        authorizer, policy = m1.authorizer, m1.policy
        now, earlier = Withdrawal(2**62, True), Withdrawal(1, True)
        rights = ["application/store/enabled", "application/erp", "application/third/users/user:bob", "application/unknown"]
        policy.apply_withdrawals(dict.fromkeys(rights, now) | {"application/third": earlier})
        found = [policy.cached_application(name) for name in ("store", "erp", "third")]
        assert [(each.enabled, bool(each.users)) for each in found if each] == [(False, True), (False, False), (True, True)]
        authorizer.require_sso_enabled()
        policy.apply_withdrawals({"environment/1": now})
        with pytest.raises(SsoDisabled):
            authorizer.require_sso_enabled()

    run(scenario)


def test_server_without_a_keyring_removes_no_value_that_the_history_could_not_keep(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        await fill(m1)
        world.network.disconnected.add("m1")
        s1 = await timeline.start("s1")
        without_fields = ApplicationSpec("store", "", "", (), (ANN.caller.name,), (), True, None, {})
        for request in (
            partial(s1.config_writer.delete, ADMIN, "store", "in"),
            partial(s1.mappings.delete, ADMIN, "erp", "user:ann"),
            partial(s1.mappings.put, ADMIN, "erp", MappingSpec("user:ann", "another account"), None),
            partial(s1.applications.put, ADMIN, without_fields, None, accept_loss=True),
            partial(s1.applications.delete, ADMIN, "store", with_data=True),
            partial(s1.history.rollback, ADMIN, Entry("store", "config", "in"), 1, None),
            partial(s1.application_rollback.run_page, ADMIN, "store", None, None),
        ):
            with pytest.raises(NoKeyring):
                await request(dry_run=False)

    run(scenario)


def test_ledger_of_another_environment_changes_nothing(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        before = m1.node.ledger
        assert (m1.ha.ledger_store.merge(Ledger("another", epoch=99)), m1.node.ledger) == (False, before)

    run(scenario)
