"""Rotation among servers in one event loop: no request is refused, no server is left behind by accident, and any master can
continue it.
"""

from __future__ import annotations

import sqlite3
from collections.abc import Awaitable, Callable
from datetime import timedelta

import pytest
from simulation import ADMIN, APP, NOBODY, START_TIME, Host, World
from sqlalchemy import delete

from ssod.applications.config_repository import ConfigRepository
from ssod.core.crypto.envelope import read_envelope_key_id
from ssod.db import schema as t
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import BackupRecord
from ssod.errors import DatabaseUnavailable, Forbidden, NotMaster, RotationRefused, ServerNotFound, StaleMasterSecret
from ssod.rotation.service import UNKNOWN_AGE, SecretKeptFromPrune
from ssod.schemas.applications import Field

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def record_backup(master: Host) -> None:
    """Record a verified backup of everything that the master holds."""
    keyring, environment = master.node.keyring, master.environment.read()
    assert keyring is not None
    assert environment.current_key_id is not None
    record = BackupRecord("b" * 64, environment.current_key_id, START_TIME, "m1:/backup", "passphrase")
    master.secret_repository.record_backup(master.node.state.server, master.node.state.epoch, record, frozenset(keyring.keys))


async def rotate(master: Host, *others: Host) -> bytes:
    """Rotate the secret, but do not re-encrypt the values. Returns the new current key."""
    prepared = await master.rotation.prepare_next_secret(ADMIN)
    record_backup(master)
    assert (await master.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)).changed
    for host in others:
        await host.ha.fetcher.refresh_now()
    return prepared.next_key_id


async def write_config(host: Host, name: str, value: str, version: int = 0) -> None:
    await host.config_writer.put(ADMIN, "app", name, {"x": value}, WriteOptions(version), dry_run=False)


async def read_config(host: Host, name: str) -> str:
    return (await host.configs.get(ADMIN, "app", name, reveal=True)).properties["x"]


async def create_application(master: Host, *others: Host) -> None:
    master.application_repository.put(APP._replace(fields=(Field("x"),)), 1)
    with master.database.transaction() as connection:
        connection.execute(delete(t.old_version))  # these tests count only values, not the replaced definition
    for host in (master, *others):
        await host.policy.reload()


def test_every_server_decrypts_old_values_after_a_rotation(run: Run) -> None:
    """This includes values that programs store themselves, which are not re-encrypted. New values use the new secret."""

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        (kept,) = s1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        next_key = await rotate(m1, m2, s1)
        for host in (m1, m2, s1):
            assert host.node.key_id == next_key.hex()
            assert host.node.health.can_encrypt
            assert host.encryption.decrypt(ADMIN, APP, "c", [kept]) == [b"value"]
        sealed = m2.sealed_keyring()
        assert sealed is not None
        assert (sealed.current.id, len(sealed.keys)) == (next_key, 2)

    run(scenario)


def test_next_secret_is_not_used_before_the_switch(run: Run) -> None:
    """All keyrings contain it, but no server uses it. Preparing again creates no other secret."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        current = m1.node.key_id
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        await s1.ha.fetcher.refresh_now()
        for host in (m1, s1):
            assert host.node.key_id == current
            assert prepared.next_key_id.hex() in host.node.held_key_ids
        assert await m1.rotation.prepare_next_secret(ADMIN) == prepared._replace(changed=False)

    run(scenario)


@pytest.mark.parametrize("who", ["s1 is cut off", "m2 has no sealed copy", "no backup"])
def test_switch_is_refused_if_a_server_or_the_backup_is_not_ready(run: Run, who: str) -> None:
    """The error names the server or the missing backup, and nothing changes. Afterwards the switch succeeds."""

    async def scenario(world: World) -> None:
        m1, m2, _ = await world.servers("m1", "m2", "s1")
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        if who != "no backup":
            record_backup(m1)
        if who == "s1 is cut off":
            world.network.disconnected.add("s1")
        if who == "m2 has no sealed copy":
            await m2.ha.fetcher.refresh_now()
            m2.node.seal.set_key_id(None)
        with pytest.raises(RotationRefused) as refusal:
            await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        (condition,) = refusal.value.conditions
        assert condition.startswith(who.split(maxsplit=1)[0])
        assert m1.node.key_id == prepared.current.hex() == m1.environment.read().current_key_id.hex()  # type: ignore[union-attr]
        world.network.disconnected.clear()
        record_backup(m1)
        await m2.ha.keyring_store.refresh_sealed_copy()
        assert (await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)).changed

    run(scenario)


def test_switch_can_leave_a_named_server_behind(run: Run) -> None:
    """This server has the old secret until it reaches the master. Only enrolled servers can be named."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        world.network.disconnected.add("s1")
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        record_backup(m1)
        with pytest.raises(ServerNotFound, match="s9"):
            await m1.rotation.switch_to_next_secret(ADMIN, ["s9"], 1, dry_run=False)
        assert (await m1.rotation.switch_to_next_secret(ADMIN, ["s1"], 1, dry_run=True)).changed
        assert m1.node.key_id == prepared.current.hex()
        assert (await m1.rotation.switch_to_next_secret(ADMIN, ["s1"], 1, dry_run=False)).current == prepared.next_key_id
        assert s1.node.key_id == prepared.current.hex()
        await s1.ha.fetcher.refresh_now()
        assert s1.node.key_id == prepared.next_key_id.hex()

    run(scenario)


def test_a_server_learns_of_the_switch_from_the_database(run: Run) -> None:
    """This also works if the master is lost right after the switch, because the server already has the new secret."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        record_backup(m1)
        await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        world.network.disconnected.add("m1")
        await s1.ha.node_sync.sync()
        assert s1.node.key_id == prepared.next_key_id.hex()
        assert s1.node.keyring is not None
        assert s1.node.keyring.backed_up

    run(scenario)


def test_outdated_master_does_not_return_servers_to_the_old_secret(run: Run) -> None:
    """The master's keyring still has the old secret as the current one, but the database decides."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        before = m1.node.keyring
        assert before is not None
        next_key = await rotate(m1, s1)
        held = m1.node.keyring
        assert held is not None
        m1.node.keyring_holder.set_keyring(held.with_current_secret(before.current.id).with_backed_up_flag(True))
        await s1.ha.fetcher.fetch(s1.node.view.enrolled["m1"], 0)
        assert s1.node.key_id == next_key.hex()

    run(scenario)


def test_write_during_a_rotation_is_retried_with_the_new_secret(run: Run) -> None:
    """A server that has missed the switch first encrypts with the old secret. The database refuses this, and the server encrypts
    again with the new one.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        next_key = await rotate(m1)
        assert s1.node.key_id != next_key.hex()
        await write_config(s1, "in", "value")
        assert read_envelope_key_id(ConfigRepository(m1.database).get_config("app", "in").record.envelopes["x"]) == next_key
        assert await read_config(m1, "in") == "value"

    run(scenario)


def test_write_fails_if_the_server_cannot_get_the_new_secret(run: Run) -> None:
    """The server does not retry for ever."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        world.network.disconnected.add("s1")
        await m1.rotation.prepare_next_secret(ADMIN)
        record_backup(m1)
        await m1.rotation.switch_to_next_secret(ADMIN, ["s1"], 1, dry_run=False)
        before = s1.node.keyring
        assert before is not None

        async def stay(*, join: bool = False) -> None:
            s1.node.keyring_holder.set_keyring(before)

        s1.ha.fetcher.refresh = stay  # type: ignore[method-assign]
        with pytest.raises(StaleMasterSecret):
            await write_config(s1, "in", "value")

    run(scenario)


@pytest.mark.quick
def test_re_encrypted_values_stay_readable(run: Run) -> None:
    """The old values are re-encrypted in batches of one. A second run finds nothing."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        for name in ("a", "b", "c"):
            await write_config(s1, name, f"value of {name}")
        next_key = await rotate(m1, s1)
        assert (await m1.rotation.progress(ADMIN)).remaining == 3
        last = None
        for _ in range(3):
            batch = await m1.rotation.re_encrypt(ADMIN, last, 1)
            assert batch.re_encrypted == 1
            last = batch.last
        assert (await m1.rotation.re_encrypt(ADMIN, last, 1)).last is None
        progress = await m1.rotation.progress(ADMIN)
        assert (progress.remaining, progress.counts) == (0, {next_key: 3})
        for host in (m1, s1):
            assert [await read_config(host, name) for name in ("a", "b", "c")] == ["value of a", "value of b", "value of c"]

    run(scenario)


def test_re_encryption_skips_and_reports_a_damaged_value(run: Run) -> None:
    """All other values are re-encrypted, and the secret of this value is not deleted."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        for name in ("a", "b"):
            await write_config(s1, name, "value")
        with sqlite3.connect(world.root / "sso.db") as database:
            database.execute("UPDATE config_value SET envelope = x'01' WHERE name = 'a'")
        await rotate(m1, s1)
        batch = await m1.rotation.re_encrypt(ADMIN, None, 100)
        assert (batch.re_encrypted, [place.owner for place in batch.damaged], m1.re_encryption_counter.damaged) == (1, ["a"], 1)
        assert (await m1.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned == []
        assert ("user:admin", "re-encrypt values", "app/a/x", "ciphertext-rejected") in m1.audit.lines

    run(scenario)


def test_status_names_an_unfinished_rotation_and_its_command(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        await write_config(m1, "a", "value")
        assert "rotation" not in m1.node.health.summary()
        await m1.rotation.prepare_next_secret(ADMIN)
        await s1.ha.fetcher.refresh_now()
        for host in (m1, s1):
            assert "unfinished, because the next secret is not in use yet: run rotate_secret.yml" in host.node.health.summary()
        await rotate(m1, s1)
        await m1.re_encryption_counter.recount()
        assert "unfinished, because some values are still under a retired secret: run" in m1.node.health.summary()
        await m1.rotation.re_encrypt(ADMIN, None, 100)
        assert "rotation" not in m1.node.health.summary() + s1.node.health.summary()

    run(scenario)


def test_master_counts_the_values_left_to_re_encrypt(run: Run) -> None:
    """The master updates the number with each step, and reads the database only at the beginning. Other servers do not report
    it.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        for name in ("a", "b", "c"):
            await write_config(s1, name, "value")
        await m1.re_encryption_counter.recount()
        assert (m1.re_encryption_counter.phase, m1.re_encryption_counter.remaining) == ("idle", 0)
        await m1.rotation.prepare_next_secret(ADMIN)
        assert m1.re_encryption_counter.phase == "prepared"
        record_backup(m1)
        await m1.ha.node_sync.sync()
        assert m1.re_encryption_counter.phase == "backed_up"
        await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        assert (await m1.rotation.progress(ADMIN)).remaining == m1.re_encryption_counter.remaining == 3
        await m1.rotation.re_encrypt(ADMIN, None, 2)
        assert (m1.re_encryption_counter.phase, m1.re_encryption_counter.remaining, m1.re_encryption_counter.re_encrypted) == (
            "re_encrypting",
            1,
            2,
        )
        await m1.rotation.re_encrypt(ADMIN, None, 2)
        assert (m1.re_encryption_counter.phase, m1.re_encryption_counter.remaining, m1.re_encryption_counter.re_encrypted) == (
            "idle",
            0,
            3,
        )
        await s1.re_encryption_counter.recount()
        assert (s1.re_encryption_counter.phase, s1.re_encryption_counter.remaining, s1.re_encryption_counter.re_encrypted) == (
            None,
            None,
            0,
        )

    run(scenario)


def test_new_master_counts_the_values_left_by_an_unfinished_rotation(run: Run) -> None:
    """The master counts by itself. The result includes a batch that ends during the count."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        await create_application(m1, m2)
        for name in ("a", "b"):
            await write_config(m1, name, "value")
        await rotate(m1, m2)
        await m1.rotation.re_encrypt(ADMIN, None, 1)
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert m2.re_encryption_counter.remaining is None
        await m2.re_encryption_counter.recount()
        assert (m2.re_encryption_counter.phase, m2.re_encryption_counter.remaining) == ("re_encrypting", 1)
        current = m2.environment.read().current_key_id
        assert current is not None
        await m2.rotation.re_encrypt(ADMIN, None, 1)
        m2.re_encryption_counter.set_remaining(current, 1, 0)  # this count began before the batch and ends after it
        assert m2.re_encryption_counter.remaining == 0

    run(scenario)


def test_new_master_continues_a_rotation(run: Run) -> None:
    """The new master has the next secret, and switches to it. The old master comes back as a server that has it too."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        await m2.ha.fetcher.refresh_now()
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert await m2.rotation.prepare_next_secret(ADMIN) == prepared._replace(changed=False)
        record_backup(m2)
        await m2.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        await m1.ha.fetcher.refresh_now()
        assert m1.node.key_id == m2.node.key_id == prepared.next_key_id.hex()
        with pytest.raises(NotMaster):
            await m1.rotation.prepare_next_secret(ADMIN)

    run(scenario)


def test_new_master_replaces_a_next_secret_that_was_lost(run: Run) -> None:
    """Nothing is encrypted with it yet, so nothing is lost. A master that does not have the next secret does not switch to it."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        world.network.disconnected.add("m1")
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        with pytest.raises(RotationRefused, match="another master made it"):
            await m2.rotation.switch_to_next_secret(ADMIN, ["m1"], 1, dry_run=False)
        again = await m2.rotation.prepare_next_secret(ADMIN)
        assert again.changed
        assert again.next_key_id != prepared.next_key_id

    run(scenario)


def test_sealed_copy_from_before_the_switch_works_after_it(run: Run) -> None:
    """The copy contains the next secret, which has become the current one."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        next_key = await rotate(m1, m2)
        keyring = m1.node.keyring
        assert keyring is not None
        before = keyring.with_current_secret(next(key for key in keyring.keys if key != next_key))
        m2.node.keyring_holder.set_keyring(None)
        m2.sealed.write(before)
        await m2.ha.node_sync.sync()
        assert m2.node.key_id == next_key.hex()

    run(scenario)


@pytest.mark.parametrize("moved", [True, False])
def test_database_restored_from_before_a_rotation_works(run: Run, moved: bool) -> None:
    """After a restore from an older copy, the database names the retired secret as the current one. An activation repairs that.
    The old values stay readable, and no epoch is used twice.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        await write_config(s1, "in", "before")
        copy = world.root / "copy.db"
        with sqlite3.connect(world.root / "sso.db") as live, sqlite3.connect(copy) as kept:
            live.backup(kept)
        if moved:
            await m1.mastership.deactivate(ADMIN, dry_run=False)
            await m1.mastership.activate(ADMIN, None, dry_run=False)
            await s1.ha.fetcher.refresh_now()
        newest = await rotate(m1, s1)
        await m1.rotation.re_encrypt(ADMIN, None, 100)
        await write_config(s1, "in", "after", 1)
        with sqlite3.connect(copy) as kept, sqlite3.connect(world.root / "sso.db") as live:
            kept.backup(live)
        await m1.ha.node_sync.sync()
        assert not m1.node.health.can_encrypt
        seen = m1.node.state.epoch
        if moved:
            assert (await m1.mastership.deactivate(ADMIN, dry_run=False)).epoch == m1.environment.read().epoch < seen
        await m1.repair.activate_and_repair(ADMIN, None, dry_run=False)
        assert await read_config(s1, "in") == "after"
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="discard")
        await s1.policy.reload()
        for host in (m1, s1):
            assert host.node.key_id == newest.hex()
            assert await read_config(host, "in") == "before"
            assert host.node.state.epoch == (seen + 1 if moved else seen), "no epoch is given out twice"
        await write_config(s1, "in", "again", 1)

    run(scenario)


def test_retired_secret_is_kept_while_it_may_be_needed(run: Run) -> None:
    """A secret is kept if a stored value uses it, if it is too young, or if it is one of the latest secrets. Each reason is
    reported. When no reason is left, the secret is removed from every keyring.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await create_application(m1, s1)
        await write_config(s1, "in", "value")
        first = m1.environment.read().current_key_id
        assert first is not None
        await rotate(m1, s1)
        found = await m1.rotation.prune(ADMIN, 0, 0, dry_run=False)
        assert found.kept == [SecretKeptFromPrune(first, "1 values are sealed under it: re-encrypt them first")]
        await m1.rotation.re_encrypt(ADMIN, None, 100)
        assert "retired last" in (await m1.rotation.prune(ADMIN, 0, 1, dry_run=False)).kept[0].reason
        assert "only" in (await m1.rotation.prune(ADMIN, 1, 0, dry_run=False)).kept[0].reason
        world.clock.seconds += timedelta(days=2).total_seconds()
        await m1.ha.node_sync.sync()
        assert (await m1.rotation.prune(ADMIN, 1, 0, dry_run=True)).pruned == [first]
        assert len(m1.environment.read().keys) == 2
        assert (await m1.rotation.prune(ADMIN, 1, 0, dry_run=False)).pruned == [first]
        await s1.ha.fetcher.refresh_now()
        for host in (m1, s1):
            assert first.hex() not in host.node.held_key_ids
            assert await read_config(host, "in") == "value"
        sealed = m1.sealed_keyring()
        assert sealed is not None
        assert first not in sealed.keys

    run(scenario)


@pytest.mark.parametrize("who", ["cut off", "behind"])
def test_retired_secret_is_kept_while_a_server_may_still_use_it(run: Run, who: str) -> None:
    """Otherwise nobody could decrypt what this server encrypts for programs. The server is named, also in a dry run."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        before = s1.node.keyring
        await rotate(m1, s1)
        if who == "cut off":
            world.network.disconnected.add("s1")
        else:
            s1.node.keyring_holder.set_keyring(before)
            s1.ha.fetcher.refresh_now = nothing  # type: ignore[method-assign]
        for dry_run in (True, False):
            found = await m1.rotation.prune(ADMIN, 0, 0, dry_run=dry_run)
            assert found.pruned == []
            assert found.kept[0].reason.startswith("s1 cannot be asked" if who == "cut off" else "s1 still uses")
        assert len(m1.node.held_key_ids) == 2

    async def nothing() -> None:
        """The server gets no notifications."""

    run(scenario)


def test_rotation_is_refused_while_the_database_is_lost(run: Run) -> None:
    """The error says that the database is the problem, and not a missing secret."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.database.lost = True
        for step in (m1.rotation.prepare_next_secret(ADMIN), m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)):
            with pytest.raises(DatabaseUnavailable, match="which cannot be reached"):
                await step

    run(scenario)


def test_rotation_is_refused_if_the_next_secret_cannot_be_sealed(run: Run) -> None:
    """A full disk only stops the rotation. The database does not get the secret, and the error contains the next step."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        path = world.root / "m1.sealed"
        path.unlink()
        path.mkdir()
        with pytest.raises(RotationRefused, match="cannot be sealed on this master's disk") as refusal:
            await m1.rotation.prepare_next_secret(ADMIN)
        assert refusal.value.next_step
        assert m1.environment.read().next_key is None
        assert len(m1.node.held_key_ids) == 1

    run(scenario)


def test_only_sso_administrators_can_rotate_the_secret(run: Run) -> None:
    """Each step checks the caller's role."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        for step in (
            m1.rotation.progress(NOBODY),
            m1.rotation.prepare_next_secret(NOBODY),
            m1.rotation.switch_to_next_secret(NOBODY, [], 1, dry_run=True),
            m1.rotation.re_encrypt(NOBODY, None, 1),
            m1.rotation.prune(NOBODY, 0, 0, dry_run=True),
        ):
            with pytest.raises(Forbidden):
                await step

    run(scenario)


def test_next_secret_does_not_become_current_if_its_canary_fails(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await m1.rotation.prepare_next_secret(ADMIN)
        record_backup(m1)
        with m1.database.transaction() as connection:
            connection.exec_driver_sql("UPDATE next_key SET canary = (SELECT canary FROM master_key)")
        with pytest.raises(RotationRefused, match="this master does not hold it"):
            await m1.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)

    run(scenario)


def test_database_of_an_older_epoch_does_not_change_the_current_secret(run: Run) -> None:
    """Somebody has restored a copy from before a promotion and a rotation. The server takes nothing from it."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        old = m1.node.keyring_for_decryption().current.id
        await m1.mastership.deactivate(ADMIN, dry_run=False)
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        next_key = await rotate(m2, m1)
        with m1.database.transaction() as connection:
            connection.exec_driver_sql("UPDATE environment SET epoch = 1, current_key_id = ?", (old,))
        await m1.ha.node_sync.sync()
        assert m1.node.key_id == next_key.hex()

    run(scenario)


def test_a_clock_that_jumps_ahead_lets_no_secret_be_pruned_by_age(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.node.clock_guard.observe_host()
        await rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 100)
        world.clock.start_time += timedelta(days=500)
        refused = await m1.rotation.prune(ADMIN, 400, 0, dry_run=False)
        assert (refused.pruned, [each.reason for each in refused.kept]) == ([], [UNKNOWN_AGE])
        assert (await m1.rotation.prune(ADMIN, 0, 0, dry_run=True)).pruned == [refused.kept[0].key_id]

    run(scenario)


@pytest.mark.parametrize("days", [-500, 500])
def test_secrets_keep_their_order_and_their_age_when_the_clock_is_wrong(run: Run, days: int) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.node.clock_guard.observe_host()
        world.clock.start_time += timedelta(days=days)
        second = await rotate(m1)
        world.clock.start_time = START_TIME
        third = await rotate(m1)
        first, *later = m1.environment.read().keys
        assert [key.key_id for key in later] == [second, third]
        assert first.retired_at is not None
        assert later[0].retired_at is not None
        assert START_TIME < first.retired_at < later[0].retired_at

    run(scenario)


def test_a_secret_that_is_retired_while_the_clock_is_behind_gets_the_true_time(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        world.clock.start_time += timedelta(days=500)
        m1.node.clock_guard.observe_host()
        world.clock.start_time = START_TIME
        await rotate(m1)
        assert (m1.environment.read().keys[0].retired_at or START_TIME) > START_TIME + timedelta(days=500)

    run(scenario)
