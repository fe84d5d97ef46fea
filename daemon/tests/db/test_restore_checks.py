"""What a restore refuses before it changes a database, and that it copies every value."""

from __future__ import annotations

from pathlib import Path

import pytest
from keys import counting_random, make_keyring
from rights_fixtures import put_application, put_value
from simulation import START_TIME, World
from simulation_fixtures import Run
from sqlalchemy import text, update

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import EPOCH_INCREASE_AFTER_RESTORE
from ssod.db import schema as t
from ssod.db.copy import COPY_BATCH_BYTES, COPY_BATCH_ROWS, read_in_batches
from ssod.db.engine import create_database_engine
from ssod.db.refill import MAX_EPOCH, Refill, check_dump, epoch_after_restore, refill_database
from ssod.errors import InvalidValue, NoMasterSecret, RestoreRefused
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import take_over_restored_database, verify_dump_against_backup


def test_epoch_after_a_restore_must_fit_its_column() -> None:
    highest = MAX_EPOCH - EPOCH_INCREASE_AFTER_RESTORE
    assert epoch_after_restore(1, highest) == MAX_EPOCH
    with pytest.raises(RestoreRefused):
        epoch_after_restore(highest + 1, 1)


def test_dump_without_a_master_secret_is_refused(run: Run) -> None:
    async def scenario(world: World) -> None:
        with pytest.raises(NoMasterSecret):
            verify_dump_against_backup(RecoveryRepository(world.host("m1").database), t.REVISION, make_keyring(1), 1)
        with pytest.raises(NoMasterSecret):
            check_dump(create_database_engine(world.url), [])

    run(scenario)


@pytest.mark.parametrize("revision", ["9999", "000", "000a"])
def test_database_of_a_newer_version_or_another_program_is_not_refilled(tmp_path: Path, revision: str) -> None:
    dump, target = (create_database_engine(f"sqlite:///{tmp_path / name}") for name in ("dump", "target"))
    with target.begin() as connection:
        connection.execute(text("CREATE TABLE alembic_version AS SELECT :revision AS version_num"), {"revision": revision})
    with pytest.raises(RestoreRefused, match=f"has schema {revision}"):
        refill_database(dump, target, Ledger(), Refill([]))


def test_recovery_refuses_invalid_names_and_begins_above_the_epoch_of_the_backup(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        repository, own = RecoveryRepository(m1.database), m1.node.keyring_for_decryption()
        keyring = Keyring(own.environment, 77, own.current, [], backed_up=True)
        for renamed in ({"group:a": "group:b,group:c"}, {"group:": "group:b"}, {"group:a": "group:"}):
            with pytest.raises(InvalidValue):
                take_over_restored_database(repository, keyring, renamed, counting_random(), START_TIME)
        assert verify_dump_against_backup(repository, t.REVISION, keyring, 1).epoch == 77
        result = take_over_restored_database(repository, keyring, {}, counting_random(), START_TIME)
        assert result.epoch == 77 + EPOCH_INCREASE_AFTER_RESTORE

    run(scenario)


def test_small_and_large_values_are_each_copied_once(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put_application(m1, "store", "user:ann")
        for number in range(5):
            await put_value(m1, str(number))
        small = COPY_BATCH_BYTES // COPY_BATCH_ROWS
        sizes = [0, small, small + 1, COPY_BATCH_BYTES + 1]
        with m1.database.transaction() as connection:
            for version, size in enumerate(sizes, 1):
                connection.execute(update(t.old_version).filter_by(version=version).values(envelope=bytes(size) or None))
            batches = [[len(row.envelope or b"") for row in rows] for rows in read_in_batches(connection, t.old_version)]
        assert batches == [sizes[:2], sizes[2:3], sizes[3:]]

    run(scenario)
