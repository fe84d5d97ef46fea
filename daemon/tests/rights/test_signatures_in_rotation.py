"""Rights survive a rotation and a prune, also on servers that have missed them."""

from __future__ import annotations

import pytest
from rights_fixtures import ANN, adopt, assert_filled, fill, put_application
from servers import IDENTITY
from simulation import ADMIN, APP, Host, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.core.crypto.keyring import Keyring
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.errors import NoKeyring
from ssod.mappings.service import MappingSpec
from ssod.secret.backup import BackupDecryptionKey, encrypt_backup

pytestmark = pytest.mark.medium


def signing_keys(timeline: Timeline) -> set[object]:
    queries = [f"SELECT substr(signature, 2, 16) FROM {table} WHERE signature IS NOT NULL" for table in SIGNED_TABLES]  # noqa: S608
    return {key for (key,) in timeline.sql(" UNION ".join(queries))}


async def re_encrypt(master: Host, limit: int = 100) -> None:
    batch = await master.rotation.re_encrypt(ADMIN, None, limit)
    while batch.last is not None:
        batch = await master.rotation.re_encrypt(ADMIN, batch.last, limit)


@pytest.mark.parametrize("limit", [1, 2, 100])
def test_the_re_encryption_covers_every_signature(run: Run, limit: int) -> None:
    """Most of these mappings have no value, so there are more signatures than values."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await m1.mappings.put_many(ADMIN, "erp", [MappingSpec(f"user:{each}", each) for each in "bcdefgh"], dry_run=False)
        new = await timeline.rotate(m1)
        await re_encrypt(m1, limit)
        assert signing_keys(timeline) == {new}
        assert len(await timeline.prune(m1)) == 1
        await timeline.settle()
        await assert_filled(s1)
        await assert_filled(await timeline.start("m1"))

    run(scenario)


def test_a_prune_re_encrypts_the_signatures_if_there_was_no_value_to_re_encrypt(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        new = await timeline.rotate(m1)
        assert len(await timeline.prune(m1)) == 1
        assert signing_keys(timeline) == {new}
        await timeline.start("m1")
        assert (await timeline.start("s1")).node.health.can_encrypt

    run(scenario)


def test_a_server_that_has_missed_the_rotation_keeps_the_rights_that_it_has_checked(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await assert_filled(s1)
        ciphertexts = s1.encryption.encrypt(ANN, await s1.policy.load_application("store"), "c", [b"value"])
        world.network.disconnected.add("s1")
        await timeline.rotate(m1)
        await re_encrypt(m1)
        await put_application(m1, "new", "user:ann")
        world.network.disconnected.add("m1")
        await timeline.poll(s1)
        assert s1.encryption.decrypt(ANN, await s1.policy.load_application("store"), "c", ciphertexts) == [b"value"]
        with pytest.raises(NoKeyring, match="lacks the master secret"):
            await s1.policy.load_application("new")
        assert s1.node.rights.problems == {}
        world.network.disconnected.clear()
        await timeline.settle()
        assert (await s1.policy.load_application("new")).users == ("user:ann",)

    run(scenario)


def test_the_repair_signs_the_rights_from_before_a_prune_that_the_master_remembers(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        night = timeline.snapshot()
        new = await timeline.rotate(m1)
        await timeline.prune(m1)
        timeline.restore_database(night)
        await timeline.settle()
        assert (await m1.repair.repair(ADMIN, dry_run=False)).missing_key_ids == []
        assert signing_keys(timeline) == {new}
        await timeline.start("m1")
        s1 = await timeline.start("s1")
        assert s1.encryption.encrypt(ADMIN, await s1.policy.load_application(APP.name), "c", [b"value"])

    run(scenario)


@pytest.mark.parametrize("way_out", ["backup", "adoption"])
def test_a_database_from_before_a_prune_needs_the_pruned_secret_or_an_adoption(run: Run, way_out: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        old: Keyring = m1.node.keyring_for_decryption()
        night = timeline.snapshot()
        await timeline.rotate(m1)
        await timeline.prune(m1)
        await timeline.settle()
        timeline.restore_database(night)
        m1, s1 = await timeline.start("m1"), await timeline.start("s1")
        assert (await m1.repair.repair(ADMIN, dry_run=False)).missing_key_ids == [old.current.id.hex()]
        assert s1.node.keyring is None, "the master cannot check this enrolment"
        if way_out == "backup":
            content, _ = await encrypt_backup(old, None, [str(IDENTITY.to_public())])
            await m1.secret.restore(ADMIN, content, BackupDecryptionKey(identity=str(IDENTITY)), dry_run=False)
        else:
            await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
            assert {row.cause for row in await adopt(m1)} == {"unchecked"}
            await timeline.prune(m1)
        await timeline.settle()
        assert s1.encryption.encrypt(ADMIN, await s1.policy.load_application(APP.name), "c", [b"value"])
        assert m1.node.view.lost_changes.describe(m1.node.keyring) is None

    run(scenario)
