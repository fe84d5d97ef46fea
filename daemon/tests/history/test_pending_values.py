"""The life of a pending value, on both engines."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta

import pytest
from history_fixtures import FIELDS, OWNER, USER, OnServers, caller, config, define, now, read, roll_back, write
from simulation import ADMIN, START_TIME, Host
from sqlalchemy import text

from ssod.core.field_dates import Dates, FieldDate
from ssod.core.generation import GenerationRule
from ssod.core.pending import Claimant
from ssod.core.restore import PENDING_STAYS, TARGET_HAS_NEWER, TARGET_STAYS
from ssod.db.records import BackupRecord
from ssod.errors import (
    ConfigNotFound,
    Forbidden,
    InvalidValue,
    PendingClaimed,
    PendingExists,
    PendingNotFound,
    RollbackRefused,
    RowNotTrusted,
    VersionConflict,
)
from ssod.pending.repository import ConfigKey

DB, PERSON, OLD = ConfigKey("store", "db"), Claimant(), {"host": "h", "password": "old"}


async def stage(host: Host, run: str | None = None, dates: Dates | None = None, key: ConfigKey = DB) -> str:
    await host.pending.stage(OWNER, key, {}, {"password": GenerationRule()}, dates or {}, run, dry_run=False)
    staged = await read(host, "db.next")
    assert staged is not None
    return staged[1]["password"]


async def activate(host: Host, claimant: Claimant = PERSON, if_version: int | None = None) -> int:
    return (await host.pending.activate(OWNER, DB, claimant, if_version, dry_run=False))[0]


def test_value_becomes_current_only_when_it_is_activated_and_is_never_used_again(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "db", OLD)
        first = await stage(s1)
        assert await read(m1, "db") == (1, OLD)
        with pytest.raises(PendingExists, match="which its target may have"):
            await stage(m1)
        assert await activate(m1) == 2
        assert (await read(m1, "db"), await read(m1, "db.next")) == ((2, OLD | {"password": first}), None)
        with pytest.raises(PendingNotFound):
            await activate(m1)
        await m1.history.undelete(OWNER, config("db.next"), dry_run=False)
        with pytest.raises(VersionConflict):
            await activate(m1)
        await m1.pending.discard(OWNER, DB, PERSON, dry_run=False)
        assert await stage(m1) != first

    on_servers(scenario)


@pytest.mark.parametrize("name", ["db", "db.next"])
def test_forged_row_is_neither_staged_nor_activated(on_servers: OnServers, name: str) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        if name == "db.next":
            await stage(m1)
        with m1.database.transaction() as connection:
            connection.execute(text("UPDATE config SET signature = NULL WHERE name = :name"), {"name": name})
        with pytest.raises(RowNotTrusted):
            await (activate(m1) if name == "db.next" else stage(m1))

    on_servers(scenario)


def test_user_of_the_application_can_take_no_step(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        await stage(m1)
        for step in (
            m1.pending.get(USER, DB),
            m1.pending.find_copies(USER, DB),
            m1.pending.stage(USER, DB, {"password": "mine"}, {}, {}, None, dry_run=True),
            m1.pending.claim(USER, DB, "run", force=True, dry_run=False),
            m1.pending.activate(USER, DB, PERSON, None, dry_run=False),
            m1.pending.discard(USER, DB, PERSON, dry_run=False),
        ):
            with pytest.raises(Forbidden):
                await step

    on_servers(scenario)


def test_claim_of_a_run_stops_a_person_and_another_run(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        await stage(m1, "run")
        for claimant in (PERSON, Claimant("other")):
            for step in (activate(m1, claimant), m1.pending.discard(OWNER, DB, claimant, dry_run=False)):
                with pytest.raises(PendingClaimed):
                    await step

    on_servers(scenario)


def test_application_rollback_does_not_replace_a_pending_value_with_an_earlier_one(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        await stage(m1)
        before = now()
        await m1.pending.discard(OWNER, DB, PERSON, dry_run=False)
        assert [each.step.action for each in (await roll_back(m1, "store", before)).entries] == ["skip"]
        password = await stage(m1, "run")
        assert [each.step.action for each in (await roll_back(m1, "store", before)).entries] == ["skip"]
        assert await read(m1, "db.next") == (2, OLD | {"password": password})

    on_servers(scenario)


def test_dry_runs_change_nothing(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        await m1.pending.stage(OWNER, DB, {"password": "new"}, {}, {}, None, dry_run=True)
        await stage(m1)
        await m1.pending.claim(OWNER, DB, "run", force=False, dry_run=True)
        await m1.pending.activate(OWNER, DB, PERSON, None, dry_run=True)
        await m1.pending.discard(OWNER, DB, PERSON, dry_run=True)
        assert ((await m1.pending.get(OWNER, DB)).claimed_by, await read(m1, "db")) == (None, (1, OLD))

    on_servers(scenario)


def test_one_of_two_runs_gets_the_claim_and_a_resumed_run_takes_it_over(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "db", OLD)
        await stage(m1)
        claims = (host.pending.claim(OWNER, DB, run, force=False, dry_run=False) for host, run in ((m1, "one"), (s1, "two")))
        assert sum(isinstance(each, PendingClaimed) for each in await asyncio.gather(*claims, return_exceptions=True)) == 1
        await m1.pending.claim(OWNER, DB, "three", force=True, dry_run=False)
        for claimant in (Claimant("one"), Claimant("two"), PERSON):
            with pytest.raises(PendingClaimed, match="user:owner has claimed"):
                await activate(m1, claimant)
            with pytest.raises(PendingClaimed):
                await m1.pending.discard(OWNER, DB, claimant, dry_run=False)
        await activate(m1, Claimant("three"))
        await stage(m1)
        with pytest.raises(PendingClaimed, match="not the one that this run has claimed"):
            await activate(m1, Claimant("three"))

    on_servers(scenario)


def test_change_in_between_is_neither_overwritten_nor_ignored(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        password = await stage(m1)
        await write(m1, "db", {"host": "other"}, merge=True)
        with pytest.raises(VersionConflict, match="is at version 2, and its pending value is for version 1"):
            await activate(m1)
        await activate(m1, if_version=2)
        assert await read(m1, "db") == (3, {"host": "other", "password": password})

    on_servers(scenario)


def test_discarded_value_can_be_brought_back_and_corrected(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        password = await stage(m1, "run")
        await m1.pending.discard(OWNER, DB, Claimant(force=True), dry_run=False)
        await m1.history.undelete(OWNER, config("db.next"), dry_run=False)
        await write(m1, "db.next", {"host": "other"}, merge=True)
        await activate(m1)
        assert await read(m1, "db") == (2, {"host": "other", "password": password})

    on_servers(scenario)


def test_what_cannot_be_staged(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        with pytest.raises(ConfigNotFound):
            await stage(m1)
        await write(m1, "db", OLD)
        with pytest.raises(InvalidValue, match="has these values already"):
            await m1.pending.stage(OWNER, DB, OLD, {}, {}, None, dry_run=False)
        await stage(m1)
        with pytest.raises(InvalidValue, match="is a pending value itself"):
            await stage(m1, key=DB.of_pending)
        await activate(m1)
        await write(m1, "db.next", OLD)
        with pytest.raises(PendingExists, match="is not a pending value"):
            await stage(m1)
        with pytest.raises(PendingNotFound):
            await m1.pending.discard(OWNER, DB, PERSON, dry_run=False)

    on_servers(scenario)


def test_duration_counts_from_the_activation(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        for dates in ({"password": FieldDate(lifetime=100)}, {}):
            await stage(m1, dates=dates)
            m1.node.clock.seconds += 1
            await activate(m1)
            notes = (await m1.configs.get(OWNER, "store", "db", reveal=False)).record.notes
            assert notes.dates == {"password": FieldDate(int(m1.node.utc_now().timestamp()) + 100, 100)}

    on_servers(scenario)


def test_claimed_value_and_its_date_outlast_a_rotation_of_the_master_secret(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "db", OLD)
        password, old_key = await stage(m1, "run", {"password": FieldDate(5)}), m1.environment.read().current_key_id
        await m1.rotation.prepare_next_secret(ADMIN)
        assert old_key is not None and m1.node.keyring is not None
        backup = BackupRecord("1" * 64, old_key, START_TIME, "m1:/backup", "passphrase")
        m1.secret_repository.record_backup("m1", m1.node.state.epoch, backup, frozenset(m1.node.keyring.keys))
        await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        await s1.ha.fetcher.refresh_now()
        batch = await m1.rotation.re_encrypt(ADMIN, None, 100)
        while batch.last is not None:
            batch = await m1.rotation.re_encrypt(ADMIN, batch.last, 100)
        assert len((await m1.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned) == 1
        await activate(m1, Claimant("run"))
        assert await read(m1, "db") == (2, OLD | {"password": password})
        assert (await m1.configs.get(OWNER, "store", "db", reveal=False)).record.notes.dates == {"password": FieldDate(5)}

    on_servers(scenario)


def test_rollback_undoes_a_changed_password_only_by_its_version_and_spares_a_pending_value(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        before = now()
        await stage(m1)
        await activate(m1)
        with pytest.raises(RollbackRefused, match="its target has a newer password"):
            await m1.history.rollback(OWNER, config("db"), None, None, dry_run=False)
        await write(m1, "db", {"host": "other"}, merge=True)
        warnings = [(await m1.history.rollback(OWNER, config("db"), to, None, dry_run=True)).step.warning for to in (2, 1)]
        assert warnings == [None, TARGET_STAYS]
        await stage(m1)
        steps = [each.step for each in (await roll_back(m1, "store", before)).entries]
        assert [(each.name, each.problem) for each in steps] == [("db", TARGET_HAS_NEWER), ("db.next", PENDING_STAYS)]

    on_servers(scenario)


def test_rollback_deletes_no_later_configuration_or_field_whose_password_a_target_has(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await define(m1, "store", fields=FIELDS[:1])
        before = now()
        await define(m1, "store")
        await write(m1, "db", OLD)
        password = await stage(m1)
        await activate(m1)
        done = await roll_back(m1, "store", before)
        assert done.problems == ["field password stays, because a target may have its password"]
        assert [(each.step.name, each.step.action) for each in done.entries] == [("db", "skip")]
        assert await read(m1, "db") == (2, OLD | {"password": password})

    on_servers(scenario)


def test_destroy_leaves_no_copy_in_the_history_of_the_pending_value(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        for _ in range(2):
            await stage(m1)
            await activate(m1)
        with pytest.raises(RollbackRefused) as refusal:
            await m1.history.destroy(OWNER, config("db"), [2], dry_run=False)
        assert "`ssoctl config destroy store db.next --version 1`, and then" in str(refusal.value.next_step)
        await m1.history.destroy(OWNER, config("db.next"), [1], dry_run=False)
        assert (await m1.history.destroy(OWNER, config("db"), [2], dry_run=False)).destroyed == [2]

    on_servers(scenario)


def test_value_that_is_pending_for_a_day_is_named_to_its_own_people(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", OLD)
        for hours, count in ((23, 0), (25, 1)):
            clock = m1.node.clock
            clock.start_time = datetime.now(UTC) - timedelta(hours=hours, seconds=clock.monotonic())
            await stage(m1)
            own, other = [await m1.pending.find_forgotten(each.caller) for each in (USER, caller("user:other"))]
            assert ([each.name for each in own.values], own.count, other.values, other.count) == (["db"] * count, count, [], count)
            await m1.pending.discard(OWNER, DB, PERSON, dry_run=False)

    on_servers(scenario)
