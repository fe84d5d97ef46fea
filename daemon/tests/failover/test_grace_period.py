"""Servers that have lost their master encrypt while a takeover is due."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, APP, Host, World
from timeline import Timeline

from ssod.core.ha import hints
from ssod.core.ha.takeover import PromotionPolicy
from ssod.errors import MasterLost, NoKeyring, Unavailable

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def make_automatic(host: Host) -> None:
    host.node.configure(host.node.settings._replace(promotion=PromotionPolicy(is_automatic=True)))


def encrypt(host: Host) -> list[str]:
    return host.encryption.encrypt(ADMIN, APP, "c", [b"value"])


async def lose_master(world: World, *others: str) -> tuple[Timeline, list[Host]]:
    """m1 is gone, the database shows that, and the others have noticed it."""
    timeline = Timeline(world)
    _, *hosts = await timeline.begin("m1", *others)
    timeline.stop("m1")
    timeline.sql("UPDATE environment SET confirmed_at = confirmed_at - 60")
    for host in hosts:
        make_automatic(host)
        await timeline.poll(host)
        await host.auto_takeover.check_master()
    return timeline, hosts


def test_servers_encrypt_and_report_the_loss_until_the_takeover_is_overdue(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, (m2, s1) = await lose_master(world, "m2", "s1")
        world.clock.seconds += 29
        for host in (m2, s1):
            assert m2.encryption.decrypt(ADMIN, APP, "c", encrypt(host)) == [b"value"]
            assert host.node.health.summary().startswith("detached: master m1 not seen for")
            assert "encrypting for up to 1 s more" in host.node.health.summary()
            metrics, _ = host.metrics.render("")
            assert b"\nssod_attached 0.0\n" in metrics
            assert b"\nssod_can_encrypt 1.0\n" in metrics
        world.clock.seconds += 2
        with pytest.raises(MasterLost) as refusal:
            encrypt(s1)
        assert refusal.value.next_step == hints.HINT_TAKEOVER_OVERDUE

    run(scenario)


def test_request_does_not_wait_for_a_frozen_master(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, (_, s1) = await lose_master(world, "m2", "s1")
        world.network.fetches.clear()
        assert await s1.encryption.keyring_for_encryption() is s1.node.keyring
        assert world.network.fetches == []

    run(scenario)


def test_server_refuses_at_once_without_a_standby(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, (s1,) = await lose_master(world, "s1")
        with pytest.raises(MasterLost) as refusal:
            encrypt(s1)
        assert refusal.value.next_step == hints.HINT_NO_STANDBY

    run(scenario)


def test_plain_server_refuses_while_takeovers_are_paused(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, (m2, s1) = await lose_master(world, "m2", "s1")
        m2.takeover_repository.pause("new switches", "user:ann", None)
        await s1.auto_takeover.check_master()
        with pytest.raises(MasterLost) as refusal:
            encrypt(s1)
        assert refusal.value.next_step == hints.HINT_TAKEOVERS_PAUSED
        m2.takeover_repository.resume(None)
        await s1.auto_takeover.check_master()
        assert s1.node.health.can_encrypt

    run(scenario)


def test_server_that_has_missed_a_rotation_refuses(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, (m2, s1) = await lose_master(world, "m2", "s1")
        world.network.disconnected.add("s1")
        await timeline.promote(m2)
        await timeline.rotate(m2)
        assert s1.node.health.can_encrypt
        await s1.ha.node_sync.sync()
        with pytest.raises(Unavailable):
            encrypt(s1)

    run(scenario)


def test_removed_server_refuses(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, (m2, s1) = await lose_master(world, "m2", "s1")
        await timeline.remove("s1", by=m2)
        await s1.ha.node_sync.sync()
        with pytest.raises(NoKeyring, match="s1 was removed"):
            encrypt(s1)

    run(scenario)


def test_restarted_standby_decrypts_and_does_not_encrypt(run: Run) -> None:
    """It cannot know how long it was away, and each restart would begin another grace period."""

    async def scenario(world: World) -> None:
        timeline, (_, s1) = await lose_master(world, "m2", "s1")
        m2 = await timeline.start("m2")
        make_automatic(m2)
        assert m2.encryption.decrypt(ADMIN, APP, "c", encrypt(s1)) == [b"value"]
        with pytest.raises(MasterLost):
            encrypt(m2)

    run(scenario)


def test_server_that_does_not_reach_the_new_master_fails_the_proof_of_a_promotion(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, (m2, s1) = await lose_master(world, "m2", "s1")
        world.network.disconnected |= {"s1", "m2"}
        await timeline.promote(m2)
        assert s1.node.health.can_encrypt
        assert (await s1.peer_status.local_status(ADMIN, selftest=True)).proved is False
        world.network.disconnected -= {"s1", "m2"}
        assert (await s1.peer_status.local_status(ADMIN, selftest=True)).proved is True

    run(scenario)
