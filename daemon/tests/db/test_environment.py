"""The environment in the database: only one server wins each epoch, and only the master of the epoch can write."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from keys import counting_random, secret
from sqlalchemy import text
from waiting import wait_for

from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import BackupRecord, Environment, MasterKeyRecord, ServerReport
from ssod.db.servers import ServerRepository
from ssod.errors import MasterSecretExists, ServerNotFound, StaleEpoch

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
REPORT = ServerReport(True, "ab" * 16, None, 3, "0.1.0")


def key(number: int) -> MasterKeyRecord:
    return MasterKeyRecord(secret(number).id, secret(number).make_canary(counting_random()), NOW)


def backup(digest: str, minutes: int = 0, number: int = 1) -> BackupRecord:
    return BackupRecord(digest * 64, secret(number).id, NOW + timedelta(minutes=minutes), "m1:/backup", "passphrase")


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    return EnvironmentRepository(database)


@pytest.fixture
def servers(database: Database) -> ServerRepository:
    return ServerRepository(database)


def _confirmed(environment: EnvironmentRepository, server: str, epoch: int) -> Environment:
    environment.confirm_mastership(server, epoch)
    return environment.read()


def test_only_one_of_twenty_simultaneous_activations_succeeds(open_database: Callable[[], Database]) -> None:
    """In every epoch, exactly one update succeeds, and all others learn who won."""
    contenders = {f"s{number}": EnvironmentRepository(open_database()) for number in range(20)}
    for epoch in range(4):
        outcomes = run_concurrently([partial(each.activate_master, name, epoch, None) for name, each in contenders.items()])
        assert outcomes.count(epoch + 1) == 1
        winner = list(contenders)[outcomes.index(epoch + 1)]
        found = next(iter(contenders.values())).read()
        assert (found.master, found.epoch) == (winner, epoch + 1)
        for refusal in outcomes:
            if refusal != epoch + 1:
                assert isinstance(refusal, StaleEpoch)
                assert f"(master: {winner})" in refusal.detail


@pytest.mark.parametrize("expected", [0, 2, 99])
def test_activation_is_refused_if_it_expects_another_epoch(environment: EnvironmentRepository, expected: int) -> None:
    """The expected epoch may be older or newer than that of the database."""
    environment.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch, match="the database is at epoch 1"):
        environment.activate_master("m2", expected, None)
    assert environment.read()[1:3] == ("m1", 1)


def test_deactivation_removes_the_master_and_increases_the_epoch(environment: EnvironmentRepository) -> None:
    """Because of the new epoch, no action of the old master can still succeed."""
    environment.activate_master("m1", 0, None)
    assert environment.deactivate_master("m1", 1, acts=True) == 2
    assert environment.read()[1:3] == (None, 2)


@pytest.mark.parametrize(("name", "epoch"), [("m2", 1), ("m1", 0), ("m1", 2)])
def test_only_the_current_master_can_be_deactivated(environment: EnvironmentRepository, name: str, epoch: int) -> None:
    """This is refused for another server, and for the same server with another epoch."""
    environment.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch):
        environment.deactivate_master(name, epoch, acts=True)
    assert environment.read()[1:3] == ("m1", 1)


def test_next_master_sees_the_confirmation_of_the_earlier_one(environment: EnvironmentRepository) -> None:
    """The database's clock gives the age of the confirmation. The master of the same epoch does not wait for itself."""
    environment.activate_master("m1", 0, None)
    assert _confirmed(environment, "m1", 1).earlier_master_confirmed is None
    assert environment.read().earlier_master_confirmed is None
    environment.activate_master("m2", 1, None)
    found = environment.read().earlier_master_confirmed
    assert found is not None
    assert 0 <= found < 60


@pytest.mark.parametrize(("name", "epoch"), [("m1", 1), ("m1", 2), ("m3", 2)])
def test_only_the_current_master_can_confirm_itself(environment: EnvironmentRepository, name: str, epoch: int) -> None:
    """An old master learns which server is master now, and writes nothing."""
    environment.activate_master("m1", 0, None)
    environment.activate_master("m2", 1, None)
    assert _confirmed(environment, name, epoch).master == "m2"
    environment.activate_master("m4", 2, None)
    assert environment.read().earlier_master_confirmed is None


def test_nobody_waits_for_a_master_that_has_stepped_down(environment: EnvironmentRepository) -> None:
    """The old master removes its own confirmation, but no other."""
    environment.activate_master("m1", 0, None)
    confirmed = _confirmed(environment, "m1", 1).confirmation
    environment.activate_master("m2", 1, None)
    for epoch, confirmation in ((9, confirmed), (1, None), (1, 0.5)):
        environment.record_step_down(epoch, confirmation)
        assert environment.read().earlier_master_confirmed is not None
    environment.record_step_down(1, confirmed)
    assert environment.read().earlier_master_confirmed is None


def test_next_master_waits_until_the_deactivated_one_has_stopped(environment: EnvironmentRepository) -> None:
    """When the old master reports that it has stopped, the next one can start at once."""
    environment.activate_master("m1", 0, None)
    confirmed = _confirmed(environment, "m1", 1).confirmation
    environment.deactivate_master("m1", 1, acts=True)
    environment.activate_master("m2", 2, None)
    assert (
        environment.read().earlier_master_confirmed is not None
    )  # m1 still acts, because it does not know yet that it was deactivated
    environment.record_step_down(1, confirmed)
    assert environment.read().earlier_master_confirmed is None


def test_next_master_does_not_wait_if_the_old_one_had_already_stopped(environment: EnvironmentRepository) -> None:
    """This also holds if a running check has written a confirmation after the old master had stopped acting."""
    environment.activate_master("m1", 0, None)
    environment.confirm_mastership("m1", 1)
    environment.deactivate_master("m1", 1, acts=False)
    environment.confirm_mastership("m1", 1)
    environment.activate_master("m2", 2, None)
    assert environment.read().earlier_master_confirmed is None


@pytest.mark.parametrize("acts", [True, False])
def test_deactivation_keeps_the_confirmation_of_an_earlier_master(environment: EnvironmentRepository, acts: bool) -> None:
    """A server that was named master but never became active does not change the wait for the master before it."""
    environment.activate_master("m1", 0, None)
    environment.confirm_mastership("m1", 1)
    environment.activate_master("m2", 1, None)
    environment.deactivate_master("m2", 2, acts=acts)
    environment.activate_master("m3", 3, None)
    assert environment.read().earlier_master_confirmed is not None


def test_the_first_secret_becomes_current(environment: EnvironmentRepository) -> None:
    """Its id and canary are stored unchanged, with the time in UTC."""
    environment.activate_master("m1", 0, None)
    environment.add_first_secret("m1", 1, key(1))
    found = environment.read()
    assert found.current_key_id == secret(1).id
    assert found.keys == (key(1),)
    assert secret(1).can_open_canary(found.canaries[secret(1).id])
    assert found.backup is None


def test_only_one_of_many_first_secrets_is_stored(open_database: Callable[[], Database]) -> None:
    """This holds even if several threads of the master create one."""
    contenders = [EnvironmentRepository(open_database()) for _ in range(8)]
    contenders[0].activate_master("m1", 0, None)
    outcomes = run_concurrently([partial(each.add_first_secret, "m1", 1, key(number)) for number, each in enumerate(contenders)])
    assert outcomes.count(None) == 1
    assert sum(isinstance(each, MasterSecretExists) for each in outcomes) == 7
    found = contenders[0].read()
    assert [each.key_id for each in found.keys] == [found.current_key_id] == [secret(outcomes.index(None)).id]


@pytest.mark.parametrize(("name", "epoch"), [("m2", 1), ("m1", 0), ("m1", 2)])
def test_only_the_current_master_can_write_secrets_and_backups(environment: EnvironmentRepository, name: str, epoch: int) -> None:
    """Secrets and backups from a wrong or old master are refused in the same transaction."""
    environment.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch):
        environment.add_first_secret(name, epoch, key(1))
    environment.add_first_secret("m1", 1, key(1))
    with pytest.raises(StaleEpoch):
        environment.record_backup(name, epoch, backup("a"))
    assert environment.read().backup is None


def test_newest_backup_of_the_current_secret_counts(environment: EnvironmentRepository) -> None:
    """Older backups do not replace it. If the same file is verified again, only the time changes."""
    environment.activate_master("m1", 0, None)
    environment.add_first_secret("m1", 1, key(1))
    environment.record_backup("m1", 1, backup("a", minutes=5))
    environment.record_backup("m1", 1, backup("b", minutes=1))
    assert environment.read().backup == backup("a", minutes=5)
    environment.record_backup("m1", 1, backup("b", minutes=9))
    assert environment.read().backup == backup("b", minutes=9)


def test_a_backup_of_a_retired_secret_does_not_count(database: Database, environment: EnvironmentRepository) -> None:
    """When the current secret changes, a new backup is necessary."""
    environment.activate_master("m1", 0, None)
    environment.add_first_secret("m1", 1, key(1))
    environment.record_backup("m1", 1, backup("a"))
    with database.transaction() as connection:
        record = key(2)
        connection.execute(
            text("INSERT INTO master_key (key_id, canary, created_at) VALUES (:i, :c, :t)"),
            {"i": record.key_id, "c": record.canary, "t": NOW},
        )
        connection.execute(text("UPDATE environment SET current_key_id = :i"), {"i": record.key_id})
    assert environment.read().backup is None


def test_writable_database_is_recognized(environment: EnvironmentRepository) -> None:
    """This is true for a primary, and for a writable file."""
    assert environment.is_writable()


def test_a_server_is_enrolled_changed_and_removed(servers: ServerRepository) -> None:
    """Enrolling a server again changes the given values, but keeps the server's last report."""
    assert servers.enrol("s1", "10.0.0.1:7443", False, NOW).attached is None
    servers.store_report("s1", REPORT, NOW)
    changed = servers.enrol("s1", "10.0.0.2:7443", True, NOW + timedelta(days=1))
    assert (changed.address, changed.may_become_master, changed.attached, changed.last_seen) == ("10.0.0.2:7443", True, True, NOW)
    assert servers.all() == (changed,)
    servers.remove("s1", NOW)
    assert servers.all() == ()


def test_report_without_the_end_of_the_audit_log_keeps_the_stored_one(servers: ServerRepository) -> None:
    """A server that has just started has not read its log yet."""
    servers.enrol("s1", "10.0.0.1:7443", False, NOW)
    servers.store_report("s1", REPORT._replace(audit_sequence=2**40, audit_head="c" * 64), NOW)
    servers.store_report("s1", REPORT, NOW + timedelta(days=1))
    (server,) = servers.all()
    assert (server.audit_sequence, server.audit_head, server.last_seen) == (2**40, "c" * 64, NOW + timedelta(days=1))


def test_report_of_an_unknown_server_is_ignored(servers: ServerRepository) -> None:
    """It does not create a row."""
    servers.store_report("stranger", REPORT, NOW)
    assert servers.all() == ()


def test_removing_an_unknown_server_fails(servers: ServerRepository) -> None:
    """The error contains the name."""
    with pytest.raises(ServerNotFound, match="s9"):
        servers.remove("s9", NOW)


def test_server_enrolled_many_times_at_once_is_stored_once(open_database: Callable[[], Database]) -> None:
    """The slower callers get no error about the database."""
    outcomes = run_concurrently(
        [partial(ServerRepository(open_database()).enrol, "s1", f"10.0.0.{n}:7443", False, NOW) for n in range(8)]
    )
    assert {getattr(each, "problem", "enrolled") for each in outcomes} <= {"enrolled", "version-conflict"}
    assert [server.name for server in ServerRepository(open_database()).all()] == ["s1"]


def test_database_records_when_the_epoch_has_changed(environment: EnvironmentRepository) -> None:
    """The time comes from the database's clock, and changes only with the epoch. There is none before the first change."""
    assert environment.read().epoch_since is None
    before = datetime.now(UTC)
    environment.activate_master("m1", 0, None)
    first = environment.read().epoch_since
    assert first is not None
    assert before - timedelta(milliseconds=1) <= first <= datetime.now(UTC)  # SQLite stores milliseconds
    environment.confirm_mastership("m1", 1)
    environment.record_step_down(1, None)
    assert environment.read().epoch_since == first
    wait_for(lambda: datetime.now(UTC) - first > timedelta(milliseconds=2), "the clock has gone on")
    environment.deactivate_master("m1", 1, acts=False)
    second = environment.read().epoch_since
    assert second is not None
    assert second > first
