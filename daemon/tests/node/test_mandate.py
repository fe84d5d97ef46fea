"""A server that loses its mandate stops acting as master at once, records this in the database, and acts again only with a
mandate.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, APP, Host, World

from ssod.core.ha.state import MASTER_LEASE_SECONDS, Mastership
from ssod.errors import ActivationRefused, NotMaster, SsodError

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def encrypt(host: Host) -> object:
    return host.encryption.encrypt(ADMIN, APP, "c", [b"value"])


async def must_wait_for_old_master(world: World, host: Host) -> bool:
    """Whether a server that is activated now must wait for the earlier master."""
    environment = host.environment.read()
    host.ha.mastership_repository.activate_master(host.node.state.server, environment.epoch, environment.current_key_id)
    return host.environment.read().earlier_master_confirmed is not None


@pytest.mark.parametrize("how", ["an encryption", "an act as master", "a check of the mandate", "a read of the database"])
def test_master_steps_down_as_soon_as_its_mandate_is_gone(run: Run, how: str) -> None:
    """It stops acting before it handles the next request. Afterwards this is in the database, and no server has to wait for it."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        sealed = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        m1.mandate.gone = True
        match how:
            case "an encryption":
                encrypt(m1)  # still allowed, because the master has only just stepped down
            case "an act as master":
                with pytest.raises(NotMaster, match="does not act as one"):
                    await m1.keyrings.serve_keyring(ADMIN, "m2", None, 0)
            case "a check of the mandate":
                await m1.ha.node_sync.handle_mandate_change()
            case _:
                await m1.ha.node_sync.sync()
        assert m1.node.state.mastership is Mastership.PASSIVE
        assert m1.encryption.decrypt(ADMIN, APP, "c", sealed) == [b"value"]
        await m1.ha.node_sync.handle_mandate_change()
        assert not await must_wait_for_old_master(world, m2)

    run(scenario)


def test_reading_the_mastership_changes_nothing(run: Run) -> None:
    """Without its mandate, a master reads as passive at once. Only an explicit check makes it step down."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        node, before = m1.node, m1.node.state
        m1.mandate.gone = True
        assert node.mastership is Mastership.PASSIVE
        node.health.summary()
        assert (node.state, node.lease.pending_step_down) == (before, None)
        assert node.recheck_mastership() is Mastership.PASSIVE
        m1.mandate.gone = False
        assert node.mastership is Mastership.PASSIVE
        assert node.lease.pending_step_down is not None

    run(scenario)


@pytest.mark.parametrize("how", ["stop", "status", "score", "peer status"])
def test_master_without_its_mandate_steps_down_before_it_reports_or_stops(run: Run, how: str) -> None:
    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.mandate.gone = True
        await {
            "stop": m1.ha.lease.release,
            "status": m1.ha.node_sync.sync_if_stale,
            "score": m1.eligibility.cluster_score,
            "peer status": lambda: m1.peer_status.local_status(ADMIN, selftest=False),
        }[how]()
        assert m1.node.state.mastership is Mastership.PASSIVE
        if how == "stop":
            assert not await must_wait_for_old_master(world, m2)

    run(scenario)


def test_master_resumes_when_it_gets_its_mandate_back(run: Run) -> None:
    """The database names it as the master all the time. The other servers are notified. One that is activated now has to wait for
    it.
    """

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        m1.mandate.gone = True
        await m1.ha.node_sync.handle_mandate_change()
        await s1.ha.fetcher.refresh()
        assert not s1.node.is_attached
        assert s1.node.health.can_encrypt  # m1 has reported that it stopped acting, so it does not count as lost
        await m1.ha.node_sync.sync()
        assert m1.node.state.mastership is Mastership.PASSIVE
        assert "no mandate was given" in m1.node.health.summary()
        m1.mandate.gone = False
        await m1.ha.node_sync.handle_mandate_change()
        assert m1.node.mastership is Mastership.ACTIVE
        for notification in m1.ha.notifier.last_broadcast.values():
            await notification
        assert s1.node.is_attached
        assert await must_wait_for_old_master(world, m2)

    run(scenario)


def test_restarted_master_without_a_mandate_withdraws_its_confirmation(run: Run) -> None:
    """The new process does not resume as master. Another server that is activated need not wait for the old process."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.close()
        restarted = world.host("m1")
        restarted.mandate.gone = True
        await restarted.ha.keyring_store.load()
        await restarted.ha.node_sync.sync()
        assert restarted.node.mastership is Mastership.PASSIVE
        assert not await must_wait_for_old_master(world, m2)

    run(scenario)


def test_an_activation_needs_the_mandate(run: Run) -> None:
    """This also holds for a dry run. All other failed conditions are reported too."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m2.mandate.gone = True
        m2.certificate_problem = "its certificate expired"
        for dry_run in (True, False):
            with pytest.raises(ActivationRefused) as refusal:
                await m2.mastership.activate(ADMIN, None, dry_run=dry_run)
            assert refusal.value.conditions == ("no mandate was given", "its certificate expired")
            assert "promote_master.yml" in str(refusal.value.next_step)
        assert m1.environment.read().master == "m1"

    run(scenario)


def test_activation_fails_if_the_mandate_is_lost_meanwhile(run: Run) -> None:
    """The database may already name this server as the master. It still does not act as master, neither now nor later."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.database.lost = True  # it cannot record its step-down, so m2 has to wait
        world.network.disconnected.add("m1")
        record = m2.audit.record

        def taken(*arguments: object, **named: object) -> None:
            record(*arguments, **named)  # type: ignore[arg-type]
            m2.mandate.gone = True

        m2.audit.record = taken  # type: ignore[method-assign]
        with pytest.raises(SsodError, match="no mandate"):
            await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert m2.node.mastership is Mastership.PASSIVE
        world.clock.seconds += MASTER_LEASE_SECONDS + 1
        await m2.ha.node_sync.sync()
        assert m2.node.mastership is Mastership.PASSIVE

    run(scenario)


def test_master_can_be_deactivated_while_the_audit_log_is_full(run: Run) -> None:
    """A deactivation does not use any secret, so a line in the journal is enough."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.audit.full = True
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (True, True)
        assert m1.environment.read().master is None
        assert any("not audited" in warning and "user:admin" in warning for warning in m1.warnings)
        assert not await must_wait_for_old_master(world, m2)

    run(scenario)


def test_master_without_a_mandate_can_be_deactivated_without_the_database(run: Run) -> None:
    """The server stops acting, and reports that the database does not know this yet. The database learns it later."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.database.lost = True
        m1.mandate.gone = True
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (True, False)
        assert m1.node.state.mastership is Mastership.PASSIVE
        with pytest.raises(NotMaster):
            m1.node.require_master()
        m1.database.lost = False
        await m1.ha.node_sync.sync()
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (True, True)
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (False, True)
        assert not await must_wait_for_old_master(world, m2)

    run(scenario)
