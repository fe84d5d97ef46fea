"""Dates in the database, on both engines: with the history, with older servers, and as events."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from alert_receivers import FakeReceivers
from history_fixtures import FIELDS, OWNER, USER, OnServers, caller, config, define, read, write
from pki import certificate_until
from simulation import ADMIN, Host
from sqlalchemy import update

from ssod.alerts.expiry_notifier import MAX_QUEUED_EXPIRY_EVENTS, ExpiryNotifier
from ssod.alerts.outbox import AlertOutbox
from ssod.alerts.repository import AlertRepository
from ssod.core.alerts.alertmanager import AlertEvent
from ssod.core.field_dates import FieldDate
from ssod.db import schema as t
from ssod.errors import Forbidden, InvalidValue

CENTURY = 36_500 * 86_400


def in_days(days: float) -> FieldDate:
    return FieldDate(int((datetime.now(UTC) + timedelta(days=days)).timestamp()))


async def dates(host: Host) -> dict[str, int]:
    values, _ = await host.expiring.list_values(ADMIN, CENTURY, None)
    return {f"{each.config}/{each.field}": each.expiry.at for each in values}


def set_columns(host: Host, **columns: object) -> None:
    with host.database.transaction() as connection:
        connection.execute(update(t.config).values(columns))


def test_date_is_a_version_and_comes_back_with_a_rollback_or_an_undelete(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", {"password": "old"}, dates={"password": FieldDate(5)})
        assert await write(m1, "db", {}, merge=True, dates={"password": FieldDate(5)}) == 1
        assert await write(m1, "db", {}, merge=True, dates={"password": FieldDate(7)}) == 2
        await write(m1, "db", {"host": "h"}, merge=True)
        assert await dates(m1) == {"db/password": 7}
        await write(m1, "db", {"password": "new"}, merge=True)
        assert await dates(m1) == {}
        await m1.history.rollback(OWNER, config("db"), 2, None, dry_run=False)
        assert await dates(m1) == {"db/password": 7}
        restored = await m1.history.rollback(OWNER, config("db"), 1, None, dry_run=False)
        assert (restored.step.fields, await dates(m1)) == (["date of password"], {"db/password": 5})
        await m1.config_writer.delete(OWNER, "store", "db", dry_run=False)
        assert await dates(m1) == {}
        await m1.history.undelete(OWNER, config("db"), dry_run=False)
        assert (await dates(m1), await read(m1, "db")) == ({"db/password": 5}, (6, {"password": "old"}))

    on_servers(scenario)


def test_date_needs_a_value_and_goes_with_its_field(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        with pytest.raises(InvalidValue, match="a date, but no value: password"):
            await write(m1, "db", {"host": "h"}, dates={"password": FieldDate(5)})
        await write(m1, "db", {"host": "h", "password": "p"}, dates={"host": FieldDate(4), "password": FieldDate(5)})
        await define(m1, "store", fields=FIELDS[:1])
        await define(m1, "store")
        assert await dates(m1) == {"db/host": 4}

    on_servers(scenario)


def test_only_those_who_may_list_an_application_see_its_dates(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        await write(m1, "db", {"password": "p"}, dates={"password": FieldDate(5)})
        await define(m1, "other", users=("user:bob",))
        assert [len((await m1.expiring.list_values(each, 0, None))[0]) for each in (USER, caller("user:bob"))] == [1, 0]
        for name, application in (("user:bob", "store"), ("user:nobody", None)):
            with pytest.raises(Forbidden):
                await m1.expiring.list_values(caller(name), 0, application)

    on_servers(scenario)


def test_certificate_that_was_stored_before_the_upgrade_gets_its_date(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        end = datetime(2031, 1, 1, tzinfo=UTC)
        await write(m1, "as2", {"password": certificate_until(end)})
        set_columns(m1, notes=None, noted_version=None, due_at=None)
        assert await dates(m1) == {}
        await m1.expiring.check()
        assert (await dates(m1), (await read(m1, "as2") or (0,))[0]) == ({"as2/password": end.timestamp()}, 1)

    on_servers(scenario)


@pytest.mark.parametrize("notes", ["{", '{"dates": {"password": {"at": -1}}}', '{"dates": {"no\\nfield": {"at": 1}}}'])
def test_forged_notes_keep_no_value_from_being_read_or_written(on_servers: OnServers, notes: str) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "db", {"password": "p"})
        set_columns(m1, notes=notes, due_at=1)
        assert (await read(s1, "db"), await dates(m1), await write(m1, "db", {"password": "q"})) == ((1, {"password": "p"}), {}, 2)

    on_servers(scenario)


def notifier(host: Host, sent: list[AlertEvent]) -> ExpiryNotifier:
    repository = AlertRepository(host.database)
    return ExpiryNotifier(
        host.expiring, repository, host.executor, AlertOutbox(host.node, repository, host.executor, FakeReceivers(sent))
    )


def test_each_event_is_sent_once_by_one_of_two_notifiers(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        sent: list[AlertEvent] = []
        for days in (40, 20, 5, 50):
            await write(m1, "db", {"password": "p"}, dates={"password": in_days(days)})
            for _ in range(2):
                await notifier(m1, sent).check_and_notify()
        assert [(each.subject, each.ended_at is None) for each in sent] == [
            ("store/db/password", firing) for firing in (True, True, False)
        ]
        assert ("within 30 days" in sent[0].detail, "within 7 days" in sent[1].detail) == (True, True)

    on_servers(scenario)


def test_many_values_with_one_date_are_sent_in_parts(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _s1: Host) -> None:
        for number in range(MAX_QUEUED_EXPIRY_EVENTS + 1):
            await write(m1, f"db{number}", {"password": "p"}, dates={"password": FieldDate(5)})
        sent: list[AlertEvent] = []
        for total in (MAX_QUEUED_EXPIRY_EVENTS, MAX_QUEUED_EXPIRY_EVENTS + 1, MAX_QUEUED_EXPIRY_EVENTS + 1):
            await notifier(m1, sent).check_and_notify()
            assert len(sent) == total

    on_servers(scenario)
