"""A rotation in the database: the switch is a single change, values are re-encrypted in batches, and no key in use is deleted."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial

import pytest
from concurrently import run_concurrently
from config_rows import put_config
from keys import counting_random, secret
from sqlalchemy import text

from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.core.ha.ledger import LEDGER_KIND_PRUNE, LedgerRecord
from ssod.db.database import Database
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.entry_writer import WriteOptions
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, BackupRecord, ConfigRecord, Environment, Mapping, MappingChange, MasterKeyRecord
from ssod.errors import StaleEpoch, VersionConflict
from ssod.mappings.repository import MappingRepository
from ssod.node.ha.repository import SyncRepository
from ssod.rotation.repository import RotationRepository, StoredCiphertext, ValuePlace, is_full_batch
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
OLD, NEW = secret(1).id, secret(2).id


def key(number: int) -> MasterKeyRecord:
    return MasterKeyRecord(secret(number).id, secret(number).make_canary(counting_random()), NOW)


def backup(held: bytes) -> BackupRecord:
    return BackupRecord("b" * 64, held, NOW, "m1:/backup", "passphrase")


def read_environment(environment: EnvironmentRepository) -> Environment:
    """The environment without the age of the master's confirmation, which always differs."""
    found = environment.read()
    return found._replace(holder=found.holder._replace(age=0.0))


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    """An environment with the master m1 in epoch 1 and the secret OLD."""
    environment = EnvironmentRepository(database)
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, key(1))
    return environment


@pytest.fixture
def rotation(database: Database, environment: EnvironmentRepository) -> RotationRepository:
    return RotationRepository(database)


def rotate(database: Database, rotation: RotationRepository) -> None:
    rotation.set_next_secret("m1", 1, key(2))
    SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD, NEW})
    rotation.switch_to_next_secret("m1", 1, OLD, NEW, NOW, EnvironmentRepository(database).read().roster)


def test_next_key_is_not_required_before_the_switch(environment: EnvironmentRepository, rotation: RotationRepository) -> None:
    """A keyring without the next key is complete, because its canary is not checked yet."""
    rotation.set_next_secret("m1", 1, key(2))
    found = environment.read()
    assert found.next_key is not None
    assert (found.next_key.key_id, found.next_key.backup) == (NEW, None)
    assert set(found.canaries) == {OLD}
    rotation.set_next_secret("m1", 1, key(3))
    assert environment.read().next_key[0] == secret(3).id  # type: ignore[index]


def test_backup_counts_for_the_next_key_only_if_it_contains_it(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository
) -> None:
    """A backup from before the next key does not count."""
    rotation.set_next_secret("m1", 1, key(2))
    SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD})
    assert environment.read().next_key.backup is None  # type: ignore[union-attr]
    SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD, NEW})
    assert environment.read().next_key.backup == backup(NEW)  # type: ignore[union-attr]


def test_switch_makes_the_next_key_current(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository
) -> None:
    """Its backup now counts as that of the current key. The old key is retired, and there is no next key."""
    rotate(database, rotation)
    found = environment.read()
    assert (found.current_key_id, found.next_key, found.backup) == (NEW, None, backup(NEW))
    assert {each.key_id: each.retired_at for each in found.keys} == {OLD: NOW, NEW: None}


@pytest.mark.parametrize("how", ["no backup", "another current key", "another next key", "nothing next", "other servers"])
def test_switch_is_refused_if_the_keys_have_changed_or_the_backup_is_missing(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, how: str
) -> None:
    """Nothing may have changed since the decision, and the new key needs a verified backup."""
    if how != "nothing next":
        rotation.set_next_secret("m1", 1, key(2))
    if how not in {"no backup", "nothing next"}:
        SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD, NEW})
    before = read_environment(environment)
    current = secret(9).id if how == "another current key" else OLD
    next_key = secret(9).id if how == "another next key" else NEW
    roster = "earlier" if how == "other servers" else before.roster
    with pytest.raises(VersionConflict):
        rotation.switch_to_next_secret("m1", 1, current, next_key, NOW, roster)
    assert read_environment(environment) == before


@pytest.mark.parametrize(("server", "epoch"), [("m2", 1), ("m1", 0), ("m1", 2)])
def test_only_the_current_master_can_rotate_the_key(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, server: str, epoch: int
) -> None:
    """Each step checks this in its own transaction."""
    rotation.set_next_secret("m1", 1, key(2))
    SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD, NEW})
    before = read_environment(environment)
    for step in (
        partial(rotation.set_next_secret, server, epoch, key(3)),
        partial(rotation.switch_to_next_secret, server, epoch, OLD, NEW, NOW, before.roster),
        partial(rotation.store_re_encrypted, server, epoch, OLD, []),
        partial(rotation.prune_retired_secrets, server, epoch, prunes(OLD), [OLD]),
    ):
        with pytest.raises(StaleEpoch):
            step()
    assert read_environment(environment) == before


def test_only_one_of_two_simultaneous_switches_succeeds(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, open_database: Callable[[], Database]
) -> None:
    """The slower one finds no next key."""
    rotation.set_next_secret("m1", 1, key(2))
    SecretRepository(database).record_backup("m1", 1, backup(OLD), {OLD, NEW})
    both, roster = [RotationRepository(open_database()) for _ in range(2)], environment.read().roster
    outcomes = run_concurrently([partial(each.switch_to_next_secret, "m1", 1, OLD, NEW, NOW, roster) for each in both])
    assert sorted(type(each).__name__ for each in outcomes) == ["NoneType", "VersionConflict"]


# 3 configurations with 2 fields and 2 mappings with 1 field: all values to re-encrypt, in their order.
PLACES = [
    *(ValuePlace("config", "store", name, field) for name in ("a", "b", "c") for field in ("x", "y")),
    *(ValuePlace("mapping", "people", f"user:{name}", "x") for name in ("a", "b")),
]


@pytest.fixture
def filled(database: Database, environment: EnvironmentRepository) -> ConfigRepository:
    """There is a value at each of PLACES, encrypted with OLD."""
    applications, fields = ApplicationRepository(database), (Field("x"), Field("y"))
    configs = ConfigRepository(database)
    for name, kind in (("store", ApplicationType.CONFIG_STORE), ("people", ApplicationType.INDIVIDUAL)):
        applications.put(Application(name, "", "", True, (), (), fields, 0, kind), None)
    for name in ("a", "b", "c"):
        put_config(configs, ConfigRecord("store", name, 0, NOW, {"x": b"old", "y": b"old"}), OLD, WriteOptions(0))
    changes = [
        MappingChange(Mapping(f"user:{name}", name, 0, False, False, 0, None, {"x": OLD}), {"x": b"old"}) for name in ("a", "b")
    ]
    MappingRepository(database).put("people", changes, OLD, NOW)
    return configs


def renew(rotation: RotationRepository, after: ValuePlace | None, limit: int) -> list[StoredCiphertext]:
    """Re-encrypt one batch."""
    values = rotation.read_values_to_re_encrypt(NEW, after, limit)
    assert {value.envelope for value in values} <= {b"old"}
    assert rotation.store_re_encrypted("m1", 1, NEW, [(value, b"new") for value in values]) == len(values)
    return values


def test_values_left_to_re_encrypt_are_counted_by_key(rotation: RotationRepository, filled: ConfigRepository) -> None:
    """Values of configurations and of mappings count. Without any key, the result is 0."""
    assert [rotation.count_values_under_keys(keys) for keys in ([OLD], [NEW], [], [OLD, NEW])] == [len(PLACES), 0, 0, len(PLACES)]


@pytest.mark.parametrize("limit", [1, 3, 6, 7, 8, 100])
def test_all_values_are_re_encrypted_with_any_batch_size(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, filled: ConfigRepository, limit: int
) -> None:
    """Each value comes once and in order, and is not returned again afterwards."""
    rotate(database, rotation)
    assert rotation.count_values_by_key_id() == {OLD: 8}
    seen: list[ValuePlace] = []
    while batch := renew(rotation, seen[-1] if seen else None, limit):
        seen += [value.place for value in batch]
    assert seen == PLACES
    assert rotation.count_values_by_key_id() == {NEW: 8}
    with database.read_only_connection() as connection:  # these are no real ciphertexts, so a repository would reject them
        stored = connection.execute(text("SELECT field, envelope FROM config_value WHERE name = 'b'")).all()
    assert dict(stored) == {"x": b"new", "y": b"new"}
    assert rotation.read_values_to_re_encrypt(NEW, None, limit) == []


def test_batch_of_large_values_ends_early(rotation: RotationRepository, filled: ConfigRepository) -> None:
    large = bytes(MAX_BATCH_BYTES // 2)
    put_config(filled, ConfigRecord("store", "b", 1, NOW, {"x": large, "y": large}), OLD, WriteOptions())
    first = rotation.read_values_to_re_encrypt(NEW, None, 100)
    second = rotation.read_values_to_re_encrypt(NEW, first[-1].place, 100)
    assert [[each.place for each in batch] for batch in (first, second)] == [PLACES[:4], PLACES[4:]]
    assert (is_full_batch(first, 100), is_full_batch(second, 100)) == (True, False)


def test_re_encryption_keeps_values_that_were_changed_meanwhile(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, filled: ConfigRepository
) -> None:
    """All other values are replaced."""
    rotate(database, rotation)
    values = rotation.read_values_to_re_encrypt(NEW, None, 100)
    put_config(filled, ConfigRecord("store", "b", 1, NOW, {"x": b"newer"}), NEW, WriteOptions(1))
    assert rotation.store_re_encrypted("m1", 1, NEW, [(value, b"new") for value in values]) == 6
    assert filled.get_config("store", "b").record.envelopes == {"x": b"newer"}
    assert rotation.count_values_by_key_id() == {NEW: 7}


def test_values_are_re_encrypted_only_with_the_current_key(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, filled: ConfigRepository
) -> None:
    """A caller that works for an earlier rotation gets an error."""
    rotate(database, rotation)
    with pytest.raises(VersionConflict):
        rotation.store_re_encrypted("m1", 1, OLD, [(value, b"new") for value in rotation.read_values_to_re_encrypt(NEW, None, 100)])
    assert rotation.count_values_by_key_id() == {OLD: 8}


def prunes(*key_ids: bytes) -> dict[LedgerRecord, bytes]:
    return {LedgerRecord(LEDGER_KIND_PRUNE, key_id.hex(), "now"): b"tag" for key_id in key_ids}


def test_key_is_not_deleted_while_a_value_uses_it(
    database: Database, environment: EnvironmentRepository, rotation: RotationRepository, filled: ConfigRepository
) -> None:
    """An unused secret is deleted with its backups. The current one stays, even if it is named."""
    rotate(database, rotation)
    renew(rotation, None, 7)
    with pytest.raises(VersionConflict):
        rotation.prune_retired_secrets("m1", 1, prunes(OLD), [OLD])
    assert len(environment.read().keys) == 2
    renew(rotation, None, 7)
    rotation.prune_retired_secrets("m1", 1, prunes(OLD, NEW), [OLD, NEW])
    found = environment.read()
    assert (set(found.canaries), found.backup) == ({NEW}, backup(NEW))
    assert SyncRepository(database).read_with_servers().stored.tags == prunes(OLD)


@pytest.mark.needs("postgres")
@pytest.mark.parametrize("empty_url", ["postgresql"], indirect=True)
def test_re_encryption_skips_locked_values(
    environment: EnvironmentRepository, rotation: RotationRepository, filled: ConfigRepository, database: Database
) -> None:
    """PostgreSQL locks rows, so nobody has to wait. SQLite allows only one writer at a time."""
    rotate(database, rotation)
    values = rotation.read_values_to_re_encrypt(NEW, None, 100)
    with database.transaction() as connection:
        connection.execute(text("SELECT * FROM config_value WHERE name = 'b' FOR UPDATE"))
        assert rotation.store_re_encrypted("m1", 1, NEW, [(value, b"new") for value in values]) == 6
    assert rotation.count_values_by_key_id() == {OLD: 2, NEW: 6}
