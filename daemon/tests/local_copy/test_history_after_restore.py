"""After a restore and its repair, the history stays true, and a rollback uses no state that nobody knows."""

from __future__ import annotations

from datetime import datetime

import pytest
from history_fixtures import OWNER, USER, config, define, now, roll_back, states, write
from offline_fixtures import Site, password
from restore_fixtures import BOB, CHOICES, OnSite, dump, put_back, put_back_unnoticed, repair, values
from simulation import ADMIN, Host

from ssod.core.write_back import NewerRowsChoice
from ssod.db.clock import to_microseconds
from ssod.db.entry_writer import WriteOptions
from ssod.errors import RollbackRefused, VersionNotFound


async def find_valid_times(host: Host, name: str, time: int) -> list[int]:
    """A rollback to this time must be refused. Returns the two times that the refusal suggests."""
    with pytest.raises(RollbackRefused, match="nobody knows its state") as refusal:
        await roll_back(host, name, time, dry_run=True)
    words = str(refusal.value.next_step).split()
    return [to_microseconds(datetime.fromisoformat(each)) for each in words if each[0].isdigit()]


def test_versions_that_come_back_keep_their_time_and_author(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "old"})
        await write(m1, "other", {"password": "old"})
        await site.catch_up()
        snapshot = site.snapshot()
        for name, value in (("db", "second"), ("db", "third"), ("other", "lost")):
            await write(site["s1"], name, {"password": value})
        original, earlier = (each.written for each in (await m1.history.history(OWNER, config("db"))).versions[:2])
        async with put_back_unnoticed(site, snapshot) as m1:
            await m1.config_writer.put(ADMIN, "store", "other", {"password": "since"}, WriteOptions(), dry_run=False)
            since = (await m1.history.history(OWNER, config("other"))).versions[0].written
        site.stop("s1")
        await repair(site, "restore")

        assert await states(m1, config("db")) == {3: "current", 2: "lost", 1: "kept"}
        back = (await m1.history.history(OWNER, config("db"))).versions[0].written
        assert original is not None
        assert back is not None
        assert earlier is not None
        assert (back.caller, back.server) == ("user:owner", "s1")
        assert earlier.at < back.made_at <= original.at  # a row is signed just before its record is written

        versions = (await m1.history.history(OWNER, config("other"))).versions
        assert since is not None
        assert [each.state for each in versions] == ["current", "kept", "kept", "kept"]
        stored = [await m1.history.get_config_version(ADMIN, "store", "other", each.number, reveal=True) for each in versions]
        assert [each.properties["password"] for each in stored] == ["since", "lost", "since", "old"]
        moved = versions[0].written
        assert moved is not None
        assert (moved.first_version, moved.caller) == (since.version, ADMIN.caller.name)
        assert original.at < moved.made_at <= since.at

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_rollback_into_the_gap_is_refused_and_the_suggested_times_work(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await write(m1, "db", {"password": "no copy keeps this"})
        await define(m1, "store", contact="nor this")
        moments = [now()]
        await write(m1, "db", {"password": "right"})
        await write(m1, "api", {"password": "token"})
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name))
        moments.append(now())
        await put_back(site, snapshot)
        await repair(site, choice)
        decided = [await password(m1, name) for name in ("db", "api")]
        await write(m1, "db", {"password": "bad"})

        before, after = await find_valid_times(m1, "store", moments[0])
        assert await find_valid_times(m1, "store", moments[1]) == [before, after]
        for time, expected in ((after, decided), (before, ["old", "ConfigNotFound"])):
            page = await roll_back(m1, "store", time)
            await site.catch_up()
            assert (page.problems, [await password(m1, name) for name in ("db", "api")]) == ([], expected)
            assert (await roll_back(m1, "store", time)).entries == []

    on_site(scenario)


def test_rollback_into_the_gap_is_refused_although_later_writes_have_replaced_the_lost_versions(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name))
        for number in range(12):
            await write(m1, "db", {"password": f"lost {number}"})
        moment = now()
        async with put_back_unnoticed(site, snapshot) as m1:
            await define(m1, "store", users=(USER.caller.name, BOB.caller.name), contact="since")
            await write(m1, "db", {"password": "since"})
        await repair(site, "discard")
        assert await find_valid_times(m1, "store", moment)

    on_site(scenario)


@pytest.mark.parametrize("is_created_again", [False, True])
def test_application_that_was_deleted_since_comes_back_only_from_outside_the_gap(on_site: OnSite, is_created_again: bool) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await define(m1, "store", contact="no copy keeps this")
        unknown = now()
        await define(m1, "store", contact="a copy keeps this")
        await put_back(site, snapshot)
        await repair(site, "restore")
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        if is_created_again:
            await define(m1, "store", users=(BOB.caller.name,))
        _before, after = await find_valid_times(m1, "store", unknown)
        if is_created_again:
            await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", after)
        assert await find_valid_times(m1, "store", unknown)
        assert await values(m1) == {"host": "h", "password": "old"}

    on_site(scenario)


def test_rollback_of_an_application_that_came_back_as_a_whole_is_refused(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await define(site["m1"], "later")
        moment = now()
        await put_back(site, snapshot)
        await repair(site, "restore")
        assert await find_valid_times(site["m1"], "later", moment)

    on_site(scenario)


def test_destroyed_version_of_a_restored_database_is_neither_read_nor_made_current(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "leaked"})
        snapshot = await dump(site)
        await m1.history.destroy(OWNER, config("db"), [1], dry_run=False)
        await put_back(site, snapshot)
        with pytest.raises(RollbackRefused, match="destroyed"):
            await m1.history.rollback(OWNER, config("db"), 1, None, dry_run=False)
        with pytest.raises(VersionNotFound):
            await m1.history.get_config_version(ADMIN, "store", "db", 1, reveal=True)

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_version_that_comes_back_does_not_push_the_dumped_one_out(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        for number in range(11):
            await write(m1, "db", {"password": f"bad {number}"})
        await put_back(site, snapshot)
        await repair(site, choice)
        assert (await states(m1, config("db")))[1] == ("kept" if choice == "restore" else "current")

    on_site(scenario)


@pytest.mark.parametrize(("choice", "expected"), [("restore", "new"), ("keep", "ConfigNotFound"), ("discard", "ConfigNotFound")])
def test_destroyed_version_that_the_dump_has_as_current_is_never_served(
    on_site: OnSite, choice: NewerRowsChoice, expected: str
) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await write(m1, "db", {"password": "new"})
        await m1.history.destroy(OWNER, config("db"), [1], dry_run=False)
        await put_back(site, snapshot)
        await repair(site, choice)
        assert {await password(host) for host in site.running.values()} == {expected}

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_entry_that_was_destroyed_whole_stays_so_although_the_dumped_version_had_left_the_history(
    on_site: OnSite, choice: NewerRowsChoice
) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        for number in range(12):
            await write(m1, "db", {"password": f"p{number}"})
        await m1.history.destroy(OWNER, config("db"), None, dry_run=False, like_openbao=True)
        await put_back(site, snapshot)
        await repair(site, choice)
        assert {await password(host) for host in site.running.values()} == {"ConfigNotFound"}
        with pytest.raises((RollbackRefused, VersionNotFound)):
            await m1.history.undelete(OWNER, config("db"), dry_run=False)
        await write(m1, "db", {"password": "again"})
        await repair(site, choice)
        assert {await password(host) for host in site.running.values()} == {"again"}

    on_site(scenario)
