"""Only the master of the epoch can record a secret or a backup in the database."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from keys import counting_random, secret
from sqlalchemy import text

from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.records import BackupRecord, MasterKeyRecord
from ssod.errors import MasterSecretExists, StaleEpoch
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


def key(number: int) -> MasterKeyRecord:
    return MasterKeyRecord(secret(number).id, secret(number).make_canary(counting_random()), NOW)


def backup(digest: str, minutes: int = 0, number: int = 1) -> BackupRecord:
    return BackupRecord(digest * 64, secret(number).id, NOW + timedelta(minutes=minutes), "m1:/backup", "passphrase")


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    return EnvironmentRepository(database)


@pytest.fixture
def mastership(database: Database) -> MastershipRepository:
    return MastershipRepository(database)


@pytest.fixture
def secrets(database: Database) -> SecretRepository:
    return SecretRepository(database)


def test_the_first_secret_becomes_current(
    mastership: MastershipRepository, secrets: SecretRepository, environment: EnvironmentRepository
) -> None:
    """Its id and canary are stored unchanged, with the time in UTC."""
    mastership.activate_master("m1", 0, None)
    secrets.add_first_secret("m1", 1, key(1))
    found = environment.read()
    assert found.current_key_id == secret(1).id
    assert found.keys == (key(1),)
    assert secret(1).can_open_canary(found.canaries[secret(1).id])
    assert found.backup is None


def test_only_one_of_many_first_secrets_is_stored(
    environment: EnvironmentRepository, mastership: MastershipRepository, open_database: Callable[[], Database]
) -> None:
    """This holds even if several threads of the master create one."""
    contenders = [SecretRepository(open_database()) for _ in range(8)]
    mastership.activate_master("m1", 0, None)
    outcomes = run_concurrently([partial(each.add_first_secret, "m1", 1, key(number)) for number, each in enumerate(contenders)])
    assert outcomes.count(None) == 1
    assert sum(isinstance(each, MasterSecretExists) for each in outcomes) == 7
    found = environment.read()
    assert [each.key_id for each in found.keys] == [found.current_key_id] == [secret(outcomes.index(None)).id]


@pytest.mark.parametrize(("name", "epoch"), [("m2", 1), ("m1", 0), ("m1", 2)])
def test_only_the_current_master_can_write_secrets_and_backups(
    mastership: MastershipRepository, secrets: SecretRepository, environment: EnvironmentRepository, name: str, epoch: int
) -> None:
    """Secrets and backups from a wrong or old master are refused in the same transaction."""
    mastership.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch):
        secrets.add_first_secret(name, epoch, key(1))
    secrets.add_first_secret("m1", 1, key(1))
    with pytest.raises(StaleEpoch):
        secrets.record_backup(name, epoch, backup("a"))
    assert environment.read().backup is None


def test_newest_backup_of_the_current_secret_counts(
    mastership: MastershipRepository, secrets: SecretRepository, environment: EnvironmentRepository
) -> None:
    """Older backups do not replace it. If the same file is verified again, only the time changes."""
    mastership.activate_master("m1", 0, None)
    secrets.add_first_secret("m1", 1, key(1))
    secrets.record_backup("m1", 1, backup("a", minutes=5))
    secrets.record_backup("m1", 1, backup("b", minutes=1))
    assert environment.read().backup == backup("a", minutes=5)
    secrets.record_backup("m1", 1, backup("b", minutes=9))
    assert environment.read().backup == backup("b", minutes=9)


def test_a_backup_of_a_retired_secret_does_not_count(
    mastership: MastershipRepository, secrets: SecretRepository, database: Database, environment: EnvironmentRepository
) -> None:
    """When the current secret changes, a new backup is necessary."""
    mastership.activate_master("m1", 0, None)
    secrets.add_first_secret("m1", 1, key(1))
    secrets.record_backup("m1", 1, backup("a"))
    with database.transaction() as connection:
        record = key(2)
        connection.execute(
            text("INSERT INTO master_key (key_id, canary, created_at) VALUES (:i, :c, :t)"),
            {"i": record.key_id, "c": record.canary, "t": NOW},
        )
        connection.execute(text("UPDATE environment SET current_key_id = :i"), {"i": record.key_id})
    assert environment.read().backup is None
