"""Between a restore and the decision, an application takes no change, and its readers get the newest values."""

from __future__ import annotations

import itertools
from collections.abc import Awaitable, Callable
from functools import partial

import pytest
from history_fixtures import FIELDS, OWNER, USER, config, define, now, roll_back, write
from offline_fixtures import Site, password
from restore_fixtures import BOB, GRANT, OnSite, dump, list_held, put_back, put_back_unnoticed, repair, values
from simulation import ADMIN

from ssod.applications.plan import ApplicationSpec
from ssod.core.generation import GenerationRule
from ssod.core.rights import RowId
from ssod.core.write_back import NewerRowsChoice
from ssod.db.entry_writer import WriteOptions
from ssod.errors import DatabaseRolledBack
from ssod.local_copy.status import describe_local_copy
from ssod.schemas.applications import ApplicationType


async def lose_changes(site: Site, *returning: str) -> None:
    snapshot = await dump(site)
    for name in ("db", "made"):
        await write(site["m1"], name, {"password": "new"})
    await put_back(site, snapshot, *returning)


@pytest.mark.parametrize("name", ["m1", "m2", "s1"])
def test_held_application_refuses_each_change_even_as_a_dry_run(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        await define(site["m1"], "free")
        await site.catch_up()
        if name != "m1":
            site.stop(name)  # it learns of the loss only from the database
        await lose_changes(site, *{name} - {"m1"})
        host, spec = (
            site[name],
            ApplicationSpec("store", "changed", "", (OWNER.caller.name,), (USER.caller.name,), FIELDS, True, None, {}),
        )
        put = partial(host.config_writer.put, OWNER, "store")
        requests: list[Callable[..., Awaitable[object]]] = [
            partial(put, "db", {"host": "h", "password": "old"}, WriteOptions()),
            partial(put, "db", {"password": "new"}, WriteOptions()),
            partial(put, "db", {"host": "h"}, WriteOptions(merge=True)),
            partial(put, "db", {"host": "h"}, WriteOptions(if_version=1)),
            partial(put, "made", {"host": "h"}, WriteOptions(if_version=0)),
            partial(put, "made", {}, WriteOptions(generate={"password": GenerationRule()})),
            partial(put, "another", {"host": "h"}, WriteOptions()),
            partial(host.config_writer.delete, OWNER, "store", "made"),
            partial(host.history.rollback, OWNER, config("db"), 1, None),
            partial(host.history.undelete, OWNER, config("made")),
            partial(host.history.destroy, OWNER, config("made"), None),
            partial(roll_back, host, "store", now()),
            partial(host.unit_credentials.put_grant, ADMIN, GRANT),
            partial(host.applications.delete, ADMIN, "store", with_data=False),
            *(
                partial(host.applications.put, ADMIN, each, None, accept_loss=True)
                for each in (
                    spec,
                    spec._replace(description=""),
                    spec._replace(description="", fields=FIELDS[:1]),
                    spec._replace(description="", type=ApplicationType.INDIVIDUAL),
                    spec._replace(description="", users=(BOB.caller.name,)),
                    spec._replace(users=()),
                )
            ),
        ]
        for request, dry_run in itertools.product(requests, (True, False)):
            with pytest.raises(DatabaseRolledBack):
                await request(dry_run=dry_run)
        await host.config_writer.put(OWNER, "free", "db", {"host": "h"}, WriteOptions(), dry_run=False)
        await repair(site, "restore")
        await write(host, "made", {"host": "h"}, merge=True)
        assert await values(host, "made") == {"host": "h", "password": "new"}

    on_site(scenario)


def test_each_server_serves_the_lost_values_and_marks_only_those_as_cached(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "other", {"password": "same"})
        await site.catch_up()
        site.stop("m2")
        await lose_changes(site, "m2")
        for host in site.running.values():
            answers = [await host.configs.get(USER, "store", each, reveal=True) for each in ("db", "made", "other")]
            assert [(each.properties["password"], each.cached_at is not None) for each in answers] == [
                ("new", True),
                ("new", True),
                ("same", False),
            ]

    on_site(scenario)


def test_configuration_that_was_read_before_the_database_lost_it_is_still_served(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        assert [await password(host) for host in site.running.values()] == ["new"] * 3
        await site.catch_up()
        site.replace_database(snapshot)
        for _ in range(2):
            await site.catch_up()
            assert [await password(host) for host in site.running.values()] == ["new"] * 3

    on_site(scenario)


def test_server_with_an_older_lost_row_serves_the_newest_and_lets_nobody_edit_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "older"})
        await site.catch_up()
        site.stop("m2")
        await write(site["m1"], "db", {"password": "new"})
        await put_back(site, snapshot, "m2")
        with pytest.raises(DatabaseRolledBack):
            await write(site["m2"], "db", {"password": "older", "host": "h"}, if_version=1)
        assert await password(site["m2"]) == "new"
        await repair(site, "restore")
        assert await password(site["m2"]) == "new"

    on_site(scenario)


def test_configuration_that_was_partly_written_on_its_older_row_stays_held_until_somebody_chooses(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"host": "h", "password": "new"})
        async with put_back_unnoticed(site, snapshot) as m1:
            await write(m1, "db", {"host": "since"}, merge=True)
        assert len((await repair(site, "restore")).skipped) == 1
        assert [await password(host) for host in site.running.values()] == ["RowNotTrusted"] * 3
        assert list_held(site) == {"store"}
        await repair(site, "keep")
        assert [await values(host) for host in site.running.values()] == [{"host": "since", "password": "old"}] * 3
        await repair(site, "restore")
        assert [await values(host) for host in site.running.values()] == [{"host": "h", "password": "new"}] * 3

    on_site(scenario)


def test_hold_ends_by_itself_when_the_right_dump_follows_a_wrong_one(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, wrong = site["m1"], await dump(site)

        def status() -> tuple[int, bool]:
            copy = describe_local_copy(m1.node, m1.copy)
            assert copy is not None
            return copy.newer_rows, copy.awaits_decision

        await write(m1, "db", {"password": "new"})
        right = site.snapshot()
        await put_back(site, wrong)
        assert status() == (1, True)
        await put_back(site, right)
        assert (status(), list_held(site)) == ((0, False), set())
        assert [await password(host) for host in site.running.values()] == ["new"] * 3
        await write(m1, "db", {"password": "next"})

    on_site(scenario)


def test_keep_blocks_nothing_if_a_second_restore_has_brought_all_back(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, too_old = site["m1"], site.snapshot()
        await write(m1, "db", {"password": "new"})
        await site.catch_up()
        for snapshot in (too_old, site.snapshot()):
            site.replace_database(snapshot)
            await site.catch_up()
            await m1.repair.repair(ADMIN, dry_run=False, newer_rows="keep")
            await site.catch_up()
        assert list_held(site) == set()
        assert [await password(host) for host in site.running.values()] == ["new"] * 3

    on_site(scenario)


def test_lost_value_survives_the_removal_of_the_only_server_that_had_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"password": "new"})
        async with put_back_unnoticed(site, snapshot):
            pass
        await site.remove("m2", by=site["m1"])
        site.stop("m2")
        await repair(site, "restore")
        assert await password(site["m1"]) == "new"

    on_site(scenario)


@pytest.mark.parametrize("choice", [None, "keep"])
def test_lost_rows_can_be_restored_after_a_prune(on_site: OnSite, choice: NewerRowsChoice | None) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await lose_changes(site)
        if choice is not None:
            await repair(site, choice)
        await site.rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 1000)
        assert await site.prune(m1)
        for name in ("m1", "m2", "s1"):  # only the database has them now
            site.stop(name)
            site.copy_path(name).unlink()
        for name in ("m1", "m2", "s1"):
            await site.start(name)
        assert (await repair(site, "restore")).rows == ["configuration store/db", "configuration store/made"]
        assert [await password(site["s1"], name) for name in ("db", "made")] == ["new", "new"]

    on_site(scenario)


def test_prune_loses_no_row_of_a_server_that_has_not_compared_its_copy_yet(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"password": "new"})
        await site.catch_up()
        site.stop("m1")
        site.copy_path("m1").unlink()
        site.replace_database(snapshot)
        m1 = await site.start("m1")
        await site.rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 1000)
        await site.poll(m1)
        assert await site.prune(m1)
        await repair(site, "restore")
        assert await password(m1) == "new"

    on_site(scenario)


def test_access_can_be_taken_away_before_the_server_has_handed_anything_in(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name))
        snapshot = await dump(site)
        await write(m1, "db", {"password": "new"})
        await site.catch_up()
        site.replace_database(snapshot)
        with pytest.raises(DatabaseRolledBack, match="still telling"):
            await write(m1, "another", {"password": "new"})
        await define(m1, "store", users=(USER.caller.name,))
        assert await password(m1, call=BOB) == "Forbidden"
        await site.catch_up()
        assert "has lost changes of application store" in m1.node.health.summary()
        await repair(site, "restore")
        assert [await password(site["m2"], call=each) for each in (USER, BOB)] == ["new", "Forbidden"]

    on_site(scenario)


def test_no_list_and_no_history_denies_a_lost_configuration(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await lose_changes(site)
        listed = await site["m1"].configs.list_configs(OWNER, "store")
        assert [(each.name, each.version) for each in listed] == [("db", 2), ("made", 1)]
        with pytest.raises(DatabaseRolledBack):
            await site["m1"].history.history(OWNER, config("made"))

    on_site(scenario)


def test_comparison_ends_although_programs_keep_reading(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, numbers = site["m1"], itertools.count()
        m1.database.hold = lambda: m1.copy.backlog.wanted.add(RowId("config", ("store", f"c{next(numbers)}")))
        assert await m1.copy_follower.compare_everything(60) is True

    on_site(scenario)
