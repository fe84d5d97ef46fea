"""Credential mappings in the database: all changes or none, one account for each principal, and only the current key."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from keys import counting_random, secret
from sqlalchemy import insert, select, text

from ssod.applications.repository import ApplicationRepository
from ssod.db import schema as t
from ssod.db.bulk import MAX_CLEANED_ROWS
from ssod.db.database import Database
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, Mapping, MappingChange, MasterKeyRecord
from ssod.errors import ApplicationNotFound, ExternalIdTaken, InvalidValue, MappingNotFound, StaleMasterSecret, VersionConflict
from ssod.mappings.repository import MappingRepository
from ssod.mappings.ticket_repository import REDEEMED_TICKET_RETENTION, TicketRepository
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY, OTHER = secret(1).id, secret(2).id
FIELDS = (Field("password", masked=True), Field("pin", masked=True))


def application(name: str, kind: ApplicationType) -> Application:
    return Application(name, "", "", True, (), (), FIELDS, 0, kind)


def change(principal: str, account: str, version: int = 0, position: int = 0, **envelopes: bytes) -> MappingChange:
    mapping = Mapping(principal, account, position, False, False, version, None, dict.fromkeys(envelopes, KEY))
    return MappingChange(mapping, dict(envelopes))


@pytest.fixture
def repository(database: Database) -> MappingRepository:
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, secret(1).make_canary(counting_random()), NOW))
    with database.transaction() as connection:
        connection.execute(
            text("INSERT INTO master_key (key_id, canary, created_at) VALUES (:i, :c, :t)"), {"i": OTHER, "c": b"canary", "t": NOW}
        )
    applications = ApplicationRepository(database)
    for kind in ApplicationType:
        applications.put(application(kind.value, kind), None)
    return MappingRepository(database)


def accounts(repository: MappingRepository, name: str = "individual") -> dict[str, str]:
    return {mapping.principal: mapping.external_id for mapping in repository.list_page(name, "", 1000)}


def test_mapping_is_stored_unchanged(repository: MappingRepository) -> None:
    """Every part is stored, with the key of each value. The first version is 1."""
    desired = change("user:a", "A1", position=3, password=b"p", pin=b"n")
    desired = desired._replace(mapping=desired.mapping._replace(disabled_by_user=True, disabled_by_administrator=True))
    repository.put("individual", [desired], KEY, NOW)
    stored = desired.mapping._replace(version=1, updated_at=NOW)
    assert repository.find_by_principals("individual", ["user:a", "user:b"]) == {
        "user:a": (stored, {"password": b"p", "pin": b"n"})
    }
    assert repository.list_page("individual", "", 10) == [stored]


def test_new_values_replace_all_values_of_a_mapping(repository: MappingRepository) -> None:
    """Without envelopes, the values stay. New envelopes replace all of them, and an empty set deletes them."""
    repository.put("individual", [change("user:a", "A", password=b"p", pin=b"n")], KEY, NOW)
    repository.put("individual", [change("user:a", "B", 1)._replace(envelopes=None)], None, NOW)
    assert repository.find_by_principals("individual", ["user:a"])["user:a"].envelopes == {"password": b"p", "pin": b"n"}
    repository.put("individual", [change("user:a", "B", 2, pin=b"2")], KEY, NOW)
    assert repository.find_by_principals("individual", ["user:a"])["user:a"].envelopes == {"pin": b"2"}
    repository.put("individual", [change("user:a", "B", 3)], None, NOW)
    found = repository.find_by_principals("individual", ["user:a"])["user:a"]
    assert (found.envelopes, found.mapping.version, found.mapping.key_ids) == ({}, 4, {})


def test_mappings_are_listed_page_by_page(repository: MappingRepository) -> None:
    """The list is sorted by principal, and the number of values does not matter. It can also be limited to one account."""
    repository.put("individual", [change(f"user:{n:02}", f"A{n}", password=b"p", pin=b"n") for n in range(25)], KEY, NOW)
    results, after = [], ""
    while page := repository.list_page("individual", after, 10):
        assert all(sorted(each.key_ids) == ["password", "pin"] for each in page)
        results += [each.principal for each in page]
        after = page[-1].principal
    assert results == [f"user:{n:02}" for n in range(25)]
    assert [each.principal for each in repository.list_page("individual", "", 10, "A7", exclusive=True)] == ["user:07"]
    repository.put("group", [change(f"group:{n}", "shared") for n in range(3)], None, NOW)
    assert [each.principal for each in repository.list_page("group", "group:0", 10, "shared")] == ["group:1", "group:2"]


def test_lookup_returns_the_mapping_with_the_lowest_position(repository: MappingRepository) -> None:
    """If two mappings have the same position, the name decides. Without any mapping, the result is None."""
    placed = [("group:z", 1), ("group:a", 2), ("group:c", 1), ("group:first", 0)]
    repository.put("group", [change(name, "X", position=at, password=b"p") for name, at in placed], KEY, NOW)

    def first(*principals: str) -> str | None:
        found = repository.find_first_by_position("group", principals)
        assert found is None or found.envelopes == {"password": b"p"}
        return found.mapping.principal if found else None

    assert first("group:z", "group:a", "group:c") == "group:c"
    assert first("group:a", "group:unknown") == "group:a"
    assert first("group:unknown") is None
    assert first() is None


def test_no_change_is_made_if_one_is_refused(repository: MappingRepository) -> None:
    """In the error, the failed condition begins with the principal of the refused change."""
    repository.put("individual", [change("user:a", "A")], None, NOW)
    good = change("user:b", "B", password=b"p")
    for bad, error in [
        (change("user:c", "A"), ExternalIdTaken),
        (change("user:c", "B"), ExternalIdTaken),
        (change("user:c", "C", 4), VersionConflict),
        (change("user:c", "C", unknown=b"x"), InvalidValue),
        (change("group:c", "C"), InvalidValue),
    ]:
        with pytest.raises(error) as refusal:
            repository.put("individual", [good, bad], KEY, NOW)
        assert any(condition.startswith(f"{bad.mapping.principal}: ") for condition in refusal.value.conditions) or (
            bad.mapping.external_id == "B" and refusal.value.conditions[0].startswith("user:b: B is given to user:c")
        )
        assert accounts(repository) == {"user:a": "A"}


def test_two_principals_may_exchange_their_accounts(repository: MappingRepository) -> None:
    """This also works if one takes an account that another gives up. Keeping an account is not a change."""
    repository.put("individual", [change("user:a", "A"), change("user:b", "B"), change("user:c", "C")], None, NOW)
    repository.put("individual", [change("user:a", "B", 1), change("user:b", "A", 1), change("user:c", "C", 1, 5)], None, NOW)
    assert accounts(repository) == {"user:a": "B", "user:b": "A", "user:c": "C"}
    repository.put("individual", [change("user:a", "D", 2), change("user:e", "B")], None, NOW)
    assert accounts(repository) == {"user:a": "D", "user:b": "A", "user:c": "C", "user:e": "B"}


def test_groups_may_share_an_account(repository: MappingRepository) -> None:
    """Only in individual applications, each account belongs to a single principal."""
    repository.put("group", [change("group:a", "X"), change("group:b", "X")], None, NOW)
    assert accounts(repository, "group") == {"group:a": "X", "group:b": "X"}


@pytest.mark.parametrize(
    ("name", "principal"),
    [("individual", "group:a"), ("host_group", "a"), ("config_store", "user:a"), ("group", "a")],
)
def test_principal_must_fit_the_type_of_the_application(repository: MappingRepository, name: str, principal: str) -> None:
    """The type is checked in the transaction that writes."""
    with pytest.raises(InvalidValue):
        repository.put(name, [change(principal, "X")], None, NOW)
    with pytest.raises(ApplicationNotFound):
        repository.put("nothing", [change("user:a", "X")], None, NOW)


def test_value_is_refused_unless_its_key_is_current(repository: MappingRepository) -> None:
    """This holds for a retired key, and for an unknown one. A mapping without values needs no key."""
    for key in (OTHER, bytes(16)):
        with pytest.raises(StaleMasterSecret):
            repository.put("individual", [change("user:a", "A", password=b"p")], key, NOW)
    repository.put("individual", [change("user:a", "A")], None, NOW)
    assert accounts(repository) == {"user:a": "A"}


def test_only_one_of_many_simultaneous_writes_succeeds(
    open_database: Callable[[], Database], repository: MappingRepository
) -> None:
    """This holds for a new mapping and for a change. The others get a conflict."""
    for version in (0, 1):
        writers = [MappingRepository(open_database()) for _ in range(6)]
        calls = [partial(w.put, "individual", [change("user:a", f"A{n}", version)], None, NOW) for n, w in enumerate(writers)]
        outcomes = run_concurrently(calls)
        assert outcomes.count([version + 1]) == 1
        assert sum(isinstance(each, VersionConflict) for each in outcomes) == 5, outcomes


def test_only_one_of_many_principals_gets_the_same_account(
    open_database: Callable[[], Database], repository: MappingRepository
) -> None:
    """The error names the principal that has the account."""
    writers = [MappingRepository(open_database()) for _ in range(6)]
    outcomes = run_concurrently(
        [partial(w.put, "individual", [change(f"user:{n}", "A")], None, NOW) for n, w in enumerate(writers)]
    )
    assert outcomes.count([1]) == 1
    owner = outcomes.index([1])
    refused = [each.conditions for each in outcomes if isinstance(each, ExternalIdTaken)]
    assert refused == [(f"user:{n}: A is the account of user:{owner}",) for n in range(6) if n != owner], outcomes


def test_a_mapping_is_deleted_with_its_values(repository: MappingRepository) -> None:
    """Only this mapping is deleted, and only in the expected version."""
    repository.put("individual", [change("user:a", "A", password=b"p"), change("user:b", "B", password=b"q")], KEY, NOW)
    with pytest.raises(VersionConflict):
        repository.delete("individual", "user:a", 2)
    repository.delete("individual", "user:a", 1)
    assert accounts(repository) == {"user:b": "B"}
    with pytest.raises(MappingNotFound):
        repository.delete("individual", "user:a", 1)
    repository.put("individual", [change("user:a", "A")], None, NOW)
    assert repository.find_by_principals("individual", ["user:a"])["user:a"].envelopes == {}


def test_a_ticket_is_redeemed_once_on_all_servers(open_database: Callable[[], Database], repository: MappingRepository) -> None:
    """If many redeem it at the same time, only the first succeeds."""
    servers = [TicketRepository(open_database()) for _ in range(6)]
    outcomes = run_concurrently([partial(server.mark_redeemed, bytes(16), NOW, NOW) for server in servers])
    assert outcomes.count(True) == 1
    assert all(each is False or isinstance(each, VersionConflict) for each in outcomes if each is not True), outcomes
    assert servers[0].mark_redeemed(b"1" * 16, NOW, NOW)


def test_redeemed_ticket_is_deleted_long_after_it_has_expired(database: Database, repository: MappingRepository) -> None:
    """The next redeemed ticket removes the old row."""
    tickets = TicketRepository(database)
    assert tickets.mark_redeemed(bytes(16), NOW, NOW)
    assert not tickets.mark_redeemed(bytes(16), NOW, NOW + REDEEMED_TICKET_RETENTION)
    tickets.mark_redeemed(b"1" * 16, NOW + 2 * REDEEMED_TICKET_RETENTION, NOW + 2 * REDEEMED_TICKET_RETENTION)
    with database.transaction() as connection:
        assert connection.execute(text("SELECT count(*) FROM redeemed_ticket")).scalar_one() == 1


def test_redeemed_ticket_stays_redeemed_when_clock_of_another_server_is_ahead(database: Database) -> None:
    """That server deletes old tickets when it redeems one of its own."""
    tickets, now = TicketRepository(database), datetime.now(UTC)
    assert tickets.mark_redeemed(bytes(16), now, now)
    ahead = now + 2 * REDEEMED_TICKET_RETENTION
    assert tickets.mark_redeemed(b"1" * 16, ahead, ahead)
    assert not tickets.mark_redeemed(bytes(16), now, now)


def test_one_redemption_removes_only_some_expired_tickets(database: Database) -> None:
    old = [{"id": number.to_bytes(16), "expires_at": NOW - timedelta(days=1)} for number in range(1, MAX_CLEANED_ROWS + 6)]
    with database.transaction() as connection:
        connection.execute(insert(t.redeemed_ticket), old)
    assert TicketRepository(database).mark_redeemed(bytes(16), NOW, NOW)
    assert len(database.fetch_all(select(t.redeemed_ticket))) == 5 + 1
