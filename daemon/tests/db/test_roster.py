"""A random value, the roster, shows a server that the list of servers has changed. So it need not read the list with each check."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial

import pytest
from concurrently import run_concurrently
from sqlalchemy import text

from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.records import ServerReport
from ssod.db.servers import ServerRepository
from ssod.node.ha.repository import SyncRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
REPORT = ServerReport(True, "ab" * 16, None, 3, "0.1.0")

CHANGES: dict[str, Callable[[ServerRepository], object]] = {
    "enrolled": lambda servers: servers.enrol("s2", "s2:1", False, NOW),
    "another address": lambda servers: servers.enrol("s1", "s1:2", False, NOW),
    "may become master": lambda servers: servers.enrol("s1", "s1:1", True, NOW),
    "removed": lambda servers: servers.remove("s1", NOW),
}

# The same actions by the previous version of ssod, which does not know the roster.
OLDER = {
    "enrolled": "INSERT INTO server (name, address, may_become_master, enrolled_at) VALUES ('s2', 's2:1', false, '2026-01-02')",
    "changed": "UPDATE server SET address = 's1:2', may_become_master = false WHERE name = 's1'",
    "removed": "DELETE FROM server WHERE name = 's1'",
}


@pytest.fixture
def environment(database: Database) -> EnvironmentRepository:
    return EnvironmentRepository(database)


@pytest.fixture
def servers(database: Database) -> ServerRepository:
    """The repository with one enrolled server."""
    servers = ServerRepository(database)
    servers.enrol("s1", "s1:1", False, NOW)
    return servers


def test_unchanged_list_of_servers_is_not_read_again(database: Database, servers: ServerRepository) -> None:
    """This also holds after the regular reports of servers, and after confirmations of the master."""
    MastershipRepository(database).activate_master("m1", 0, None)
    known = SyncRepository(database).read_with_servers()
    assert [each.name for each in known.servers or ()] == ["s1"]
    for _ in range(3):
        servers.store_report("s1", REPORT, NOW)
        assert SyncRepository(database).read_with_servers(known.environment.roster).servers is None
        MastershipRepository(database).confirm_mastership("m1", 1)
        assert SyncRepository(database).read_with_servers(known.environment.roster).servers is None


@pytest.mark.parametrize("change", CHANGES)
def test_changed_list_of_servers_is_read_again(
    database: Database, environment: EnvironmentRepository, servers: ServerRepository, change: str
) -> None:
    """The roster changes in the same transaction as the list, so the next check finds the change."""
    rosters = [environment.read().roster]
    CHANGES[change](servers)
    found = SyncRepository(database).read_with_servers(rosters[0])
    assert found.servers == servers.all()
    assert found.environment.roster not in rosters


@pytest.mark.parametrize("change", OLDER)
def test_changes_to_servers_by_an_older_version_are_noticed(
    environment: EnvironmentRepository, servers: ServerRepository, database: Database, change: str
) -> None:
    before = environment.read().roster
    with database.transaction() as connection:
        connection.execute(text(OLDER[change]))
    assert SyncRepository(database).read_with_servers(before).servers == servers.all()


def test_roster_never_repeats(environment: EnvironmentRepository, servers: ServerRepository) -> None:
    """The value is random and not a counter. So it also does not repeat after a database was restored from an older copy."""
    seen = {environment.read().roster}
    for number in range(20):
        servers.enrol("s1", f"s1:{number}", False, NOW)
        seen.add(environment.read().roster)
    assert len(seen) == 21


def test_simultaneous_enrolments_and_removals_do_not_deadlock(
    open_database: Callable[[], Database], servers: ServerRepository
) -> None:
    """A server is enrolled while it is being removed. Either order is possible, and there is no error about the database."""

    def act(repository: ServerRepository, number: int) -> None:
        if number % 2:
            repository.enrol("s1", f"s1:{number}", False, NOW)
        elif any(each.name == "s1" for each in repository.all()):
            repository.remove("s1", NOW)

    for _ in range(3):
        outcomes = run_concurrently([partial(act, ServerRepository(open_database()), number) for number in range(8)])
        assert {type(each).__name__ for each in outcomes} <= {"NoneType", "ServerNotFound", "VersionConflict"}, outcomes
