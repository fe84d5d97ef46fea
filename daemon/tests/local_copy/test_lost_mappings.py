"""A restore enables no mapping again, and brings back no older or destroyed credentials by itself."""

from __future__ import annotations

import itertools

import pytest
from history_fixtures import OWNER, USER, define, load, mapping, states, write
from offline_fixtures import Site, password
from restore_fixtures import BOB, CHOICES, OnSite, credential, dump, list_held, put_back, repair
from simulation import Host
from timeline import Snapshot

from ssod.common.ports import Call
from ssod.core.write_back import NewerRowsChoice
from ssod.errors import DatabaseRolledBack, RollbackRefused, VersionNotFound
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType
from ssod.schemas.local_copy import NewerRows


async def dump_people(site: Site) -> Snapshot:
    await define(site["m1"], "people", type=ApplicationType.INDIVIDUAL, users=("user:ann", "user:bob"))
    await load(site["m1"], {"user:ann": "ann", "user:bob": "bob"}, "old")
    await site.catch_up()
    assert await credentials(site) == {"old"}
    return await dump(site)


async def credentials(site: Site, call: Call = USER) -> set[str]:
    return {await credential(host, call) for host in site.running.values()}


async def disable(host: Host, principal: str = "user:ann") -> None:
    await host.mappings.put(OWNER, "people", MappingSpec(principal, disabled_by_administrator=True), None, dry_run=False)


@pytest.mark.parametrize("choice", CHOICES)
@pytest.mark.parametrize("change", ["disable", "delete"])
def test_mapping_that_was_taken_away_is_disabled_after_each_decision(on_site: OnSite, change: str, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_people(site)
        if change == "disable":
            await disable(m1)
        else:
            await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        await put_back(site, snapshot)
        assert (await credentials(site), await credentials(site, BOB)) == ({"RowNotTrusted"}, {"old"})
        assert (await repair(site, choice)).disabled == ["mapping people/user:ann"]
        assert (await credentials(site), list_held(site)) == ({"MappingDisabled"}, set())
        await repair(site, "restore")
        assert await credentials(site) == {"MappingDisabled"}
        await m1.mappings.put(OWNER, "people", MappingSpec("user:ann", disabled_by_administrator=False), None, dry_run=False)
        await site.catch_up()
        assert await credentials(site) == {"old"}

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_mapping_can_only_be_disabled_during_a_hold_and_stays_so(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_people(site)
        await load(m1, {"user:ann": "ann"}, "new")
        await put_back(site, snapshot)
        for spec, dry_run in itertools.product(
            (MappingSpec("user:bob", credentials={"password": "p"}), MappingSpec("user:bob")), (True, False)
        ):
            with pytest.raises(DatabaseRolledBack):
                await m1.mappings.put(OWNER, "people", spec, None, dry_run=dry_run)
        for principal in ("user:ann", "user:bob"):  # the database has lost a change only of the first
            await disable(site["s1"], principal)
        await site.catch_up()
        assert (await credentials(site), await credentials(site, BOB)) == ({"RowNotTrusted"}, {"MappingDisabled"})
        await repair(site, choice)
        assert (await credentials(site), await credentials(site, BOB)) == ({"MappingDisabled"}, {"MappingDisabled"})

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_changed_mapping_is_refused_until_the_decision(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump_people(site)
        await load(site["s1"], {"user:ann": "ann"}, "new")
        await put_back(site, snapshot)
        await site.start("s1")
        assert (await repair(site, None)).rows == ["mapping people/user:ann"]
        assert await credentials(site) == {"RowNotTrusted"}
        await repair(site, choice)
        assert await credentials(site) == {"new" if choice == "restore" else "old"}
        assert await repair(site, "keep") == NewerRows()

    on_site(scenario)


def test_mapping_whose_lost_row_no_server_has_is_named_and_disabled(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await dump_people(site)
        await define(m1, "people", type=ApplicationType.INDIVIDUAL, flags={"credential_cache": False})
        snapshot = await dump(site)
        await load(m1, {"user:ann": "ann"}, "new")
        await put_back(site, snapshot)
        expected = NewerRows(outdated=["mapping people/user:ann"], disabled=["mapping people/user:ann"])
        assert [await repair(site, "restore", dry_run=each) for each in (True, False)] == [expected] * 2
        assert (await credentials(site), list_held(site)) == ({"MappingDisabled"}, set())
        assert await repair(site, "restore") == NewerRows()

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_destroyed_credentials_are_not_served_after_a_restore(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_people(site)
        await load(m1, {"user:ann": "ann"}, "new")
        await m1.history.destroy(OWNER, mapping("user:ann"), [1], dry_run=False)
        await put_back(site, snapshot)
        assert "old" not in await credentials(site)
        await repair(site, choice)
        assert await credentials(site) == {"new" if choice == "restore" else "MappingNotFound"}
        assert (await states(m1, mapping("user:ann")))[1] == "destroyed"
        with pytest.raises((RollbackRefused, VersionNotFound)):
            await m1.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)

    on_site(scenario)


def test_decision_about_a_mapping_holds_only_for_one_restore(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshots = site["m1"], {"old": await dump_people(site)}
        for value in ("newer", "newest"):
            await load(m1, {"user:ann": "ann"}, value)
            await site.catch_up()
            snapshots[value] = site.snapshot()
        site.stop("m2")
        for value in ("newer", "old"):
            await put_back(site, snapshots[value], "s1")
            assert await credentials(site) == {"RowNotTrusted"}
            await repair(site, "discard")
            assert await credentials(site) == {value}

    on_site(scenario)


def test_repair_makes_no_reader_go_back_while_a_standby_is_silent(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_people(site)
        await load(m1, {"user:ann": "ann"}, "new")
        await site.catch_up()
        site.cut_off("m1")
        await write(site["m2"], "db", {"password": "new"})
        await site.catch_up()
        site.stop("m2")
        site.restore_database(snapshot)
        await site.bring_database_back()
        assert await credential(m1) == "RowNotTrusted"
        assert (await repair(site, "restore")).silent_servers == ["m2"]
        m2 = await site.start("m2")
        await site.catch_up()
        assert (await password(m2), await credential(m1)) == ("new", "new")

    on_site(scenario)


@pytest.mark.parametrize("is_application_lost", [False, True])
def test_new_mapping_that_is_disabled_during_the_hold_comes_back_disabled(on_site: OnSite, is_application_lost: bool) -> None:
    async def scenario(site: Site) -> None:
        m1, before_application = site["m1"], await dump(site)
        await define(m1, "people", type=ApplicationType.INDIVIDUAL, users=("user:ann",))
        snapshot = before_application if is_application_lost else site.snapshot()
        await load(m1, {"user:ann": "ann"}, "new")
        await put_back(site, snapshot)
        spec = MappingSpec("user:ann", disabled_by_administrator=True)
        assert [(await m1.mappings.put(OWNER, "people", spec, None, dry_run=False)).changed for _ in range(2)] == [True, False]
        assert not (await m1.mappings.get(OWNER, "people", "user:ann")).enabled
        with pytest.raises(DatabaseRolledBack):
            await m1.mappings.list_page(OWNER, "people", "", 10, None)
        report = await repair(site, "restore")
        assert (report.disabled, report.outdated, await credentials(site)) == (["mapping people/user:ann"], [], {"MappingDisabled"})
        await m1.mappings.put(OWNER, "people", spec._replace(disabled_by_administrator=False), None, dry_run=False)
        await site.catch_up()
        assert await credentials(site) == {"new"}

    on_site(scenario)


@pytest.mark.parametrize("choice", ["keep", "discard"])
def test_account_that_was_taken_away_does_not_work_again(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_people(site)
        await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        await load(m1, {"user:ann": "guest"}, "new")
        await put_back(site, snapshot)
        await repair(site, choice)
        assert await credentials(site) == {"MappingDisabled"}

    on_site(scenario)
