"""A person decides whether the rows that a restored database has lost come back."""

from __future__ import annotations

import itertools

import pytest
from history_fixtures import FIELDS, OWNER, USER, caller, define, write
from offline_fixtures import Site, password, unit_password
from restore_fixtures import CHOICES, GRANT, OnSite, dump, list_held, put_back, put_back_unnoticed, repair
from simulation import ADMIN, Host

from ssod.client.rank import Position, is_older
from ssod.core.write_back import NewerRowsChoice
from ssod.db.records import UnitCredential
from ssod.errors import NotMaster
from ssod.schemas.applications import Field
from ssod.schemas.local_copy import NewerRows
from ssod.write_back.repository import ROWS_PER_BATCH


async def position(host: Host) -> Position:
    found = await host.configs.get(USER, "store", "db", reveal=True)
    return Position(found.record.version, found.rank)


@pytest.mark.parametrize("source", ["all servers", "a plain server"])
def test_restore_brings_back_configurations_and_rights_and_lists_deletions(on_site: OnSite, source: str) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        for name in ("db", "gone"):
            await write(m1, name, {"password": "old"})
        await site.catch_up()
        assert await password(site["s1"]) == "old"  # a plain server keeps only the rows that it has served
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
            await put_back(site, snapshot)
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
        for dry_run in (True, False):
            found = await repair(site, "restore", dry_run=dry_run)
            assert (sorted(found.rows), found.deleted, found.skipped) == (sorted(expected.rows), expected.deleted, [])
        await site.bring_database_back()
        for host in site.running.values():
            assert (await password(host, call=caller("user:bob")), await unit_password(host)) == ("new", "made")
            assert not host.node.rights.holds
        assert await repair(site, "restore") == NewerRows()
        assert site.sql("SELECT kind, name FROM old_version WHERE envelope IS NOT NULL ORDER BY kind") == [
            ("application", "store"),
            ("config", "db"),
        ]

    on_site(scenario)


def test_restore_undoes_a_mass_deletion_and_keeps_the_good_changes(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, names = site["m1"], [f"c{number:02}" for number in range(ROWS_PER_BATCH + 5)]
        for name in names:
            await write(m1, name, {"password": name})
        snapshot = await dump(site)
        await write(m1, "db", {"password": "good"})
        for name in names:
            await m1.config_writer.delete(OWNER, "store", name, dry_run=False)
        await write(m1, "made", {"password": "good"})
        await put_back(site, snapshot)
        assert await password(m1, names[0]) == "RowNotTrusted"
        assert (await repair(site, "restore")).deleted == [f"configuration store/{name}" for name in names]
        await site.cut_power("m2")
        assert [await password(site["m2"], name) for name in ("db", "made", *names)] == ["good", "good", *names]

    on_site(scenario)


def test_newer_value_is_served_even_after_a_restart_until_somebody_decides(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"password": "new"})
        async with put_back_unnoticed(site, snapshot) as m1:
            await write(m1, "after", {"password": "after"})
        assert (await repair(site, None)).rows == ["configuration store/db"]
        assert await password(await site.start("m2")) == "new"
        assert (await repair(site, "keep")).rows == ["configuration store/db"]
        assert (await password(site["m2"]), list_held(site)) == ("old", set())
        assert (await repair(site, None)).rows == ["configuration store/db"]
        await repair(site, "discard")
        assert (await repair(site, "restore")).rows == []
        await site.cut_power("m2")
        assert [await password(site["m2"], name) for name in ("db", "after")] == ["old", "after"]

    on_site(scenario)


@pytest.mark.parametrize(("choice", "goes_back"), [(None, False), ("restore", False), ("keep", True), ("discard", True)])
def test_only_keep_and_discard_take_a_reader_back(on_site: OnSite, choice: NewerRowsChoice | None, goes_back: bool) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        site.stop("m2")
        await write(site["s1"], "db", {"password": "new"})
        newest = await position(site["s1"])
        site.stop("s1")  # only the reader knows this value now
        site.replace_database(snapshot)
        await site.start("m2")
        await site.catch_up()
        await repair(site, choice)
        assert is_older(await position(site["m1"]), newest, is_cached=False) != goes_back
        await write(site["m1"], "db", {"password": "new"})
        assert not is_older(await position(site["m1"]), newest, is_cached=False)

    on_site(scenario)


@pytest.mark.parametrize("choice", CHOICES)
def test_reader_follows_a_decision_about_a_row_that_the_servers_have_handed_in(on_site: OnSite, choice: NewerRowsChoice) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site["m1"], "db", {"password": "new"})
        newest = await position(site["s1"])
        await put_back(site, snapshot)
        await repair(site, choice)
        for host in site.running.values():
            assert await password(host) == ("new" if choice == "restore" else "old")
            assert not is_older(await position(host), newest, is_cached=False)

    on_site(scenario)


def test_discarded_value_is_not_served_from_memory_when_the_database_is_lost(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "old"})
        snapshot = site.snapshot()
        for name in ("db", "made"):
            await write(m1, name, {"password": "new"})
        await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False)
        await site.catch_up()
        assert await unit_password(m1) == "new"
        site.replace_database(snapshot)
        await site.catch_up()
        assert [await password(m1, each) for each in ("db", "made")] == ["new", "new"]
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="discard")
        await site.catch_up()
        await site.lose_database()
        assert [await password(m1, each) for each in ("db", "made")] == ["old", "DatabaseUnavailable"]
        assert await unit_password(m1) == "DatabaseUnavailable"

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
        assert (list_held(site), await password(site["m2"])) == ({"store"}, "new")
        assert (await repair(site, "restore")).rows == ["configuration store/db"]
        assert [await password(host) for host in site.running.values()] == ["new"] * 3

    on_site(scenario)


def test_only_the_master_decides(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        await put_back(site, snapshot)
        for name, choice in itertools.product(("m2", "s1"), CHOICES):
            with pytest.raises(NotMaster):
                await site[name].repair.repair(ADMIN, dry_run=False, newer_rows=choice)
        assert (await repair(site, "restore")).rows == ["configuration store/db"]

    on_site(scenario)


def test_repair_finds_nothing_after_ordinary_deletions(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await dump(site)
        await site["m1"].applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await site.catch_up()
        assert await repair(site, "restore", dry_run=True) == NewerRows()

    on_site(scenario)


def test_report_names_what_was_written_since_and_the_later_value_stays(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "other", {"password": "old"})
        snapshot = await dump(site)
        for name in ("db", "other"):
            await write(site["m1"], name, {"password": "lost"})
        async with put_back_unnoticed(site, snapshot) as m1:
            await write(m1, "other", {"password": "since"})
        other = ["configuration store/other"]
        expected = NewerRows(rows=["configuration store/db"], written_since=other, older=other)
        assert [await repair(site, "restore", dry_run=each) for each in (True, False, False)] == [expected, expected, NewerRows()]
        assert [await password(site["m2"], name) for name in ("db", "other")] == ["lost", "since"]

    on_site(scenario)


def test_standby_that_returns_as_a_plain_server_keeps_all_until_the_database_has_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "new"})
        await site.catch_up()
        for name in ("m1", "m2"):
            site.stop(name)
        site.copy_path("m1").unlink()
        site.replace_database(snapshot)
        await site.start("m1")
        plain = await site.start("m2", as_plain_server=True)
        await site.catch_up()
        assert (await repair(site, "restore")).rows == ["configuration store/db"]
        await site.catch_up()
        assert (await password(site["m1"]), plain.copy.config_count, plain.copy.problem()) == ("new", 0, None)

    on_site(scenario)
