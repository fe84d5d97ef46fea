"""A rotation never switches to a secret that a removed server may have."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import timedelta

import pytest
from simulation import ADMIN, START_TIME, Host, World
from timeline import Timeline, drain

from ssod.common.ports import MasterNoticeResult
from ssod.core.ha.ledger import Ledger, server_removal_record
from ssod.db.records import BackupRecord, ServerRecord
from ssod.errors import RotationRefused, VersionConflict
from ssod.recovery.repository import RecoveryRepository

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


async def prepare(timeline: Timeline, master: Host) -> bytes:
    """Do everything but the switch. Every running server has the next secret afterwards."""
    prepared = await master.rotation.prepare_next_secret(ADMIN)
    record = BackupRecord(prepared.next_key_id.hex() * 2, prepared.current, START_TIME, "m1:/backup", "passphrase")
    state, held = master.node.state, master.node.keyring_for_decryption().keys.keys()
    master.secret_repository.record_backup(state.server, state.epoch, record, held)
    for host in timeline.running.values():
        await timeline.poll(host)
    return prepared.next_key_id


async def assert_abandoned(timeline: Timeline, master: Host, abandoned: bytes) -> None:
    """The switch is refused, and the next rotation ends with another secret."""
    for dry_run in (True, False):
        with pytest.raises(RotationRefused, match="a removed server may have it"):
            await master.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=dry_run)
    assert (await master.rotation.progress(ADMIN)).predates_removal
    assert await timeline.rotate(master) == master.environment.read().current_key_id != abandoned
    assert not (await master.rotation.progress(ADMIN)).predates_removal


@pytest.mark.parametrize(("removed", "by"), [("s1", "m1"), ("m2", "m1"), ("m2", "s1")])
def test_removal_abandons_the_next_secret(run: Run, removed: str, by: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, *_unused = await timeline.begin("m1", "m2", "s1")
        abandoned = await prepare(timeline, m1)
        await timeline.remove(removed, by=timeline.running[by])
        await assert_abandoned(timeline, m1, abandoned)
        await timeline.settle()
        held = timeline.running[removed].node.held_key_ids
        assert abandoned.hex() in held
        assert m1.node.key_id not in held

    run(scenario)


def test_abandoned_secret_stays_until_a_prune(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2, _unused = await timeline.begin("m1", "m2", "s1")
        abandoned = await prepare(timeline, m1)
        await timeline.remove("s1", by=m1)
        timeline.stop("s1")
        await timeline.rotate(m1)
        await timeline.settle()
        assert all(abandoned.hex() in host.node.held_key_ids for host in (m1, m2))
        assert abandoned in await timeline.prune(m1)
        await timeline.settle()
        assert not any(abandoned.hex() in host.node.held_key_ids for host in (m1, m2))

    run(scenario)


def test_secret_from_after_a_removal_survives_a_restart_and_a_promotion(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, *_unused = await timeline.begin("m1", "m2", "s1")
        await timeline.remove("s1", by=m1)
        timeline.stop("s1")
        prepared = await prepare(timeline, m1)
        m2 = await timeline.start("m2")
        await timeline.promote(m2)
        assert await timeline.rotate(m2) == prepared

    run(scenario)


def test_new_master_abandons_the_secret_of_the_removed_old_one(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        abandoned = await prepare(timeline, m1)
        timeline.stop("m1")
        await timeline.promote(m2)
        await timeline.remove("m1", by=m2)
        await assert_abandoned(timeline, m2, abandoned)

    run(scenario)


def test_second_removal_of_the_same_name_counts_even_if_the_clock_has_gone_back(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _unused = await timeline.begin("m1", "s1")
        await timeline.remove("s1", by=m1)
        timeline.stop("s1")
        abandoned = await prepare(timeline, m1)
        m1.servers.enrol("s1", "s1:7443", False, START_TIME - timedelta(days=1))
        await timeline.remove("s1", by=m1)
        await assert_abandoned(timeline, m1, abandoned)

    run(scenario)


@pytest.mark.parametrize("history", ["removal", "removal and repair", "removal, rotation and repair"])
def test_restored_database_does_not_bring_the_abandoned_secret_back(run: Run, history: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _unused = await timeline.begin("m1", "s1")
        abandoned = await prepare(timeline, m1)
        night = timeline.snapshot()
        await timeline.remove("s1", by=m1)
        timeline.stop("s1")
        if "rotation" in history:
            await timeline.rotate(m1)
        timeline.restore_database(night)
        m1 = await timeline.start("m1")
        if "repair" in history:
            await m1.repair.repair(ADMIN, dry_run=False)
        await assert_abandoned(timeline, m1, abandoned)

    run(scenario)


def test_repair_brings_back_a_secret_from_before_a_removal(run: Run) -> None:
    """Values may be encrypted with it already."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _unused = await timeline.begin("m1", "s1")
        await prepare(timeline, m1)
        night = timeline.snapshot()
        current = await timeline.rotate(m1)
        await timeline.remove("s1", by=m1)
        timeline.restore_database(night)
        await m1.repair.repair(ADMIN, dry_run=False)
        assert (m1.environment.read().current_key_id, m1.node.health.can_encrypt) == (current, True)
        assert (await m1.rotation.progress(ADMIN)).predates_removal

    run(scenario)


def test_removal_that_only_another_server_knows_stops_the_switch(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2, _unused = await timeline.begin("m1", "m2", "s1")
        await prepare(timeline, m1)
        m2.ha.ledger_store.merge(Ledger(m2.node.ledger.environment, records=(server_removal_record("s1", START_TIME),)))
        with pytest.raises(RotationRefused, match="a removed server may have it"):
            await m1.rotation.switch_to_next_secret(ADMIN, ["m2", "s1"], 30, dry_run=False)
        await drain()

    run(scenario)


def test_removal_while_the_master_asks_the_servers_stops_the_switch(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await prepare(timeline, m1)
        current, notify = m1.node.key_id, world.network.notify

        async def answer_and_leave(server: ServerRecord, master: str, epoch: int, timeout: float) -> MasterNoticeResult:
            answer = await notify(server, master, epoch, timeout)
            s1.servers.remove("s1", START_TIME)
            return answer

        monkeypatch.setattr(world.network, "notify", answer_and_leave)
        with pytest.raises(VersionConflict, match="removed meanwhile"):
            await m1.rotation.switch_to_next_secret(ADMIN, [], 30, dry_run=False)
        assert m1.node.key_id == current

    run(scenario)


def test_recovery_onto_new_servers_abandons_the_next_secret(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await prepare(timeline, m1)
        keyring = m1.node.keyring_for_decryption()
        RecoveryRepository(m1.database).reset_for_new_servers(keyring, {}, lambda _old, _new, value: value, START_TIME)
        assert m1.environment.read().next_key is None

    run(scenario)
