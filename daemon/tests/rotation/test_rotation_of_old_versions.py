"""Old versions in a rotation and a prune, on both engines: readable ones survive, and unreadable ones block nothing."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import pytest
from history_fixtures import FIELDS, OWNER, Scenario, config, define, load, mapping, read, run_on_two_servers, states, write
from keys import counting_random
from simulation import ADMIN, START_TIME, Host
from sqlalchemy import select, update

from ssod.core.ha.ledger import LEDGER_KIND_PRUNE, LedgerRecord, format_ledger_time, sign_ledger_records
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.ledger import put_ledger_records
from ssod.db.records import BackupRecord
from ssod.errors import StaleEpoch, VersionConflict
from ssod.failover.repair_repository import RepairPlan, RepairRepository
from ssod.rotation.batch import Batch, BatchReEncryptor, ReEncryptionBatchResult
from ssod.rotation.old_versions import OldVersionRepository, OldVersionUpdate
from ssod.rotation.repository import RotationRepository, ValuePlace
from ssod.rotation.signatures import SignatureRepository

pytestmark = pytest.mark.medium

Play = Callable[[Scenario], None]


@pytest.fixture
def play(tmp_path_factory: pytest.TempPathFactory, empty_url: str, database: Database) -> Play:
    return partial(run_on_two_servers, tmp_path_factory.mktemp("servers"), empty_url)


async def fill_and_rotate(master: Host, other: Host) -> bytes:
    """Leave two values and five old versions of all kinds under a retired secret, and return its id."""
    for number in range(4):
        await write(master, "c", {"password": f"p{number + 1}"})
    for password in ("first", "second"):
        await load(master, {"user:ann": "ann"}, password)
    await define(master, "store", fields=FIELDS, contact="somebody")
    retired = master.environment.read().current_key_id
    await master.rotation.prepare_next_secret(ADMIN)
    assert retired is not None
    assert master.node.keyring is not None
    backup = BackupRecord("b" * 64, retired, START_TIME, "m1:/backup", "passphrase")
    master.secret_repository.record_backup("m1", master.node.state.epoch, backup, frozenset(master.node.keyring.keys))
    await master.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
    await other.ha.fetcher.refresh_now()
    return retired


async def re_encrypt(master: Host, limit: int = 100) -> list[ReEncryptionBatchResult]:
    batches = [await master.rotation.re_encrypt(ADMIN, None, limit)]
    while batches[-1].last is not None:
        batches.append(await master.rotation.re_encrypt(ADMIN, batches[-1].last, limit))
    return batches


async def re_encrypt_only_values(master: Host) -> None:
    assert (await master.rotation.re_encrypt(ADMIN, None, 2)).last_value is not None


def prune_records(master: Host, key_id: bytes) -> dict[LedgerRecord, bytes]:
    record = LedgerRecord(LEDGER_KIND_PRUNE, key_id.hex(), format_ledger_time(master.node.utc_now()))
    return dict(sign_ledger_records([record], master.node.keyring_for_decryption(), counting_random()))


def stored_key_ids(master: Host) -> set[bytes | None]:
    return {row.key_id for row in master.database.fetch_all(select(t.old_version.c.key_id))}


@pytest.mark.parametrize("limit", [1, 3, 100])
def test_old_versions_keep_their_secret_until_they_are_re_encrypted(play: Play, limit: int) -> None:
    async def scenario(master: Host, other: Host) -> None:
        retired = await fill_and_rotate(master, other)
        await master.re_encryption_counter.recount()
        assert master.re_encryption_counter.remaining == (await master.rotation.progress(ADMIN)).remaining == 7
        await re_encrypt_only_values(master)
        (kept,) = (await master.rotation.prune(ADMIN, 0, 0, dry_run=False)).kept
        assert kept.reason == "5 old versions are sealed under it: re-encrypt them first"
        assert sum(each.re_encrypted for each in await re_encrypt(master, limit)) == 5
        assert master.re_encryption_counter.remaining == (await master.rotation.progress(ADMIN)).remaining == 0
        assert (await master.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned == [retired]
        await master.history.rollback(OWNER, config("c"), 1, None, dry_run=False)
        assert await read(master, "c") == (5, {"password": "p1"})
        assert (await master.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)).version == 3

    play(scenario)


def test_the_transactions_of_a_prune_and_a_repair_keep_the_secret_of_an_old_version(play: Play) -> None:
    async def scenario(master: Host, other: Host) -> None:
        retired = await fill_and_rotate(master, other)
        await re_encrypt(master)
        with master.database.transaction() as connection:
            connection.execute(update(t.old_version).filter_by(kind="mapping").values(key_id=retired))
        epoch = master.node.state.epoch
        with pytest.raises(VersionConflict, match="nothing was pruned"):
            RotationRepository(master.database).prune_retired_secrets("m1", epoch, prune_records(master, retired), [retired])
        plan = RepairPlan([], None, None, frozenset({retired}), [], {})
        RepairRepository(master.database).repair("m1", epoch, plan, START_TIME)
        assert retired in master.environment.read().canaries

    play(scenario)


def test_versions_under_a_pruned_secret_block_nothing_and_are_never_re_encrypted(play: Play) -> None:
    """A server without history has pruned it. A keyring may have the secret again, if a restored database lists it."""

    async def scenario(master: Host, other: Host) -> None:
        retired = await fill_and_rotate(master, other)
        keyring, epoch = master.node.keyring_for_decryption(), master.node.state.epoch
        await re_encrypt_only_values(master)
        BatchReEncryptor(master.database, counting_random())(keyring, Batch("m1", epoch, 100, values=False, signatures=True))
        with master.database.transaction() as connection:
            put_ledger_records(connection, prune_records(master, retired))
        await master.ha.node_sync.sync_and_wait()
        assert retired in master.node.keyring_for_decryption().keys
        assert await re_encrypt(master) == [ReEncryptionBatchResult()]
        assert (await master.rotation.progress(ADMIN)).remaining == 0
        assert (await master.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned == [retired]
        assert await re_encrypt(master) == [ReEncryptionBatchResult()]
        assert stored_key_ids(master) == {retired}
        assert await states(master, config("c")) == {4: "current", 3: "unreadable", 2: "unreadable", 1: "unreadable"}

    play(scenario)


def test_a_damaged_old_version_is_marked_and_the_rotation_ends(play: Play) -> None:
    async def scenario(master: Host, other: Host) -> None:
        retired = await fill_and_rotate(master, other)
        with master.database.transaction() as connection:
            connection.execute(update(t.old_version).filter_by(application="store", version=1).values(envelope=b"\x01"))
        (batch,) = await re_encrypt(master)
        assert (batch.damaged, batch.unreadable) == ([], [("store", "application", "store", 1), ("store", "config", "c", 1)])
        assert ("user:admin", "re-encrypt values", "store/c version 1", "ciphertext-rejected") in master.audit.lines
        assert (await master.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned == [retired]
        assert await states(master, config("c")) == {4: "current", 3: "kept", 2: "kept", 1: "unreadable"}

    play(scenario)


def test_a_batch_of_large_versions_is_limited_by_its_size(play: Play) -> None:
    """A version that is destroyed during its batch does not come back."""

    async def scenario(master: Host, other: Host) -> None:
        retired, repository = await fill_and_rotate(master, other), OldVersionRepository(master.database)
        with master.database.transaction() as connection:
            connection.execute(update(t.old_version).filter_by(kind="config").values(envelope=bytes(MAX_BATCH_BYTES * 2 // 3)))
        first, last = repository.read_batch([retired], None, 100)
        rest, end = repository.read_batch([retired], last, 100)
        assert (len(first), list(rest), end) == (4, [("store", "config", "c", 3)], None)
        await master.history.destroy(OWNER, config("c"), [3], dry_run=False)
        current = master.node.keyring_for_decryption().current.id
        updates = [OldVersionUpdate(key, before, current, b"new") for key, before in rest.items()]
        assert repository.store("m1", master.node.state.epoch, current, updates) == 0

    play(scenario)


def test_former_master_re_encrypts_no_old_version_and_no_signature(play: Play) -> None:
    async def scenario(master: Host, other: Host) -> None:
        retired, versions = await fill_and_rotate(master, other), OldVersionRepository(master.database)
        keyring, former = master.node.keyring_for_decryption(), ("m1", master.node.state.epoch - 1)
        batch, _ = versions.read_batch([retired], None, 100)
        with pytest.raises(StaleEpoch):
            versions.store(
                *former, keyring.current.id, [OldVersionUpdate(*each, keyring.current.id, b"new") for each in batch.items()]
            )
        # None begins with the small tables.
        for after in (None, ValuePlace("config", "", "", "")):
            with pytest.raises(StaleEpoch):
                SignatureRepository(master.database).re_encrypt(keyring, counting_random(), former, after, 100)
        assert versions.read_batch([retired], None, 100)[0] == batch

    play(scenario)
