"""The right key id is not enough. Before a server relies on a keyring, it opens the canary of every secret in the database."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from keys import counting_random, secret
from servers import IDENTITY
from simulation import ADMIN, START_TIME, Host, World
from sqlalchemy import insert, select, update

from ssod.core.ha.state import Mastership
from ssod.db import schema as t
from ssod.errors import ActivationRefused, BackupTooOld
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import verify_dump_against_backup
from ssod.secret import backup as backups

Run = Callable[[Callable[[World], Awaitable[None]]], None]
Fault = Callable[[Host], None]

RETIRED = secret(9)


def damage_the_canary(host: Host) -> None:
    with host.database.transaction() as connection:
        canary = connection.execute(select(t.master_key.c.canary)).scalar_one()
        connection.execute(update(t.master_key).values(canary=canary[:-1] + bytes([canary[-1] ^ 1])))


def add_a_retired_secret(host: Host) -> None:
    """The database needs it, but no keyring has it."""
    row = {
        "key_id": RETIRED.id,
        "canary": RETIRED.make_canary(counting_random()),
        "created_at": START_TIME,
        "retired_at": START_TIME,
    }
    with host.database.transaction() as connection:
        connection.execute(insert(t.master_key).values(row))


each_fault = pytest.mark.parametrize("fault", [damage_the_canary, add_a_retired_secret])


@each_fault
def test_server_is_not_promoted_if_a_canary_fails(run: Run, fault: Fault) -> None:
    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        assert (await m2.mastership.activate(ADMIN, None, dry_run=True))[0]
        fault(m1)
        for dry_run in (True, False):
            with pytest.raises(ActivationRefused):
                await m2.mastership.activate(ADMIN, None, dry_run=dry_run)
        assert m1.environment.read().master == "m1"

    run(scenario)


@each_fault
def test_master_does_not_resume_if_a_canary_fails(run: Run, fault: Fault) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        fault(m1)
        m1.close()
        restarted = world.host("m1")
        await restarted.ha.keyring_store.load()
        await restarted.ha.node_sync.sync()
        assert restarted.node.keyring is not None
        assert restarted.node.mastership is Mastership.PASSIVE
        assert any("cannot act as one" in warning for warning in restarted.warnings)

    run(scenario)


@each_fault
def test_backup_does_not_fit_if_a_canary_fails(run: Run, fault: Fault) -> None:
    """The backup has the current secret. A comparison, a restore and the proof of a dump all refuse it."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        keyring = m1.node.keyring_for_decryption()
        content, _ = await backups.encrypt_backup(keyring, None, [str(IDENTITY.to_public())])
        opener = backups.BackupDecryptionKey(identity=str(IDENTITY))
        fault(m1)
        assert (await m1.secret.compare_backup_to_database(ADMIN, content, opener)).reasons
        with pytest.raises(BackupTooOld):
            await m1.secret.restore(ADMIN, content, opener, dry_run=False)
        with pytest.raises(BackupTooOld):
            verify_dump_against_backup(RecoveryRepository(m1.database), "", keyring, 1)

    run(scenario)
