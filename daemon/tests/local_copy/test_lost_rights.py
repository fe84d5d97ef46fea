"""A restore gives no right back, and access can be taken away while an application is held."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from history_fixtures import FIELDS, caller, define, write
from offline_fixtures import Site, password, unit_password
from restore_fixtures import BOB, CHOICES, GRANT, OnSite, dump, put_back, put_back_unnoticed, repair
from simulation import ADMIN

from ssod.core.write_back import NewerRowsChoice
from ssod.db.records import UnitCredential
from ssod.errors import DatabaseRolledBack, RowNotTrusted
from ssod.schemas.applications import Field


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_rights_that_only_lost_rows_have_can_be_withdrawn(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        site.stop("s1")
        await define(m1, "store", users=("user:ann", "user:bob"))
        await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False)
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:aud"], dry_run=False)
        await put_back(site, snapshot, "s1")
        assert await password(m1, "db", BOB) == "old"
        host = site[name]
        with pytest.raises((RowNotTrusted, DatabaseRolledBack)):
            await host.unit_credentials.get_grant(ADMIN, "store", "app.service", "pw")
        await define(host, "store")
        assert await host.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False) == GRANT
        assert (await host.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)).changes.removed == ["user:aud"]
        await site.catch_up()
        assert [await password(each, "db", BOB) for each in site.running.values()] == ["Forbidden"] * 3
        assert [each for each in (await repair(site, "restore")).rows if each != "application store"] == []
        assert (await password(m1, "db", BOB), await unit_password(m1), await password(m1)) == ("Forbidden", "Forbidden", "old")
        assert site.sql("SELECT principal FROM role_member") == []

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_access_that_is_taken_away_during_a_hold_stays_away(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "store", users=("user:ann", "user:bob"))
        await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False)
        snapshot = await dump(site)
        await write(m1, "db", {"password": "new"})
        await define(m1, "store", users=("user:ann", "user:bob"), contact="lost")
        await put_back(site, snapshot)
        await m1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False)
        await define(m1, "store", contact="lost")
        await site.catch_up()
        assert (await unit_password(site["m2"]), await password(site["m2"], "db", BOB)) == ("Forbidden", "Forbidden")
        await define(m1, "store", contact="lost", enabled=False)
        await site.catch_up()
        assert await password(site["m2"]) == "ApplicationDisabled"
        await repair(site, choice)
        for host in site.running.values():
            assert [await unit_password(host), await password(host, "db", BOB), await password(host)] == [
                "Forbidden",
                "Forbidden",
                "ApplicationDisabled",
            ]

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_sso_stays_disabled_after_a_restore(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await site["m1"].sso.set_enabled(ADMIN, enabled=False)
        await put_back(site, snapshot)
        assert [await password(host) for host in site.running.values()] == ["SsoDisabled"] * 3
        await repair(site, choice)
        assert [await password(host) for host in site.running.values()] == ["SsoDisabled"] * 3
        await site["m1"].sso.set_enabled(ADMIN, enabled=True)
        await site.catch_up()
        assert await password(site["s1"]) == "old"

    on_site(scenario)


def test_grant_that_is_set_to_its_stored_source_stays_so(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        grants = site["m1"].unit_credentials
        await grants.put_grant(ADMIN, GRANT, dry_run=False)
        snapshot = await dump(site)
        await grants.put_grant(ADMIN, GRANT._replace(config="production"), dry_run=False)
        async with put_back_unnoticed(site, snapshot) as m1:
            assert [await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False) for _ in range(2)] == [True, False]
        await repair(site, "restore")
        assert await unit_password(site["m2"]) == "old"

    on_site(scenario)


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_removal_of_a_user_undoes_no_other_lost_change(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await dump(site)
        await define(m1, "store", enabled=False)
        snapshot = site.snapshot()
        await site.catch_up()
        site.stop("s1")
        await define(m1, "store", users=("user:ann", "user:bob"))
        await put_back(site, snapshot, "s1")
        shown = await site[name].applications.get(ADMIN, "store")
        await define(site[name], "store", users=tuple(set(shown.users) - {"user:ann"}), enabled=None)
        await site.catch_up()
        assert (shown.enabled, await password(m1), await password(m1, "db", BOB)) == (True, "Forbidden", "old")
        await repair(site, "restore")
        assert (await password(m1), await password(m1, "db", BOB)) == ("Forbidden", "old")

    on_site(scenario)


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_lost_members_of_a_role_are_listed_and_withdrawn_one_by_one(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        async def auditors() -> tuple[list[str], list[str]]:
            return next(
                (each.members, each.lost) for each in await site[name].roles.list_roles(ADMIN) if each.role == "sso_auditor"
            )

        snapshot = await dump(site)
        site.stop("s1")
        await site["m1"].roles.replace_members(ADMIN, "sso_auditor", ["user:a", "user:b"], dry_run=False)
        await put_back(site, snapshot, "s1")
        assert await auditors() == ([], ["user:a", "user:b"])
        replace = partial(site[name].roles.replace_members, ADMIN, "sso_auditor", keep_lost=["user:a"])
        with pytest.raises(DatabaseRolledBack):
            await replace(["user:c"], dry_run=False)
        assert [(await replace([], dry_run=each)).changes.removed for each in (True, False)] == [["user:b"], ["user:b"]]
        assert await auditors() == ([], ["user:a"])
        await site.catch_up()
        await repair(site, "restore")
        assert await auditors() == (["user:a"], [])

    on_site(scenario)


def test_server_that_returns_without_a_master_learns_of_a_withdrawal_that_the_database_has_lost(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await define(site["m1"], "store", users=("user:ann", "user:bob"))
        snapshot = await dump(site)
        site.stop("m2")
        await define(site["m1"], "store")
        await put_back(site, snapshot)
        site.stop("m1")
        m2 = await site.start("m2")
        await site.catch_up()
        assert (await password(m2, "db", BOB), await password(m2)) == ("Forbidden", "old")

    on_site(scenario)


def test_instance_whose_grant_is_lost_does_not_get_the_value_of_its_template(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        for unit, name in (("app@.service", "shared"), ("app@b.service", "own")):
            await write(site["m1"], name, {"password": name})
            await site.catch_up()
            snapshot = site.snapshot()
            await site["m1"].unit_credentials.put_grant(ADMIN, UnitCredential(unit, "pw", "store", name, "password"), dry_run=False)
        await site.catch_up()
        await site.lose_database()
        site.restore_database(snapshot)
        await site.bring_database_back()
        assert [await unit_password(site["m2"], f"app@{each}.service") for each in "ab"] == ["shared", "RowNotTrusted"]
        await site.cut_power("m2")
        assert [await unit_password(site["m2"], f"app@{each}.service") for each in "ab"] == ["shared", "DatabaseUnavailable"]
        await site.bring_database_back()
        await site.start("m1")
        await repair(site, "restore")
        assert await unit_password(site["m2"], "app@b.service") == "own"

    on_site(scenario)


def test_restore_after_keep_gives_no_right_to_a_user_whom_only_the_lost_definition_has(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, bob = site["m1"], caller("user:bob")
        await write(m1, "db", {"password": "old"})
        await define(m1, "store", users=("user:ann",))
        snapshot = site.snapshot()
        await define(m1, "store", users=("user:ann", "user:bob"), fields=(*FIELDS, Field("port")))
        await site.catch_up()
        site.replace_database(snapshot)
        await site.catch_up()
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="keep")
        await define(m1, "store", users=("user:ann",))
        assert (await repair(site, "restore")).rows == ["application store (it gets no right back: write it again)"]
        assert [await password(host, "db", bob) for host in site.running.values()] == ["Forbidden"] * 3
        assert await password(m1) == "old"

    on_site(scenario)


@pytest.mark.parametrize("choice", ["keep", "discard"])
def test_server_without_the_database_learns_that_a_lost_user_is_given_up(on_site: OnSite, choice: str) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await define(site["m1"], "store", users=("user:ann", "user:bob"))
        await put_back(site, snapshot)
        assert await password(site["m2"], call=BOB) == "old"
        site.cut_off("m2")
        await repair(site, choice)
        await site.catch_up(31)
        assert await password(site["m2"], call=BOB) == "Forbidden"

    on_site(scenario)


def test_withdrawn_user_stays_out_after_keep_and_restore(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await define(site["m1"], "store", users=("user:bob",), contact="lost")
        await put_back(site, snapshot)
        for choice in ("keep", "keep", "restore"):
            await repair(site, choice)
            assert (await password(site["m2"]), await password(site["m2"], call=BOB)) == ("Forbidden", "Forbidden")
        assert (await site["m2"].applications.get(ADMIN, "store")).contact == "lost"

    on_site(scenario)


def test_lost_definition_waits_for_a_decision_although_the_repair_repeats_a_withdrawal(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await define(site["m1"], "store", users=("user:bob",))
        await put_back(site, snapshot)
        for choice in (None, None, "restore"):
            assert (await repair(site, choice)).rows == ["application store"]
            assert (await password(site["m2"]), await password(site["m2"], call=BOB)) == ("Forbidden", "old")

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
        await put_back(site, snapshot)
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
        await put_back(site, snapshot)
        await site.cut_power("m2")
        assert [await password(site["m2"], name, bob) for name in ("first", "second")] == ["DatabaseUnavailable", "of bob"]
        await site.bring_database_back()
        await site.start("m1")
        found = await repair(site, "restore")
        assert (len(found.rows), found.skipped) == (2, [])
        assert [await password(site["m1"], name, bob) for name in ("first", "second")] == ["ConfigNotFound", "of bob"]
        assert site.sql("SELECT name FROM old_version WHERE kind = 'config'") == [("first",)]

    on_site(scenario)


async def lose_namesake_with_a_later_stamp(site: Site) -> None:
    """Bob's application is lost, and Carl has created his own since. A clock was ahead, so the stamps do not show that order."""
    clock = site.world.clock
    start_time, clock.start_time = clock.start_time, datetime.now(UTC) + timedelta(hours=2)
    await site["m1"].applications.delete(ADMIN, "store", with_data=True, dry_run=False)
    clock.start_time = start_time
    await site.catch_up()
    snapshot = site.snapshot()
    for users in (("user:eve",), ("user:eve", "user:bob")):
        await define(site["m1"], "store", users=users)
    await write(site["m1"], "db", {"password": "of bob"})
    async with put_back_unnoticed(site, snapshot) as m1:
        await define(m1, "store", users=("user:carl",))
        await write(m1, "db", {"password": "of carl"})


async def passwords_of_bob_and_carl(site: Site) -> list[str]:
    return [await password(site["m2"], call=each) for each in (BOB, caller("user:carl"))]


def test_no_value_crosses_between_namesakes_although_a_clock_was_ahead(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await lose_namesake_with_a_later_stamp(site)
        bob, carl = await passwords_of_bob_and_carl(site)
        assert bob != "of carl"
        assert carl != "of bob"
        await repair(site, "keep")
        await define(site["m1"], "store", users=("user:carl",))  # the lost namesake has taken its users
        await site.catch_up()
        assert await passwords_of_bob_and_carl(site) == ["Forbidden", "of carl"]
        await site.cut_power("m2")
        assert await passwords_of_bob_and_carl(site) == ["Forbidden", "of carl"]

    on_site(scenario)
