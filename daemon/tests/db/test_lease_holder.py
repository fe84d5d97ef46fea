"""The role of master belongs to one running ssod. The database refuses confirmations from another one with the same name."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from functools import partial

import psycopg
import pytest
from concurrently import run_concurrently
from databases import create_schema
from db_connect import connect_with_long_timeouts
from postgres import Postgres
from sqlalchemy import text

from ssod.core.ha.lease import DaemonInstance
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.environment import EnvironmentRepository, lock_and_read_environment
from ssod.db.mastership import MastershipRepository
from ssod.db.servers import ServerRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)

Open = Callable[..., MastershipRepository]


@pytest.fixture
def instance(url: str) -> Iterator[Open]:
    """The mastership as one running ssod sees it."""
    with ExitStack() as stack:

        def begin(name: str, before: str | None = None) -> MastershipRepository:
            database = Database(connect_with_long_timeouts(url), DaemonInstance(name, before))
            stack.callback(database.dispose)
            return MastershipRepository(database)

        yield begin


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    return EnvironmentRepository(database)


def test_clone_of_the_master_cannot_confirm_itself(environment: EnvironmentRepository, instance: Open) -> None:
    """This holds before the master's first confirmation, and afterwards."""
    original, clone = instance("original"), instance("clone")
    original.activate_master("m1", 0, None)
    assert clone.confirm_mastership("m1", 1) is None
    assert original.confirm_mastership("m1", 1) is not None
    assert clone.confirm_mastership("m1", 1) is None
    assert environment.read().holder.id == "original"


def test_restarted_master_keeps_its_role(instance: Open) -> None:
    """The earlier process has ended, so it cannot come back."""
    first, second = instance("first"), instance("second", "first")
    first.activate_master("m1", 0, None)
    first.confirm_mastership("m1", 1)
    assert second.confirm_mastership("m1", 1) is not None
    assert first.confirm_mastership("m1", 1) is None


def test_only_one_of_many_clones_replaces_a_silent_master(environment: EnvironmentRepository, instance: Open) -> None:
    """All have seen the same last confirmation, and the first write changes it."""
    original = instance("original")
    original.activate_master("m1", 0, None)
    original.confirm_mastership("m1", 1)
    seen = environment.read().holder
    others = [instance(f"clone{number}") for number in range(5)]
    outcomes = run_concurrently([partial(each.confirm_mastership, "m1", 1, seen) for each in others])
    assert len([each for each in outcomes if each is not None]) == 1


def test_another_process_can_replace_a_master_that_has_stepped_down(environment: EnvironmentRepository, instance: Open) -> None:
    """There is no confirmation to wait for."""
    original, other = instance("original"), instance("other")
    original.activate_master("m1", 0, None)
    original.record_step_down(1, original.confirm_mastership("m1", 1))
    free = environment.read().holder
    assert free.confirmed_at is None
    assert other.confirm_mastership("m1", 1, free) is not None


def test_master_of_an_older_version_is_not_replaced_at_once(environment: EnvironmentRepository, instance: Open, url: str) -> None:
    """An older ssod writes the time of its confirmation, but not its identity. So it may still be active. It can be replaced only
    if this time stays the same.
    """
    engine = create_database_engine(url)
    with engine.begin() as connection:
        connection.execute(text("UPDATE environment SET master = 'm1', epoch = 1, confirmed_at = 1, confirmed_epoch = 1"))
    engine.dispose()
    new = instance("new", "before")
    assert new.confirm_mastership("m1", 1) is None
    found = environment.read().holder
    assert (found.id, found.confirmed_at) == (None, 1)
    assert new.confirm_mastership("m1", 1, found) is not None


def test_confirmation_changes_only_its_time(environment: EnvironmentRepository, instance: Open) -> None:
    """This matters because it is written every two seconds."""
    original = instance("original")
    original.activate_master("m1", 0, None)
    original.confirm_mastership("m1", 1)
    before = environment.read()
    again = original.confirm_mastership("m1", 1)
    after = environment.read()
    assert before.holder.confirmed_at != again == after.holder.confirmed_at
    assert before[:6] == after[:6]


def test_master_learns_of_a_rival_for_its_role(environment: EnvironmentRepository, instance: Open) -> None:
    """The rival is reported only while it wants the same role."""
    original, clone = instance("original"), instance("clone")
    original.activate_master("m1", 0, None)
    clone.record_rival_master("m1", 9)
    assert environment.read().rival is None
    clone.record_rival_master("m1", 1)
    rival = environment.read().rival
    assert rival is not None
    assert rival.id == "clone"


@pytest.mark.slow
@pytest.mark.parametrize("table", ["server", "master_key", "backup"])
def test_master_can_confirm_itself_while_another_table_is_locked(postgres: Postgres, table: str) -> None:
    """The confirmation waits only for its own row."""
    url = postgres.url()
    create_schema(url)
    database = Database(create_database_engine(url))
    mastership = MastershipRepository(database)
    mastership.activate_master("m1", 0, None)
    with psycopg.connect(host=str(postgres.directory), dbname=database.engine.url.database, user="ssod") as other:
        other.execute(f"LOCK TABLE {table} IN ACCESS EXCLUSIVE MODE")  # type: ignore[call-overload]
        assert mastership.confirm_mastership("m1", 1) is not None
        # The same holds if another writer has locked the environment's row and waits for that table.
        writing = run_concurrently(
            [partial(ServerRepository(database).enrol, "s1", "s1:1", False, NOW), partial(mastership.confirm_mastership, "m1", 1)]
        )
        assert isinstance(writing[1], float)
    database.dispose()


def test_writer_that_has_locked_the_environment_gives_up_before_the_master_does(postgres: Postgres) -> None:
    url = postgres.url()
    create_schema(url)
    database = Database(create_database_engine(url))
    with database.transaction() as connection:
        assert connection.exec_driver_sql("SHOW lock_timeout").scalar() == "4s"
        lock_and_read_environment(connection)
        assert connection.exec_driver_sql("SHOW lock_timeout").scalar() == "2s"
    database.dispose()


@pytest.mark.parametrize("epoch", [1, 3], ids=["older", "newer"])
def test_master_cannot_confirm_another_epoch(database: Database, epoch: int) -> None:
    """The same server is the master of epoch 2, so only the epoch differs."""
    mastership = MastershipRepository(database)
    mastership.activate_master("m2", 0, None)
    assert mastership.activate_master("m1", 1, None) == 2
    assert mastership.confirm_mastership("m1", epoch) is None
    assert mastership.confirm_mastership("m1", 2) is not None
