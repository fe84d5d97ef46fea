"""A change after a restore has its full effect, although the server lacks the lost rows or the database lacks a decision."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

import pytest
from history_fixtures import FIELDS, OWNER, USER, caller, config, define, load, read, states, write
from offline_fixtures import Site, password, unit_password
from simulation import ADMIN
from timeline import Snapshot

from ssod.applications.plan import ApplicationSpec
from ssod.core.newest import MAX_NAMED_RIGHTS
from ssod.db.records import UnitCredential
from ssod.errors import RollbackRefused, RowNotTrusted, VersionNotFound, WouldLoseData
from ssod.local_copy.status import describe_local_copy
from ssod.schemas.applications import ApplicationType, Field

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]
BOB, GRANT = caller("user:bob"), UnitCredential("app.service", "pw", "store", "db", "password")
SPEC = ApplicationSpec("store", "", "", (OWNER.caller.name,), (USER.caller.name,), FIELDS, True, None, {})


async def dump(site: Site) -> Snapshot:
    await write(site["m1"], "db", {"host": "h", "password": "old"})
    await site.catch_up()
    return site.snapshot()


async def put_back(site: Site, snapshot: Snapshot, *returning: str) -> None:
    await site.catch_up()
    site.replace_database(snapshot)
    for name in returning:
        await site.start(name)
    for _ in range(2):
        await site.catch_up()


async def repair(site: Site, choice: str) -> list[str]:
    result = await site["m1"].repair.repair(ADMIN, dry_run=False, newer_rows=choice)
    await site.catch_up()
    return result.newer.rows


@pytest.mark.parametrize("description", ["", "changed"])
def test_server_that_was_off_withdraws_rights_that_only_other_copies_have(on_site: OnSite, description: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        site.stop("s1")
        await define(m1, "store", users=("user:ann", "user:bob"))
        await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False)
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:aud"], dry_run=False)
        await put_back(site, snapshot, "s1")
        assert await password(m1, "db", BOB) == "old"
        s1 = site["s1"]
        with pytest.raises(RowNotTrusted):
            await s1.unit_credentials.get_grant(ADMIN, "store", "app.service", "pw")
        await define(s1, "store", description=description)
        assert await s1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False) == GRANT
        await s1.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)
        await site.catch_up()
        assert await password(m1, "db", BOB) == "Forbidden"
        assert [each for each in await repair(site, "restore") if each != "application store"] == []
        assert (await password(m1, "db", BOB), await unit_password(m1), await password(m1)) == ("Forbidden", "Forbidden", "old")

    on_site(scenario)


def test_grant_that_is_set_to_its_stored_source_stays_so(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        grants = site["m1"].unit_credentials
        await grants.put_grant(ADMIN, GRANT, dry_run=False)
        snapshot = await dump(site)
        await grants.put_grant(ADMIN, GRANT._replace(config="production"), dry_run=False)
        await put_back(site, snapshot)
        assert [await grants.put_grant(ADMIN, GRANT, dry_run=False) for _ in range(2)] == [True, False]
        await repair(site, "restore")
        assert await unit_password(site["m2"]) == "old"

    on_site(scenario)


def test_lost_value_does_not_enter_a_later_field_with_the_same_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await write(m1, "db", {"host": "new", "password": "for ann"})
        await put_back(site, snapshot)
        await define(m1, "store", fields=FIELDS[:1])
        await define(m1, "store")
        await site.catch_up()
        assert await read(site["m2"], "db") == (2, {"host": "new"})
        assert "only the history has that value" in (await repair(site, "restore"))[0]
        assert (await m1.configs.get(OWNER, "store", "db", reveal=True)).properties == {"host": "new"}
        assert await repair(site, "restore") == []

    on_site(scenario)


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_field_that_only_a_lost_definition_has_is_removed_with_its_values(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        site.stop("s1")
        await define(m1, "store", fields=(*FIELDS, Field("token", masked=True)))
        await write(m1, "db", {"host": "new", "token": "for ann"})
        await put_back(site, snapshot, "s1")
        with pytest.raises(WouldLoseData):
            await site[name].applications.put(ADMIN, SPEC, None, accept_loss=False, dry_run=False)
        await define(site[name], "store")
        await site.catch_up()
        await define(site[name], "store", fields=(*FIELDS, Field("token")), users=("user:ann", "user:bob"))
        await site.catch_up()
        assert (await m1.configs.get(BOB, "store", "db", reveal=True)).properties == {"host": "new"}
        await repair(site, "restore")
        assert (await m1.configs.get(BOB, "store", "db", reveal=True)).properties == {"host": "new"}

    on_site(scenario)


@pytest.mark.parametrize("change", [{"fields": FIELDS[:1]}, {"type": ApplicationType.INDIVIDUAL}], ids=["field", "type"])
def test_values_that_only_the_copies_have_count_as_a_loss_of_data(on_site: OnSite, change: dict[str, Any]) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], site.snapshot()
        await write(m1, "db", {"password": "only copy"})
        await put_back(site, snapshot)
        with pytest.raises(WouldLoseData) as refusal:
            await m1.applications.put(ADMIN, SPEC._replace(**change), None, accept_loss=False, dry_run=False)
        assert ["only local copies" in each for each in refusal.value.conditions] == [True]

    on_site(scenario)


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_edit_of_an_application_undoes_no_lost_change_that_it_does_not_name(on_site: OnSite, name: str) -> None:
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
        await define(site[name], "store", users=(*shown.users, "user:carol"), enabled=None)
        await site.catch_up()
        assert (shown.enabled, await password(m1, "db", BOB)) == (True, "old")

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
        replace = partial(site[name].roles.replace_members, ADMIN, "sso_auditor", ["user:c"], keep_lost=["user:a"])
        assert [(await replace(dry_run=each)).changes.removed for each in (True, False, False)] == [["user:b"], ["user:b"], []]
        await site.catch_up()
        await repair(site, "restore")
        assert await auditors() == (["user:a", "user:c"], [])

    on_site(scenario)


def test_master_warns_until_the_refusals_after_a_wrong_dump_have_ended(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, wrong = site["m1"], await dump(site)
        await write(m1, "db", {"password": "new"})
        right = site.snapshot()
        await put_back(site, wrong)
        await put_back(site, right)
        copy = describe_local_copy(m1.node, m1.copy)
        assert copy is not None
        assert (copy.newer_rows, copy.awaits_decision) == (0, True)
        await repair(site, "restore")
        assert not m1.node.rights.decisions.has_undecided_loss()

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


def test_write_before_the_decision_does_not_push_the_restored_version_out(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        for number in range(11):
            await write(m1, "db", {"password": f"bad {number}"})
        await put_back(site, snapshot)
        await write(m1, "db", {"password": "bad again"})
        assert (await states(m1, config("db")))[1] == "kept"

    on_site(scenario)


@pytest.mark.parametrize("way", ["restore", "stop"])
def test_running_server_is_not_removed_while_it_may_have_the_only_copy_of_a_value(on_site: OnSite, way: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await write(m1, "db", {"password": "new"})
        await put_back(site, snapshot)
        site.cut_off("m2")  # from the database
        with pytest.raises(RowNotTrusted, match="only copy"):
            await site.remove("m2", by=m1)
        await repair(site, way) if way == "restore" else site.stop("m2")
        await site.remove("m2", by=m1)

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


def test_prune_waits_for_a_server_that_has_not_compared_its_copy_yet(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await write(m1, "db", {"password": "new"})
        await site.catch_up()
        site.replace_database(snapshot)
        await site.poll(m1)
        await site.rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 1000)
        await site.poll(m1)
        assert await site.prune(m1) == []
        await site.catch_up()
        assert await site.prune(m1)

    on_site(scenario)


def test_older_mapping_makes_no_reader_go_back_while_a_standby_is_silent(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await load(m1, {"user:ann": "ann"}, "old")
        snapshot = await dump(site)
        await load(m1, {"user:ann": "ann"}, "new")
        await site.catch_up()
        site.cut_off("m1")
        await write(site["m2"], "db", {"password": "new"})
        await site.catch_up()
        site.stop("m2")
        site.restore_database(snapshot)
        await site.bring_database_back()
        with pytest.raises(RowNotTrusted):
            await m1.credentials.look_up_own(USER, "people")
        await m1.repair.repair(ADMIN, dry_run=False)
        m2 = await site.start("m2")
        await site.catch_up()
        assert await password(m2) == "new"
        assert await m1.credentials.look_up_own(USER, "people")

    on_site(scenario)


def test_server_that_was_off_refuses_to_edit_an_application_whose_lost_rights_have_no_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "many")
        snapshot = await dump(site)
        site.stop("s1")
        await define(m1, "many", users=tuple(f"user:u{number}" for number in range(MAX_NAMED_RIGHTS)))
        await define(m1, "store", users=("user:ann", "user:bob"))
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:aud"], dry_run=False)
        await put_back(site, snapshot, "s1")
        with pytest.raises(RowNotTrusted):
            await define(site["s1"], "store")
        assert (await site["s1"].roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)).changes.removed == ["user:aud"]
        await define(m1, "store")
        await repair(site, "restore")
        await define(site["s1"], "store")
        assert await password(m1, "db", BOB) == "Forbidden"

    on_site(scenario)
