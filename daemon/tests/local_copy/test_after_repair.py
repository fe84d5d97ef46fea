"""What holds after a restore and its repair: removed fields stay removed, readers do not go back, and the history stays true."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from history_fixtures import FIELDS, OWNER, USER, caller, config, define, load, now, read, roll_back, states, write
from offline_fixtures import Site, outcome, password
from simulation import ADMIN, Host
from timeline import Snapshot

from ssod.client.rank import Position, is_older
from ssod.core.newest import NewerRowsChoice
from ssod.core.restore import LOST_IN_RESTORE
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.db.signing.tables import CONFIGS
from ssod.errors import NotMaster, RollbackRefused
from ssod.export.export_repository import _live_rows_with_values
from ssod.schemas.applications import ApplicationType
from ssod.schemas.local_copy import NewerRows

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]
BOB = caller("user:bob")


async def dump_with_old_password(site: Site) -> Snapshot:
    await write(site["m1"], "db", {"host": "h", "password": "old"})
    await site.catch_up()
    return site.snapshot()


async def put_back(site: Site, snapshot: Snapshot) -> None:
    await site.catch_up()
    site.replace_database(snapshot)
    for _unused in range(2):
        await site.catch_up()


async def repair(site: Site, choice: NewerRowsChoice | None, *, dry_run: bool = False) -> NewerRows:
    result = await site["m1"].repair.repair(ADMIN, dry_run=dry_run, newer_rows=choice)
    for _unused in range(2):
        await site.catch_up()
    return result.newer


async def values(host: Host, name: str = "db") -> dict[str, str] | None:
    found = await read(host, name)
    return found and found[1]


@pytest.mark.parametrize("choice", [None, "restore", "keep", "discard"])
def test_value_of_a_removed_field_does_not_return_to_a_later_field(on_site: OnSite, choice: NewerRowsChoice | None) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await define(m1, "store", fields=FIELDS[:1])
        await define(m1, "store")
        await put_back(site, snapshot)
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await repair(site, choice)
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.cut_power("m1", "m2", "s1")
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.bring_database_back()
        await write(site["m1"], "db", {"host": "h", "password": "old"})
        assert await password(site["s1"]) == "old"

    on_site(scenario)


def test_neither_a_merge_nor_a_rollback_gives_a_removed_value_to_the_later_field(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await define(m1, "store", fields=FIELDS[:1])
        await put_back(site, snapshot)
        await repair(site, "discard")
        moment = now()
        await write(m1, "db", {"host": "other"}, merge=True)
        assert await values(m1) == {"host": "other"}
        (entry,) = (await roll_back(m1, "store", moment)).entries
        await site.catch_up()
        assert (entry.step.left_out, await values(m1)) == (["password"], {"host": "h"})
        await m1.history.rollback(ADMIN, config("db"), 1, None, dry_run=False)  # whoever names the version wants all of it
        await site.catch_up()
        assert await password(m1) == "old"

    on_site(scenario)


@pytest.mark.parametrize("way", ["rollback", "undelete", "undelete of the application", "export"])
def test_no_other_way_gives_a_removed_value_to_the_later_field(on_site: OnSite, way: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await define(m1, "store", fields=FIELDS[:1])
        await put_back(site, snapshot)
        await repair(site, "discard")
        if way == "rollback":
            await write(m1, "db", {"host": "typo"}, merge=True)
            await m1.history.rollback(ADMIN, config("db"), None, None, dry_run=False)
        elif way == "undelete":
            await m1.config_writer.delete(ADMIN, "store", "db", dry_run=False)
            await m1.history.undelete(ADMIN, config("db"), dry_run=False)
        elif way == "export":
            with m1.database.read_only_connection() as connection:
                assert [list(each) for _key, _row, each in _live_rows_with_values(connection, CONFIGS, None, 9)] == [["host"]]
        else:
            await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
            await roll_back(m1, "store", None)
        await site.catch_up()
        assert await values(m1) == {"host": "h"}

    on_site(scenario)


@pytest.mark.parametrize("is_undone_first", [True, False])
def test_rollback_to_before_a_removal_makes_the_values_count_again(on_site: OnSite, is_undone_first: bool) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot, moment = site["m1"], await dump_with_old_password(site), now()
        await define(m1, "store", fields=FIELDS[:1])
        if is_undone_first:
            await roll_back(m1, "store", moment)
        await put_back(site, snapshot)
        await repair(site, "discard")
        changes = (await roll_back(m1, "store", moment)).changes
        assert changes == ["the values of field password from before its removal count again"] * (not is_undone_first)
        await site.catch_up()
        assert [await password(each) for each in site.running.values()] == ["old"] * 3

    on_site(scenario)


def test_removal_whose_commit_may_have_failed_hides_no_value(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await dump_with_old_password(site)
        signer = site["m1"].database.new_signer()
        signer.remove_fields("store", ["password"], now())
        signer.commit_withdrawals()
        await site.catch_up()
        assert await password(site["m1"]) == "old"

    on_site(scenario)


def test_credential_of_a_removed_field_does_not_return(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]

        async def look_up(host: Host) -> str:
            return str((await host.credentials.look_up_own(USER, "people")).credentials)

        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await load(m1, {"user:ann": "ann"}, "old")
        await site.catch_up()
        assert "old" in await look_up(site["s1"])
        await site.catch_up()
        snapshot = site.snapshot()
        site.cut_off("s1")  # its cache and its copy keep the value
        await define(m1, "people", type=ApplicationType.INDIVIDUAL, fields=FIELDS[:1])
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await put_back(site, snapshot)
        await repair(site, "restore")
        assert [await outcome(look_up(each)) for each in site.running.values()] == ["NoCredentials"] * 3

    on_site(scenario)


@pytest.mark.parametrize(("choice", "goes_back"), [(None, False), ("restore", False), ("keep", True), ("discard", True)])
def test_only_keep_and_discard_take_a_reader_back(on_site: OnSite, choice: NewerRowsChoice | None, goes_back: bool) -> None:
    async def position(host: Host) -> Position:
        found = await host.configs.get(USER, "store", "db", reveal=True)
        return Position(found.record.version, found.rank)

    async def scenario(site: Site) -> None:
        snapshot = await dump_with_old_password(site)
        site.stop("m2")
        await write(site["s1"], "db", {"password": "new"})
        newest = await position(site["s1"])
        site.stop("s1")
        site.replace_database(snapshot)
        await site.start("m2")
        await site.catch_up()
        await repair(site, choice)
        assert is_older(await position(site["m1"]), newest, is_cached=False) != goes_back
        await write(site["m1"], "db", {"password": "new"})
        assert not is_older(await position(site["m1"]), newest, is_cached=False)

    on_site(scenario)


def test_versions_that_come_back_keep_their_time_and_author(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "old"})
        await write(m1, "other", {"password": "old"})
        await site.catch_up()
        snapshot = site.snapshot()
        for name, value in (("db", "second"), ("db", "third"), ("other", "lost")):
            await write(site["s1"], name, {"password": value})
        original = (await m1.history.history(OWNER, config("db"))).versions[0].written
        await put_back(site, snapshot)
        await m1.config_writer.put(ADMIN, "store", "other", {"password": "since"}, WriteOptions(), dry_run=False)
        since = (await m1.history.history(OWNER, config("other"))).versions[0].written
        await site.start("m2")  # the author must be on its disk
        site.stop("s1")
        await repair(site, "restore")

        assert await states(m1, config("db")) == {3: "current", 2: "lost", 1: "kept"}
        back = (await m1.history.history(OWNER, config("db"))).versions[0].written
        assert original is not None
        assert back is not None
        assert (back.made_at, back.caller, back.server) == (original.at, "user:owner", "s1")

        versions = (await m1.history.history(OWNER, config("other"))).versions
        assert since is not None
        assert [each.state for each in versions] == ["current", "kept", "moved", "moved", "kept"]
        moved = versions[0].written
        assert moved is not None
        assert (moved.first_version, moved.made_at, moved.caller) == (since.version, since.at, ADMIN.caller.name)

    on_site(scenario)


def test_rollback_to_a_time_that_was_lost_uses_the_real_times_and_skips_what_is_unknown(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await write(m1, "db", {"password": "no copy keeps this"})
        await define(m1, "store", contact="nor this")
        unknown = now()
        await write(m1, "db", {"password": "right"})
        await write(m1, "api", {"password": "token"})
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name))
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "db", "password"), dry_run=False)
        known = now()
        await put_back(site, snapshot)
        await repair(site, "restore")
        await write(m1, "db", {"password": "bad"})

        page = await roll_back(m1, "store", unknown, dry_run=True)
        assert page.problems == [f"the definition: {LOST_IN_RESTORE}"]
        assert {each.step.name: each.step.problem or each.step.action for each in page.entries} == {
            "api": "delete",
            "db": LOST_IN_RESTORE,
        }

        page = await roll_back(m1, "store", known)
        assert (page.changes, page.problems, [each.step.name for each in page.entries]) == ([], [], ["db"])
        await site.catch_up()
        assert [await password(m1, name, BOB) for name in ("db", "api")] == ["right", "token"]
        assert (await roll_back(m1, "store", known)).entries == []

    on_site(scenario)


def test_rollback_skips_lost_versions_that_later_writes_have_replaced(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name))
        for number in range(12):
            await write(m1, "db", {"password": f"lost {number}"})
        moment = now()
        await put_back(site, snapshot)
        await define(m1, "store", users=(USER.caller.name, BOB.caller.name), contact="since")
        await write(m1, "db", {"password": "since"})
        await repair(site, "discard")
        page = await roll_back(m1, "store", moment)
        assert (page.changes, page.problems) == ([], [f"the definition: {LOST_IN_RESTORE}"])
        assert [each.step.problem for each in page.entries] == [LOST_IN_RESTORE]

    on_site(scenario)


@pytest.mark.parametrize("is_created_again", [False, True])
def test_rollback_to_a_lost_definition_is_refused_until_the_deleted_application_is_back(
    on_site: OnSite, is_created_again: bool
) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump_with_old_password(site)
        await define(m1, "store", contact="no copy keeps this")
        unknown = now()
        await define(m1, "store", contact="a copy keeps this")
        await put_back(site, snapshot)
        await repair(site, "restore")
        before_deletion = now()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        if is_created_again:
            await define(m1, "store", users=(BOB.caller.name,))

        with pytest.raises(RollbackRefused, match="nobody knows the definition") as refusal:
            await roll_back(m1, "store", unknown)
        assert "ssoctl application undelete store" in str(refusal.value.next_step)

        if is_created_again:
            await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", before_deletion if is_created_again else None)
        assert (await roll_back(m1, "store", unknown)).problems == [f"the definition: {LOST_IN_RESTORE}"]
        assert await values(m1) == {"host": "h", "password": "old"}

    on_site(scenario)


def test_repair_finds_nothing_after_ordinary_deletions(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await dump_with_old_password(site)
        await site["m1"].applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await site.catch_up()
        assert await repair(site, "restore", dry_run=True) == NewerRows()

    on_site(scenario)


def test_rollback_of_an_application_that_came_back_as_a_whole_is_refused(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await define(site["m1"], "later")
        moment = now()
        await put_back(site, snapshot)
        await repair(site, "restore")
        with pytest.raises(RollbackRefused, match="has lost application later"):
            await roll_back(site["m1"], "later", moment)

    on_site(scenario)


def test_report_names_later_writes_and_the_mappings_that_another_server_knows_to_be_outdated(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await load(m1, {"user:ann": "ann", "user:bob": "bob"}, "old")
        snapshot = await dump_with_old_password(site)
        await site.start("m1")  # it forgets the mappings
        await load(site["s1"], {"user:ann": "ann"}, "new")
        await write(site["s1"], "db", {"password": "new"})
        await put_back(site, snapshot)
        await write(site["m1"], "since", {"password": "p"})
        expected = NewerRows(
            rows=["configuration store/db"], outdated=["mapping people/user:ann"], written_since=["configuration store/since"]
        )
        assert await outcome(site["s1"].credentials.look_up_own(USER, "people")) == "RowNotTrusted"
        with pytest.raises(NotMaster):
            await site["s1"].repair.repair(ADMIN, dry_run=False)
        assert await repair(site, "restore", dry_run=True) == expected
        assert await repair(site, "restore") == expected
        assert await repair(site, "restore") == NewerRows()
        assert (await site["s1"].credentials.look_up_own(USER, "people")).credentials == {"password": "old"}

    on_site(scenario)
