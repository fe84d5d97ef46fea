"""The master in the database: only one server wins each epoch, and the next master waits until the earlier one has stopped."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from waiting import wait_for

from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Environment
from ssod.errors import StaleEpoch


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    return EnvironmentRepository(database)


@pytest.fixture
def mastership(database: Database) -> MastershipRepository:
    return MastershipRepository(database)


def _confirmed(database: Database, server: str, epoch: int) -> Environment:
    MastershipRepository(database).confirm_mastership(server, epoch)
    return EnvironmentRepository(database).read()


@pytest.mark.medium
def test_only_one_of_twenty_simultaneous_activations_succeeds(
    environment: EnvironmentRepository, open_database: Callable[[], Database]
) -> None:
    """In every epoch, exactly one update succeeds, and all others learn who won."""
    contenders = {f"s{number}": MastershipRepository(open_database()) for number in range(20)}
    for epoch in range(4):
        outcomes = run_concurrently([partial(each.activate_master, name, epoch, None) for name, each in contenders.items()])
        assert outcomes.count(epoch + 1) == 1
        winner = list(contenders)[outcomes.index(epoch + 1)]
        found = environment.read()
        assert (found.master, found.epoch) == (winner, epoch + 1)
        for refusal in outcomes:
            if refusal != epoch + 1:
                assert isinstance(refusal, StaleEpoch)
                assert f"(master: {winner})" in refusal.detail


@pytest.mark.parametrize("expected", [0, 2, 99])
def test_activation_is_refused_if_it_expects_another_epoch(
    mastership: MastershipRepository, environment: EnvironmentRepository, expected: int
) -> None:
    """The expected epoch may be older or newer than that of the database."""
    mastership.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch, match="the database is at epoch 1"):
        mastership.activate_master("m2", expected, None)
    assert environment.read()[1:3] == ("m1", 1)


def test_deactivation_removes_the_master_and_increases_the_epoch(
    mastership: MastershipRepository, environment: EnvironmentRepository
) -> None:
    """Because of the new epoch, no action of the old master can still succeed."""
    mastership.activate_master("m1", 0, None)
    assert mastership.deactivate_master("m1", 1, acts=True) == 2
    assert environment.read()[1:3] == (None, 2)


@pytest.mark.parametrize(("name", "epoch"), [("m2", 1), ("m1", 0), ("m1", 2)])
def test_only_the_current_master_can_be_deactivated(
    mastership: MastershipRepository, environment: EnvironmentRepository, name: str, epoch: int
) -> None:
    """This is refused for another server, and for the same server with another epoch."""
    mastership.activate_master("m1", 0, None)
    with pytest.raises(StaleEpoch):
        mastership.deactivate_master(name, epoch, acts=True)
    assert environment.read()[1:3] == ("m1", 1)


def test_next_master_sees_the_confirmation_of_the_earlier_one(
    mastership: MastershipRepository, database: Database, environment: EnvironmentRepository
) -> None:
    """The database's clock gives the age of the confirmation. The master of the same epoch does not wait for itself."""
    mastership.activate_master("m1", 0, None)
    assert _confirmed(database, "m1", 1).earlier_master_confirmed is None
    assert environment.read().earlier_master_confirmed is None
    mastership.activate_master("m2", 1, None)
    found = environment.read().earlier_master_confirmed
    assert found is not None
    assert 0 <= found < 60


@pytest.mark.parametrize(("name", "epoch"), [("m1", 1), ("m1", 2), ("m3", 2)])
def test_only_the_current_master_can_confirm_itself(
    mastership: MastershipRepository, database: Database, environment: EnvironmentRepository, name: str, epoch: int
) -> None:
    """An old master learns which server is master now, and writes nothing."""
    mastership.activate_master("m1", 0, None)
    mastership.activate_master("m2", 1, None)
    assert _confirmed(database, name, epoch).master == "m2"
    mastership.activate_master("m4", 2, None)
    assert environment.read().earlier_master_confirmed is None


def test_nobody_waits_for_a_master_that_has_stepped_down(
    mastership: MastershipRepository, database: Database, environment: EnvironmentRepository
) -> None:
    """The old master removes its own confirmation, but no other."""
    mastership.activate_master("m1", 0, None)
    confirmed = _confirmed(database, "m1", 1).confirmation
    mastership.activate_master("m2", 1, None)
    for epoch, confirmation in ((9, confirmed), (1, None), (1, 0.5)):
        mastership.record_step_down(epoch, confirmation)
        assert environment.read().earlier_master_confirmed is not None
    mastership.record_step_down(1, confirmed)
    assert environment.read().earlier_master_confirmed is None


def test_next_master_waits_until_the_deactivated_one_has_stopped(
    mastership: MastershipRepository, database: Database, environment: EnvironmentRepository
) -> None:
    """When the old master reports that it has stopped, the next one can start at once."""
    mastership.activate_master("m1", 0, None)
    confirmed = _confirmed(database, "m1", 1).confirmation
    mastership.deactivate_master("m1", 1, acts=True)
    mastership.activate_master("m2", 2, None)
    assert (
        environment.read().earlier_master_confirmed is not None
    )  # m1 still acts, because it does not know yet that it was deactivated
    mastership.record_step_down(1, confirmed)
    assert environment.read().earlier_master_confirmed is None


def test_next_master_does_not_wait_if_the_old_one_had_already_stopped(
    mastership: MastershipRepository, environment: EnvironmentRepository
) -> None:
    """This also holds if a running check has written a confirmation after the old master had stopped acting."""
    mastership.activate_master("m1", 0, None)
    mastership.confirm_mastership("m1", 1)
    mastership.deactivate_master("m1", 1, acts=False)
    mastership.confirm_mastership("m1", 1)
    mastership.activate_master("m2", 2, None)
    assert environment.read().earlier_master_confirmed is None


@pytest.mark.parametrize("acts", [True, False])
def test_deactivation_keeps_the_confirmation_of_an_earlier_master(
    mastership: MastershipRepository, environment: EnvironmentRepository, acts: bool
) -> None:
    """A server that was named master but never became active does not change the wait for the master before it."""
    mastership.activate_master("m1", 0, None)
    mastership.confirm_mastership("m1", 1)
    mastership.activate_master("m2", 1, None)
    mastership.deactivate_master("m2", 2, acts=acts)
    mastership.activate_master("m3", 3, None)
    assert environment.read().earlier_master_confirmed is not None


def test_writable_database_is_recognized(mastership: MastershipRepository) -> None:
    """This is true for a primary, and for a writable file."""
    assert mastership.is_writable()


def test_database_records_when_the_epoch_has_changed(mastership: MastershipRepository, environment: EnvironmentRepository) -> None:
    """The time comes from the database's clock, and changes only with the epoch. There is none before the first change."""
    assert environment.read().epoch_since is None
    before = datetime.now(UTC)
    mastership.activate_master("m1", 0, None)
    first = environment.read().epoch_since
    assert first is not None
    assert before - timedelta(milliseconds=1) <= first <= datetime.now(UTC)  # SQLite stores milliseconds
    mastership.confirm_mastership("m1", 1)
    mastership.record_step_down(1, None)
    assert environment.read().epoch_since == first
    wait_for(lambda: datetime.now(UTC) - first > timedelta(milliseconds=2), "the clock has gone on")
    mastership.deactivate_master("m1", 1, acts=False)
    second = environment.read().epoch_since
    assert second is not None
    assert second > first
