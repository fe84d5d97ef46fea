"""After a restore, nobody reads the value of a removed field through a later field with the same name."""

from __future__ import annotations

import pytest
from history_fixtures import FIELDS, OWNER, config, define, load, now, roll_back, write
from offline_fixtures import Site, outcome, password
from restore_fixtures import BOB, CHOICES, OnSite, credential, dump, put_back, put_back_unnoticed, repair, values
from simulation import ADMIN, Host

from ssod.core.write_back import NewerRowsChoice
from ssod.db.signing.tables import CONFIGS
from ssod.errors import RowNotTrusted
from ssod.export.export_repository import _live_rows_with_values
from ssod.schemas.applications import ApplicationType, Field


async def replace_field(host: Host) -> None:
    """Remove the field `password`, and add another one with that name."""
    await define(host, "store", fields=FIELDS[:1])
    await define(host, "store")


@pytest.mark.parametrize("choice", CHOICES)
def test_only_keep_and_discard_bring_a_removed_field_back_with_its_values(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await define(site["m1"], "store", fields=FIELDS[:1])
        await put_back(site, snapshot)
        assert await values(site["s1"]) == {"host": "h"}
        await repair(site, choice)
        await define(site["m1"], "store")  # after `restore`, this adds a later field
        expected = {"host": "h"} if choice == "restore" else {"host": "h", "password": "old"}
        assert [await values(each) for each in site.running.values()] == [expected] * 3

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_value_of_a_removed_field_does_not_return_to_a_later_field(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await replace_field(m1)
        await put_back(site, snapshot)
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.catch_up()  # the plain server copies what it has read
        await site.cut_power("m1", "m2", "s1")
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.bring_database_back()
        await repair(site, choice)
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.cut_power("m1", "m2", "s1")
        assert [await values(each) for each in site.running.values()] == [{"host": "h"}] * 3
        await site.bring_database_back()
        await write(site["m1"], "db", {"host": "h", "password": "old"})
        await site.catch_up()
        assert await password(site["s1"]) == "old"

    on_site(scenario)


def test_neither_a_merge_nor_a_rollback_gives_a_removed_value_to_the_later_field(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await replace_field(m1)
        await put_back(site, snapshot)
        await repair(site, "discard")
        moment = now()
        await write(m1, "db", {"host": "other"}, merge=True)
        assert await values(m1) == {"host": "other"}
        await roll_back(m1, "store", moment)
        await site.catch_up()
        assert await values(m1) == {"host": "h"}
        await m1.history.rollback(ADMIN, config("db"), 1, None, dry_run=False)  # whoever names the version wants all of it
        await site.catch_up()
        assert await password(m1) == "old"

    on_site(scenario)


@pytest.mark.parametrize("way", ["rollback", "undelete", "undelete of the application", "export"])
def test_no_other_way_gives_a_removed_value_to_the_later_field(on_site: OnSite, way: str) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await replace_field(m1)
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
        m1, snapshot, moment = site["m1"], await dump(site), now()
        await replace_field(m1)
        if is_undone_first:
            await roll_back(m1, "store", moment)
        await put_back(site, snapshot)
        await repair(site, "discard")
        ((dumped_at,),) = site.sql("SELECT max(at) FROM history WHERE at < ?", moment)  # later times are in the gap
        assert isinstance(dumped_at, int)
        changes = (await roll_back(m1, "store", dumped_at)).changes
        assert changes == ["the values of field password from before its removal count again"] * (not is_undone_first)
        await site.catch_up()
        assert [await password(each) for each in site.running.values()] == ["old"] * 3

    on_site(scenario)


def test_removal_whose_commit_may_have_failed_hides_no_value(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await dump(site)
        signer = site["m1"].database.new_signer()
        signer.remove_fields("store", ["password"], now())
        signer.commit_withdrawals()
        await site.catch_up()
        assert await password(site["m1"]) == "old"

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_credential_of_a_removed_field_does_not_return(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await load(m1, {"user:ann": "ann"}, "old")
        await site.catch_up()
        assert await credential(site["s1"]) == "old"
        await site.catch_up()
        snapshot = site.snapshot()
        site.cut_off("s1")  # its cache and its copy have the value
        await define(m1, "people", type=ApplicationType.INDIVIDUAL, fields=FIELDS[:1])
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        await put_back(site, snapshot)
        await repair(site, choice)
        assert [await credential(each) for each in site.running.values()] == ["NoCredentials"] * 3

    on_site(scenario)


def test_lost_value_does_not_enter_a_later_field_with_the_same_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"host": "new", "password": "for ann"})
        await put_back(site, snapshot)
        await repair(site, "keep")
        await replace_field(site["m1"])
        assert "only the history has that value" in (await repair(site, "restore")).rows[0]
        assert [await values(each) for each in site.running.values()] == [{"host": "new"}] * 3
        assert (await repair(site, "restore")).rows == []

    on_site(scenario)


def test_lost_value_does_not_enter_a_field_that_was_added_again_before_anybody_knew_of_the_loss(on_site: OnSite) -> None:
    async def read_names(host: Host) -> str:
        return " ".join(await values(host) or ())

    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"host": "new", "password": "for ann"})
        async with put_back_unnoticed(site, snapshot) as m1:
            await define(m1, "store", fields=FIELDS[:1])
            await define(m1, "store")
        for choice in ("restore", "keep", "restore"):
            assert {await outcome(read_names(each)) for each in site.running.values()} <= {"host", "RowNotTrusted"}
            await repair(site, choice)
        assert [await values(each) for each in site.running.values()] == [{"host": "new"}] * 3

    on_site(scenario)


def test_removal_of_a_field_also_covers_the_kept_values_of_a_lost_field_with_its_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], await dump(site)
        await define(m1, "store", fields=(*FIELDS, Field("token", masked=True)))
        await write(m1, "db", {"host": "new", "token": "for ann"})
        await put_back(site, snapshot)
        await repair(site, "keep")
        for fields in ((*FIELDS, Field("token", masked=True)), FIELDS, (*FIELDS, Field("token"))):
            await define(m1, "store", fields=fields, users=("user:ann", "user:bob"))
        await repair(site, "restore")
        assert (await m1.configs.get(BOB, "store", "db", reveal=True)).properties == {"host": "new"}

    on_site(scenario)


def test_value_stays_lost_if_neither_the_application_nor_its_history_can_keep_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new", "host": "h"})
        async with put_back_unnoticed(site, snapshot) as m1:
            await define(m1, "store", fields=FIELDS[1:], history={"versions": 1})
        found = await repair(site, "restore")
        assert (found.rows, len(found.skipped)) == ([], 1)
        await define(m1, "store", fields=FIELDS[1:], history={"versions": 5})
        assert "only the history has that value" in (await repair(site, "restore")).rows[0]
        assert await values(m1) == {"password": "new"}

    on_site(scenario)


def test_lost_field_does_not_unmask_the_values_of_an_earlier_field_with_its_name(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"host": "h", "password": "secret"})
        snapshot = site.snapshot()
        await m1.config_writer.delete(OWNER, "store", "db", dry_run=False)
        await define(m1, "store", fields=(Field("host"),))
        await define(m1, "store", fields=(Field("host"), Field("password")))
        await site.catch_up()
        site.replace_database(snapshot)
        await site.catch_up()
        with pytest.raises(RowNotTrusted):
            await site["s1"].configs.get(OWNER, "store", "db", reveal=False)
        assert "the field password stays masked" in (await repair(site, "restore")).rows[0]
        assert (await m1.configs.get(OWNER, "store", "db", reveal=False)).properties == {"host": "h"}
        assert (await repair(site, "restore")).rows == []

    on_site(scenario)
