"""After a restore, a repair brings back from the local copies what is newer than the database."""

from __future__ import annotations

import itertools
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta

import pytest
from history_fixtures import FIELDS, OWNER, caller, define, write
from offline_fixtures import Site, password, unit_password
from simulation import ADMIN
from timeline import Snapshot

from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.newest import NewerRowsChoice
from ssod.db.records import UnitCredential
from ssod.errors import NotMaster, RowNotTrusted
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field
from ssod.schemas.local_copy import NewerRows

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


async def go_back(site: Site, snapshot: Snapshot) -> None:
    await site.catch_up()
    await site.lose_database()
    site.restore_database(snapshot)
    await site.bring_database_back()


async def repair(site: Site, choice: NewerRowsChoice | None, *, dry_run: bool = False) -> NewerRows:
    result = await site["m1"].repair.repair(ADMIN, dry_run=dry_run, newer_rows=choice)
    await site.catch_up()
    return result.newer


@pytest.mark.parametrize("source", ["all servers", "a plain server"])
def test_restore_brings_back_configurations_and_rights_and_lists_deletions(on_site: OnSite, source: str) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        for name in ("db", "gone"):
            await write(m1, name, {"password": "old"})
        await site.catch_up()
        snapshot = site.snapshot()
        await define(m1, "store", users=("user:ann", "user:bob"), fields=(*FIELDS, Field("port")))
        await define(m1, "later")
        await write(m1, "db", {"password": "new", "port": "1"})
        await write(m1, "made", {"password": "made"})
        await m1.config_writer.delete(OWNER, "store", "gone", dry_run=False)
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "made", "password"), dry_run=False)
        m1.access_repository.replace_role_members("sso_auditor", ["user:aud"])
        if source == "all servers":
            await go_back(site, snapshot)
        else:
            await site.catch_up()
            site.cut_off("m2")
            site.stop("m1")
            site.copy_path("m1").unlink()
            site.replace_database(snapshot)
            await site.start("m1")
        expected = NewerRows(
            rows=[
                "role member sso_auditor/user:aud",
                "application later",
                "application store",
                "configuration store/db",
                "configuration store/made",
                "grant app.service/pw",
            ],
            deleted=["configuration store/gone"],
        )
        for choice, dry_run in (("restore", True), ("restore", False)):
            found = await repair(site, choice, dry_run=dry_run)
            assert (sorted(found.rows), found.deleted, found.skipped) == (sorted(expected.rows), expected.deleted, [])
        await site.bring_database_back()
        for host in site.running.values():
            assert (await password(host, call=caller("user:bob")), await unit_password(host)) == ("new", "made")
            assert host.copy.counts.newer == 0
        assert await repair(site, "restore") == NewerRows()
        assert site.sql("SELECT kind, name FROM old_version WHERE envelope IS NOT NULL ORDER BY kind") == [
            ("application", "store"),
            ("config", "db"),
        ]

    on_site(scenario)


def test_newer_value_is_served_even_after_a_restart_until_somebody_decides(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "old"})
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        await go_back(site, snapshot)
        await write(site["m1"], "after", {"password": "after"})
        assert (await repair(site, None)).rows == ["configuration store/db"]
        assert await password(await site.start("m2")) == "new"
        for _ in range(2):
            assert (await repair(site, "keep")).rows == ["configuration store/db"]
            assert (await password(site["m2"]), site["m2"].copy.counts.newer) == ("old", 1)
        await repair(site, "discard")
        assert (await repair(site, "restore")).rows == []
        await site.cut_power("m2")
        assert [await password(site["m2"], name) for name in ("db", "after")] == ["old", "after"]

    on_site(scenario)


def test_newer_application_waits_for_a_decision_although_the_repair_repeats_a_withdrawal(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "p"})
        snapshot, bob = site.snapshot(), caller("user:bob")
        await define(site["m1"], "store", users=("user:bob",))
        await go_back(site, snapshot)
        for _ in range(2):
            assert (await repair(site, "keep")).rows == ["application store"]
            assert (await password(site["m2"]), await password(site["m2"], call=bob)) == ("Forbidden", "Forbidden")
        assert (await repair(site, "restore")).rows == ["application store"]
        assert (await password(site["m2"]), await password(site["m2"], call=bob)) == ("Forbidden", "p")

    on_site(scenario)


def test_server_that_was_off_during_a_restore_keeps_its_newer_value_and_reports_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "old"})
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        await site.catch_up()
        for name in ("m1", "m2", "s1"):
            site.stop(name)
        site.replace_database(snapshot)
        for name in ("m1", "s1"):
            site.copy_path(name).unlink()
            await site.start(name)
        assert await repair(site, "restore") == NewerRows(silent_servers=["m2"])
        await site.start("m2")
        await site.catch_up()
        assert (site["m2"].copy.counts.newer, await password(site["m2"])) == (1, "new")
        assert (await repair(site, "restore")).rows == ["configuration store/db"]
        assert [await password(host) for host in site.running.values()] == ["new"] * 3

    on_site(scenario)


def test_restore_without_a_standby_accepts_the_older_mappings_once(on_site: OnSite) -> None:
    ann = Call(Caller("user:ann", frozenset({"user:ann", "group:team"})), "t")

    async def scenario(site: Site) -> None:
        async def read_account() -> str:
            return (await site["s1"].credentials.look_up_own(ann, "shared")).external_id

        await define(site["m1"], "shared", type=ApplicationType.GROUP, users=("group:team",))
        snapshots = {}
        for account in ("oldest", "old", "new"):
            spec = MappingSpec("group:team", account, 5, credentials={"password": "p"})
            await site["m1"].mappings.put_many(OWNER, "shared", [spec], dry_run=False)
            await site.catch_up()
            assert await read_account() == account
            snapshots[account] = site.snapshot()
        site.stop("m2")
        for account in ("old", "oldest"):
            await go_back(site, snapshots[account])
            await site.start("s1")
            with pytest.raises(RowNotTrusted):
                await read_account()
            await repair(site, "restore")
            assert await read_account() == account

    on_site(scenario)


def test_only_the_master_restores_or_discards(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        await go_back(site, snapshot)
        choices: list[NewerRowsChoice] = ["restore", "discard"]
        for name, choice in itertools.product(("m2", "s1"), choices):
            with pytest.raises(NotMaster):
                await site[name].repair.repair(ADMIN, dry_run=False, newer_rows=choice)
        assert (await repair(site, "restore")).rows == ["configuration store/db"]

    on_site(scenario)


def test_withdrawn_right_does_not_come_back_from_a_server_that_was_off(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "p"})
        snapshot = site.snapshot()
        await define(m1, "store", users=("user:ann", "user:eve"))
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "db", "password"), dry_run=False)
        await site.catch_up()
        site.stop("m2")
        await define(m1, "store")
        await m1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False)
        await go_back(site, snapshot)
        for name in ("m1", "s1"):
            site.stop(name)
            site.copy_path(name).unlink()
        for name in ("m1", "s1", "m2"):
            await site.start(name)
        await repair(site, "restore")
        assert (await password(site["m1"], call=caller("user:eve")), await unit_password(site["m1"])) == ("Forbidden", "Forbidden")

    on_site(scenario)


def test_nothing_crosses_between_applications_with_the_same_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, bob = site["m1"], caller("user:bob")
        await write(m1, "first", {"password": "of ann"})
        await site.catch_up()
        snapshot = site.snapshot()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(m1, "store", users=("user:bob",))
        await write(m1, "second", {"password": "of bob"})
        await site.catch_up()
        site.stop("m2")
        site.copy_path("m2").unlink()
        await site.start("m2")  # it has never seen the first application
        await go_back(site, snapshot)
        await site.cut_power("m2")
        assert [await password(site["m2"], name, bob) for name in ("first", "second")] == ["DatabaseUnavailable", "of bob"]
        await site.bring_database_back()
        await site.start("m1")
        found = await repair(site, "restore")
        assert (len(found.rows), found.skipped) == (2, [])
        assert [await password(site["m1"], name, bob) for name in ("first", "second")] == ["ConfigNotFound", "of bob"]
        assert site.sql("SELECT name FROM old_version WHERE kind = 'config'") == [("first",)]

    on_site(scenario)


def test_lost_application_does_not_displace_a_later_namesake_although_a_clock_was_ahead(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        bob, carl, clock = caller("user:bob"), caller("user:carl"), site.world.clock
        start_time, clock.start_time = clock.start_time, datetime.now(UTC) + timedelta(hours=2)
        await site["m1"].applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        clock.start_time = start_time
        await site.catch_up()
        snapshot = site.snapshot()
        for users in (("user:eve",), ("user:eve", "user:bob")):
            await define(site["m1"], "store", users=users)
        await write(site["m1"], "db", {"password": "of bob"})
        await site.catch_up()
        for name in ("m1", "m2", "s1"):
            site.stop(name)
        site.replace_database(snapshot)
        for name in ("m1", "s1"):
            site.copy_path(name).unlink()
            await site.start(name)
        await define(site["m1"], "store", users=("user:carl",))
        await write(site["m1"], "db", {"password": "of carl"})
        await site.start("m2")
        await site.catch_up()
        assert [await password(site["m2"], call=each) for each in (bob, carl)] == ["Forbidden", "of carl"]
        await site.cut_power("m2")
        assert [await password(site["m2"], call=each) for each in (bob, carl)] == ["Forbidden", "of carl"]

    on_site(scenario)
