"""A backup that cannot restore the master secret does not count as verified (promise 8)."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import msgspec
import pytest
from keys import secret
from simulation import ADMIN, START_TIME, Host, World

from ssod.core.crypto.keyring import Keyring
from ssod.errors import BackupOfAnotherEnvironment, BackupTooOld, NotBackedUp
from ssod.schemas.worker import WorkerAnswer
from ssod.secret.age_process import AgeRequest, AgeResult
from ssod.secret.backup import AGE_BINARY_HEADER, BackupDecryptionKey

Run = Callable[[Callable[[World], Awaitable[None]]], None]


class FakeAge:
    """Replaces the process that decrypts backups. A backup here is the header of an age file, followed by the plaintext."""

    returncode = 0

    async def communicate(self, request: bytes) -> tuple[bytes, None]:
        content = msgspec.json.decode(request, type=AgeRequest).content
        result = msgspec.json.encode(AgeResult(content.removeprefix(AGE_BINARY_HEADER)))
        return msgspec.json.encode(WorkerAnswer(msgspec.Raw(result))), None


@pytest.fixture(autouse=True)
def fake_age(monkeypatch: pytest.MonkeyPatch) -> None:
    async def start(*_command: str, **_pipes: int) -> FakeAge:
        return FakeAge()

    monkeypatch.setattr(asyncio, "create_subprocess_exec", start)


async def master_without_a_backup(world: World) -> tuple[Host, Keyring]:
    m1 = world.host("m1")
    m1.servers.enrol("m1", "m1:7443", True, START_TIME)
    await m1.mastership.activate(ADMIN, None, dry_run=False)
    await m1.secret.generate(ADMIN)
    return m1, m1.node.keyring_for_decryption()


async def verify(master: Host, keyring: Keyring) -> None:
    await master.secret.verify_backup(
        ADMIN, AGE_BINARY_HEADER + keyring.to_document(), BackupDecryptionKey(identity="any"), "m1:/backup", record=True
    )


async def check_that_a_backup_is_still_needed(master: Host, keyring: Keyring) -> None:
    await master.ha.node_sync.sync()
    assert master.environment.read().backup is None
    with pytest.raises(NotBackedUp):
        master.node.keyring_for_encryption()
    await verify(master, keyring)
    assert master.node.health.can_encrypt


def test_backup_of_another_environment_does_not_count_as_verified(run: Run) -> None:
    """This holds even if it contains the right secret."""

    async def scenario(world: World) -> None:
        m1, held = await master_without_a_backup(world)
        with pytest.raises(BackupOfAnotherEnvironment):
            await verify(m1, Keyring("another", held.epoch, held.current, backed_up=False))
        await check_that_a_backup_is_still_needed(m1, held)

    run(scenario)


def test_backup_that_lacks_a_key_does_not_count_as_verified(run: Run) -> None:
    """The error names the missing key."""

    async def scenario(world: World) -> None:
        m1, held = await master_without_a_backup(world)
        with pytest.raises(BackupTooOld) as refusal:
            await verify(m1, Keyring(held.environment, held.epoch, secret(9), backed_up=False))
        assert list(refusal.value.conditions) == [f"key id {held.current.id.hex()} is not in the backup"]
        await check_that_a_backup_is_still_needed(m1, held)

    run(scenario)
