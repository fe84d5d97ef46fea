"""Servers notice that the database or a disk has gone back in time. They keep what they have seen, and one request repairs it."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Awaitable, Callable
from datetime import timedelta

import pytest
from keys import counting_random, make_keyring
from rights_fixtures import adopt
from simulation import ADMIN, APP, START_TIME, Host, World
from timeline import Timeline, drain

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import LedgerRequest
from ssod.core.ha.ledger import (
    LEDGER_KIND_PRUNE,
    Ledger,
    LedgerRecord,
    LedgerRevocation,
    cancel_revocation_record,
    sign_ledger_records,
)
from ssod.core.ha.takeover import PromotionPolicy
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import Certificate
from ssod.errors import ActivationRefused, DatabaseRolledBack, DatabaseUnavailable, NoKeyring, NotMaster, RevocationNotFound
from ssod.schemas.applications import Field
from ssod.schemas.local_copy import NewerRows

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]
JOB = Certificate("job", "c" * 64, "9", START_TIME + timedelta(days=99))


def encrypt(host: Host) -> list[str]:
    return host.encryption.encrypt(ADMIN, APP, "c", [b"value"])


def decrypts(host: Host, ciphertext: list[str]) -> bool:
    return host.encryption.decrypt(ADMIN, APP, "c", ciphertext) == [b"value"]


def rollback_message(host: Host) -> str:
    return host.node.view.lost_changes.describe(host.node.keyring) or ""


@pytest.mark.parametrize("other", ["m2", "s1"])
@pytest.mark.parametrize("with_database", [True, False])
def test_restored_master_gets_the_newer_secret_back(run: Run, other: str, with_database: bool) -> None:
    """It asks before it acts, so it does not encrypt a single value with the retired secret."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, holder = await timeline.begin("m1", other)
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        await timeline.poll(holder)
        today = encrypt(holder)
        timeline.restore_disk("m1", night)
        if with_database:
            timeline.restore_database(night)
        m1 = await timeline.start("m1")
        assert (m1.node.key_id, m1.node.mastership, m1.node.health.can_encrypt) == (new.hex(), "active", not with_database)
        await timeline.settle()
        assert decrypts(m1, today)
        assert decrypts(holder, today)
        assert new in world.sealed("m1").keys  # type: ignore[union-attr]
        assert ("user:admin", "disclose keyring", "m1", "allowed") in holder.audit.lines

    run(scenario)


def test_server_that_returns_later_tells_the_restored_master(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        await timeline.poll(m2)
        timeline.stop("m2")
        timeline.restore_database(night)
        timeline.restore_disk("m1", night)
        m1 = await timeline.start("m1")
        assert m1.node.key_id != new.hex(), "nobody could tell it"
        m2 = await timeline.start("m2")
        assert (m1.node.key_id, m2.node.key_id) == (new.hex(), new.hex())
        assert not m1.node.health.can_encrypt

    run(scenario)


def test_undone_rotation_stops_encryption_until_it_is_repaired(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2, _ = await timeline.begin("m1", "m2", "s1")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        await timeline.settle()
        today, lost = encrypt(m1), [f"the rotation to secret {new.hex()}"]
        timeline.restore_database(night)
        s1 = await timeline.start("s1")
        await timeline.settle()
        for host in (m1, m2, s1):
            assert host.node.view.lost_changes.loss_descriptions == lost
            assert "ssoctl database repair" in host.node.health.summary()
            assert decrypts(host, today)
            with pytest.raises(DatabaseRolledBack):
                encrypt(host)
        assert await m2.eligibility.takeover_problems() == []
        for request in (m1.rotation.prepare_next_secret(ADMIN), timeline.prune(m1), m1.rotation.re_encrypt(ADMIN, None, 1)):
            with pytest.raises(DatabaseRolledBack):
                await request
        with pytest.raises(NotMaster, match="that is m1"):
            await m2.repair.repair(ADMIN, dry_run=False)
        assert await m1.repair.repair(ADMIN, dry_run=True) == (True, lost, [], [], NewerRows())
        assert m1.environment.read().current_key_id != new
        assert await m1.repair.repair(ADMIN, dry_run=False) == (True, lost, [], [], NewerRows())
        assert ("user:admin", "repair database", lost[0], "allowed") in m1.audit.lines
        assert [(host.node.health.can_encrypt, rollback_message(host)) for host in (m1, m2, s1)] == [(True, "")] * 3
        environment = m1.environment.read()
        assert [key.key_id for key in environment.keys if key.retired_at is None] == [environment.current_key_id] == [new]
        assert not (await m1.repair.repair(ADMIN, dry_run=False)).changed

    run(scenario)


def test_plain_server_remembers_a_rollback_without_storing_a_key(run: Run) -> None:
    """It has lost its keyring in a restart, and nobody else knows of the rotation. Only another rotation helps then."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        night = timeline.snapshot()
        gone = await timeline.rotate(m1)
        await timeline.poll(s1)
        stored, key = (world.root / "s1.ledger").read_bytes(), s1.node.keyring_for_decryption().current.secret.reveal()
        assert [each in stored for each in (gone.hex().encode(), key.hex().encode(), b64encode(key))] == [True, False, False]
        timeline.stop("s1")
        timeline.restore_database(night)
        timeline.restore_disk("m1", night)
        m1, s1 = await timeline.start("m1"), await timeline.start("s1")
        await timeline.settle()
        assert not m1.node.health.can_encrypt
        assert not s1.node.health.can_encrypt
        assert "restore a backup" in str(s1.node.health.next_step)
        result = await m1.repair.repair(ADMIN, dry_run=False)
        assert (result.changed, result.missing_key_ids) == (False, [gone.hex()])
        await timeline.rotate(m1)
        await timeline.settle()
        assert s1.node.health.can_encrypt
        assert gone in await timeline.prune(m1)
        await timeline.settle()
        assert rollback_message(m1) == rollback_message(s1) == ""

    run(scenario)


def test_server_without_the_current_secret_does_not_use_its_retired_one(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        s1.node.configure(s1.node.settings._replace(encrypt_while_detached=True))
        world.network.disconnected.add("s1")
        await timeline.rotate(m1)
        await s1.ha.node_sync.sync()
        with pytest.raises(NoKeyring, match="is retired"):
            encrypt(s1)

    run(scenario)


def test_undone_removal_is_refused_after_restarts_and_repaired(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, *_ = await timeline.begin("m1", "m2", "s1")
        night = timeline.snapshot()
        timeline.stop("s1")
        await timeline.remove("s1", m1)
        await timeline.settle()
        timeline.stop("m2")
        timeline.restore_database(night)
        m1, m2, s1 = [await timeline.start(name) for name in ("m1", "m2", "s1")]
        assert s1.node.keyring is None
        assert (
            m1.node.view.lost_changes.loss_descriptions
            == m2.node.view.lost_changes.loss_descriptions
            == ["the revocation of s1", "the removal of server s1"]
        )
        assert m1.node.health.can_encrypt
        await m1.repair.repair(ADMIN, dry_run=False)
        assert [each.name for each in m1.access_repository.read_policy().revoked] == ["s1"]
        assert [each.name for each in m1.servers.all()] == ["m1", "m2"]

    run(scenario)


def test_removed_master_does_not_act_on_a_database_that_still_names_it(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, m2 = await timeline.begin("m1", "m2")
        night = timeline.snapshot()
        await timeline.promote(m2)
        await timeline.remove("m1", m2)
        await timeline.settle()
        timeline.restore_database(night)
        m1 = await timeline.start("m1")
        with pytest.raises(ActivationRefused):
            await timeline.promote(m1)
        await timeline.promote(m2)
        assert (m2.node.state.epoch, sorted(m2.node.view.enrolled), rollback_message(m2)) == (3, ["m2"], "")

    run(scenario)


def test_removed_server_with_a_new_certificate_stays_removed(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await world.servers("m1", "s1")  # no certificate is known, so none is revoked
        night = timeline.snapshot()
        await timeline.remove("s1", m1)
        timeline.restore_database(night)
        await timeline.poll(m1)
        assert (await timeline.start("s1")).node.keyring is None
        await m1.repair.repair(ADMIN, dry_run=False)
        m1.servers.enrol("s1", "s1:7443", False, world.clock.now().utc)
        await timeline.settle()
        assert timeline.running["s1"].node.health.can_encrypt

    run(scenario)


def test_removed_server_that_acts_as_the_master_is_replaced(run: Run) -> None:
    """It was switched off at its removal, and nobody tells it."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _, m3 = await timeline.begin("m1", "m2", "m3")
        night = timeline.snapshot()
        timeline.stop("m2")
        await timeline.remove("m2", m1)
        await timeline.settle()
        timeline.stop("m1")
        timeline.restore_database(night)
        world.network.isolated.add("m2")
        await timeline.promote(await timeline.start("m2"))
        world.network.isolated.clear()
        await timeline.poll(m3)
        m3.node.configure(m3.node.settings._replace(promotion=PromotionPolicy(is_automatic=True)))
        await m3.auto_takeover.check_master()
        assert m3.node.takeover.state is not None
        assert m3.node.takeover.state.is_master_unfit
        timeline.sql("UPDATE environment SET confirmed_at = NULL, confirmed_epoch = NULL")
        timeline.stop("m2")
        await m3.repair.repair(ADMIN, dry_run=False)
        assert (m3.node.mastership, [each.name for each in m3.servers.all()]) == ("active", ["m1", "m3"])

    run(scenario)


def test_master_keeps_its_database_if_another_server_has_missed_its_cancelled_revocation(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await Timeline(world).begin("m1", "s1")
        revocation = LedgerRevocation("m1", "m1", "1", JOB.expires_at, START_TIME)
        s1.ha.ledger_store.merge(Ledger(m1.node.environment_id, revocations=(revocation,)))
        m1.ha.ledger_store.merge(Ledger(m1.node.environment_id, records=(cancel_revocation_record(revocation),)))
        await m1.ha.node_sync.check_database()
        assert ("m1" in s1.revocation_list.revoked_keys, m1.node.state.database_error) == (True, None)

    run(scenario)


def test_cancelled_revocation_ends_the_refusal_although_its_messenger_is_gone(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        revocation = LedgerRevocation("m1", "m1", "1", JOB.expires_at, START_TIME)
        s1.ha.ledger_store.merge(Ledger(m1.node.environment_id, revocations=(revocation,)))
        await timeline.poll(m1)
        assert "this server was removed" in str(m1.node.state.database_error)
        timeline.stop("s1")
        m1.ha.ledger_store.merge(Ledger(m1.node.environment_id, records=(cancel_revocation_record(revocation),)))
        await timeline.poll(m1)
        assert m1.node.state.database_error is None

    run(scenario)


def test_server_that_was_added_later_keeps_its_cache_and_asks_to_be_enrolled(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, world.cache_max_age = Timeline(world), 3600
        (m1,) = await timeline.begin("m1")
        night = timeline.snapshot()
        m1.servers.enrol("s1", "s1:7443", False, START_TIME)
        s1 = await timeline.start("s1")
        await timeline.rotate(m1)
        await timeline.poll(s1)
        today = encrypt(s1)
        timeline.stop("s1")
        timeline.restore_database(night)
        timeline.restore_disk("m1", night)
        m1, s1 = await timeline.start("m1"), await timeline.start("s1")
        assert "ssoctl servers enrol" in str(s1.node.health.next_step)
        m1.servers.enrol("s1", "s1:7443", False, START_TIME)
        assert (await m1.repair.repair(ADMIN, dry_run=False)).changed
        assert decrypts(m1, today)

    run(scenario)


def test_plain_server_that_missed_a_cancellation_learns_of_it_from_a_standby(run: Run) -> None:
    """It refuses the master, and has no keyring with which it could check the record."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2, _ = await timeline.begin("m1", "m2", "s1")
        await timeline.remove("m2", m1)
        await timeline.settle()
        timeline.stop("s1")
        await m1.revocations.undo_revocation(ADMIN, "m2")
        m1.servers.enrol("m2", "m2:7443", True, world.clock.now().utc)
        await timeline.settle()
        await timeline.promote(m2)
        s1 = await timeline.start("s1")
        await timeline.settle()
        assert s1.node.health.can_encrypt

    run(scenario)


def test_sealed_copy_shows_a_rotation_that_the_ledger_lacks(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        timeline.restore_database(night)
        timeline.stop("m1")
        (world.root / "m1.ledger").unlink()
        m1 = await timeline.start("m1")
        assert (m1.node.key_id, m1.node.health.can_encrypt, m1.node.view.lost_changes.undoes_rotation) == (new.hex(), False, True)

    run(scenario)


def test_repair_keeps_a_pruned_secret_that_has_encrypted_since(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "m2")
        night = timeline.snapshot()
        await timeline.rotate(m1)
        await timeline.prune(m1)
        await timeline.settle()
        timeline.stop("m2")
        timeline.restore_database(night)
        timeline.restore_disk("m1", night)
        m1 = await timeline.start("m1")
        value, m2 = encrypt(m1), await timeline.start("m2")
        # A pruned secret signs nothing. So m2 cannot check the enrolment of m1, and m1 needs the new secret from a backup.
        await m1.ha.keyring_store.add_secrets(m2.node.keyring_for_decryption())
        await timeline.settle()
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
        await adopt(m1)
        await timeline.settle()
        assert decrypts(m1, value)
        assert decrypts(m2, value)

    run(scenario)


def test_cluster_does_not_repair_unseen(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        m2.mandate.managed_by, night = "cluster", timeline.snapshot()
        await timeline.rotate(m1)
        await timeline.settle()
        timeline.restore_database(night)
        await timeline.promote(m2)
        assert (m2.node.mastership, m2.node.view.lost_changes.undoes_rotation) == ("active", True)
        await timeline.promote(m2)
        assert m2.node.health.can_encrypt

    run(scenario)


def test_restarted_plain_server_decrypts_while_the_database_lacks_a_change_of_master(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, m2, s1 = await timeline.begin("m1", "m2", "s1")
        night, value = timeline.snapshot(), encrypt(s1)
        await timeline.promote(m2)
        await timeline.settle()
        timeline.restore_database(night)
        await timeline.settle()
        s1 = await timeline.start("s1")
        assert (s1.node.state.epoch, s1.node.view.lost_changes.loss_descriptions) == (2, ["the change of master in epoch 2"])
        assert decrypts(s1, value)
        assert not s1.node.health.can_encrypt

    run(scenario)


def test_cancelled_revocation_is_no_rollback_and_can_be_lost_itself(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await m1.revocations.revoke(ADMIN, JOB)
        await timeline.settle()
        revoked = timeline.snapshot()
        timeline.stop("s1")
        await m1.revocations.undo_revocation(ADMIN, JOB.key)
        with pytest.raises(RevocationNotFound):
            await m1.revocations.undo_revocation(ADMIN, JOB.key)
        s1 = await timeline.start("s1")
        assert (s1.revocation_list.revocations, s1.warnings) == ([], [])
        timeline.restore_database(revoked)
        await timeline.settle()
        assert JOB.key in s1.revocation_list.revoked_keys, "in doubt, a server refuses"
        assert (await m1.repair.repair(ADMIN, dry_run=False)).repaired == [f"the cancelled revocation of key {JOB.key}"]
        await timeline.settle()
        assert s1.revocation_list.revocations == []

    run(scenario)


def test_revocation_that_only_the_servers_remember_can_be_cancelled(run: Run) -> None:
    """An earlier version cancels a revocation without a record, which looks the same."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await m1.revocations.revoke(ADMIN, JOB)
        timeline.sql("UPDATE certificate SET revoked_at = NULL")
        await timeline.settle()
        assert JOB.key in s1.revocation_list.revoked_keys
        await s1.revocations.undo_revocation(ADMIN, JOB.key)
        await timeline.settle()
        assert [(host.revocation_list.revocations, rollback_message(host)) for host in (m1, s1)] == [([], "")] * 2

    run(scenario)


def test_lost_revocation_of_an_expired_certificate_is_no_alarm_and_is_repaired(run: Run) -> None:
    """An earlier version deletes its row."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await m1.revocations.revoke(ADMIN, Certificate(JOB.name, JOB.key, JOB.serial, START_TIME - timedelta(days=1)))
        await timeline.settle()
        timeline.sql("DELETE FROM certificate WHERE name = 'job'")
        await timeline.settle()
        assert [rollback_message(host) for host in (m1, s1)] == ["", ""]
        assert await m1.repair.repair(ADMIN, dry_run=False) == (True, ["the revocation of job"], [], [], NewerRows())
        assert await m1.repair.repair(ADMIN, dry_run=False) == (False, [], [], [], NewerRows())

    run(scenario)


@pytest.mark.parametrize("forger", ["a stranger", "a removed server"])
def test_forged_records_prune_and_cancel_nothing(run: Run, forger: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        old = m1.node.keyring_for_decryption()
        await m1.revocations.revoke(ADMIN, JOB)
        await timeline.rotate(m1)
        await timeline.settle()
        records = [
            LedgerRecord(LEDGER_KIND_PRUNE, old.current.id.hex(), "now"),
            cancel_revocation_record(m1.node.ledger.revocations[0]),
        ]
        m1.secret_repository.add_ledger_records(
            sign_ledger_records(records, make_keyring(9) if forger == "a stranger" else old, counting_random())
        )
        timeline.sql("DELETE FROM master_key WHERE retired_at IS NOT NULL")
        timeline.sql("UPDATE certificate SET revoked_at = NULL")
        await timeline.settle()
        for host in (m1, m2):
            assert old.current.id.hex() in host.node.held_key_ids
            assert JOB.key in host.revocation_list.revoked_keys
            assert len(host.node.view.lost_changes.loss_descriptions) == 2

    run(scenario)


def test_pruned_secret_does_not_come_back_with_an_old_disk(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "m2")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        await timeline.prune(m1)
        timeline.restore_disk("m2", night)
        m2 = await timeline.start("m2")
        await timeline.settle()
        assert m1.node.held_key_ids == m2.node.held_key_ids == [new.hex()]
        assert list(world.sealed("m2").keys) == [new]  # type: ignore[union-attr]

    run(scenario)


@pytest.mark.parametrize("has_values", [True, False])
def test_database_from_before_a_prune_works_without_the_pruned_secret(run: Run, has_values: bool) -> None:
    """If the database has values under that secret, servers report it as missing, and keep it if they get it again."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        old = m1.node.keyring_for_decryption()
        if has_values:
            m1.application_repository.put(APP._replace(fields=(Field("x"),)), 1)
            await m1.policy.reload()
            await m1.config_writer.put(ADMIN, "app", "in", {"x": "before"}, WriteOptions(if_version=0), dry_run=False)
        night = timeline.snapshot()
        await timeline.rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 10)
        assert await timeline.prune(m1) == [old.current.id]
        await timeline.settle()
        timeline.restore_database(night)
        m1 = await timeline.start("m1")
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
        await adopt(m1)  # signed rows need the secret too (rights/test_signatures_in_rotation.py)
        await timeline.prune(m1)
        s1 = await timeline.start("s1")
        result = await m1.repair.repair(ADMIN, dry_run=False)
        assert (result.lost, result.missing_key_ids) == ([], [old.current.id.hex()] if has_values else [])
        assert s1.node.health.can_encrypt
        await m1.ha.keyring_store.add_secrets(old)
        await timeline.settle()
        assert (old.current.id.hex() in s1.node.held_key_ids, rollback_message(s1)) == (has_values, "")

    run(scenario)


def test_database_from_before_the_first_secret_gets_no_second_one(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        key_id = m1.node.key_id
        for statement in ("DELETE FROM backup", "DELETE FROM master_key", "UPDATE environment SET current_key_id = NULL"):
            timeline.sql(statement)
        with pytest.raises(DatabaseRolledBack):
            await m1.secret.generate(ADMIN)
        await m1.repair.repair(ADMIN, dry_run=False)
        assert (m1.node.key_id, m1.node.health.can_encrypt) == (key_id, True)

    run(scenario)


def test_plain_server_gets_secrets_only_from_the_master_while_nothing_is_lost(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, m2, _ = await Timeline(world).begin("m1", "m2", "s1")
        request = LedgerRequest("", [], wants_secrets=True, call_back=False)
        permit = m2.authorizer.authorize(ADMIN, NO_ROLE_REQUIRED, audit="later")
        assert [m2.ha.ledger_sync.handle_pull(permit, name, request)[1] is not None for name in ("m1", "s1", "x")] == [
            True,
            False,
            False,
        ]

    run(scenario)


def test_wrong_database_erases_neither_the_ledger_nor_the_sealed_copy(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        for statement in ("DELETE FROM backup", "DELETE FROM master_key", "UPDATE environment SET id = 'x', current_key_id = NULL"):
            timeline.sql(statement)
        with pytest.raises(DatabaseUnavailable, match="has another environment"):
            await m1.secret.generate(ADMIN)
        timeline.stop("m1")
        timeline.restore_database(night)
        m1 = await timeline.start("m1")
        assert (m1.node.key_id, m1.node.view.lost_changes.undoes_rotation) == (new.hex(), True)

    run(scenario)


def test_ledger_of_the_first_format_is_read(run: Run) -> None:
    async def scenario(world: World) -> None:
        (world.root / "s1.ledger").write_text(
            """{"format": "holdfast ledger 1", "ledgers": [{"environment": "e", "epoch": 7, "master": "m2",
            "secrets": [{"key_id": "KEY", "created_at": "2026-01-01T00:00:00Z", "retired_at": "2026-01-02T00:00:00Z",
                "backup": {"verified_at": "2026-01-01T00:00:00Z", "sha256": "0", "place": "m1:/b", "protection": "passphrase"}}],
            "revocations": [{"name": "job", "key": "c", "serial": "9", "expires_at": "2100-01-01T00:00:00Z",
                "revoked_at": "2026-01-01T00:00:00Z"}],
            "records": [{"kind": "prune", "subject": "KEY", "at": "2026-01-03T00:00:00.000000Z"}]}]}""".replace("KEY", "ab" * 16)
        )
        s1 = world.host("s1")
        assert (s1.node.ledger.epoch, s1.node.ledger.pruned_key_ids, list(s1.revocation_list.revoked_keys)) == (
            7,
            {b"\xab" * 16},
            ["c"],
        )

    run(scenario)


@pytest.mark.parametrize("content", [b"", b"{", b'{"format": "holdfast ledger 1", "ledgers": []}', b"\xff"])
def test_damaged_ledger_is_rebuilt(run: Run, content: bytes) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        (world.root / "s1.ledger").write_bytes(content)
        s1 = await timeline.start("s1")
        assert "s1.ledger cannot be read" in s1.warnings[0]
        assert s1.node.health.can_encrypt
        assert (await timeline.start("s1")).warnings == []
        assert timeline.running["s1"].node.ledger == m1.node.ledger

    run(scenario)


def test_ledger_that_cannot_be_written_is_reported_and_written_later(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        path = world.root / "s1.ledger"
        path.unlink()
        path.mkdir()
        await m1.revocations.revoke(ADMIN, JOB)
        await timeline.poll(s1)
        assert "s1.ledger cannot be written" in s1.node.health.summary()
        assert s1.node.health.can_encrypt
        path.rmdir()
        await timeline.poll(s1)
        await drain()
        assert JOB.key in path.read_text()
        assert "cannot be written" not in s1.node.health.summary()

    run(scenario)


def test_plain_servers_tell_each_other_while_they_have_no_master(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, s1, s2 = await timeline.begin("m1", "s1", "s2")
        timeline.stop("m1")
        await timeline.poll(s1)
        await s1.ha.ledger_sync.publish(Ledger(s1.node.environment_id, repairs=7))
        await drain()
        assert s2.node.ledger.repairs == 7

    run(scenario)
