"""Between a restore and the decision, no request succeeds without its effect."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from itertools import product

import pytest
from history_fixtures import FIELDS, OWNER, USER, caller, config, define, now, roll_back, write
from offline_fixtures import Site, password, unit_password
from simulation import ADMIN, Host

from ssod.applications.config_routes import encode_config_answer
from ssod.core.generation import GenerationRule
from ssod.core.newest import MAX_NAMED_LOSSES, Decisions
from ssod.core.rights import RowId
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.errors import ConfigNotFound, RowNotTrusted, VersionConflict
from ssod.schemas.applications import Field

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


async def lose_changes(site: Site) -> Host:
    m1 = site["m1"]
    await write(m1, "db", {"password": "old"})
    snapshot = site.snapshot()
    for name in ("db", "made"):
        await write(m1, name, {"password": "new"})
    await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "other", "password"), dry_run=False)
    await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:aud"], dry_run=False)
    await site.catch_up()
    site.replace_database(snapshot)
    for _ in range(2):
        await site.catch_up()
    return m1


async def restore(site: Site) -> list[str]:
    result = await site["m1"].repair.repair(ADMIN, dry_run=False, newer_rows="restore")
    await site.catch_up()
    return result.newer.rows


def test_plain_server_builds_on_no_older_row_and_sends_readers_to_the_others(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await lose_changes(site)
        s1 = site["s1"]
        for request in (
            write(s1, "db", {"host": "h"}, merge=True),
            write(s1, "made", {}, generate={"password": GenerationRule()}),
            s1.config_writer.delete(OWNER, "store", "made", dry_run=False),
        ):
            with pytest.raises(RowNotTrusted):
                await request
        assert (await s1.configs.get_response(USER, "store", "db", (), encode_config_answer, reveal=True)).is_provisional
        with pytest.raises(ConfigNotFound) as missing:
            await s1.configs.get(USER, "store", "made", reveal=True)
        assert missing.value.is_provisional
        await write(s1, "db", {"password": "old"})
        await site.catch_up()
        assert await password(site["m2"]) == "old"
        await restore(site)
        await write(s1, "made", {"host": "h"}, merge=True)
        assert await password(s1, "made") == "new"

    on_site(scenario)


def test_discarded_value_is_not_served_from_memory_when_the_database_is_lost(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = site["m1"]
        await write(m1, "db", {"password": "old"})
        snapshot = site.snapshot()
        for name in ("db", "made"):
            await write(m1, name, {"password": "new"})
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "db", "password"), dry_run=False)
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


def test_lost_right_can_be_withdrawn(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await lose_changes(site)
        with pytest.raises(RowNotTrusted):
            await m1.unit_credentials.get_grant(ADMIN, "store", "app.service", "pw")
        await m1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False)
        await m1.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)
        assert await restore(site) == ["configuration store/db", "configuration store/made"]
        assert await unit_password(m1) == "Forbidden"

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
        await restore(site)
        assert await unit_password(site["m2"], "app@b.service") == "own"

    on_site(scenario)


def test_work_on_the_history_waits_because_that_lacks_the_lost_versions(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await lose_changes(site)
        for request in (
            m1.history.rollback(OWNER, config("db"), 1, None, dry_run=False),
            m1.history.undelete(OWNER, config("made"), dry_run=False),
            roll_back(m1, "store", now()),
            m1.applications.delete(ADMIN, "store", with_data=False, dry_run=False),
        ):
            with pytest.raises(RowNotTrusted):
                await request
        await m1.config_writer.delete(OWNER, "store", "made", dry_run=False)
        assert await password(m1, "made") == "ConfigNotFound"
        with pytest.raises(RowNotTrusted):
            await m1.history.destroy(OWNER, config("made"), None, dry_run=False)

    on_site(scenario)


def test_value_stays_lost_if_neither_the_application_nor_its_history_can_keep_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], site.snapshot()
        await write(m1, "db", {"password": "new", "host": "h"})
        await site.catch_up()
        site.replace_database(snapshot)
        await define(m1, "store", fields=FIELDS[1:], history={"versions": 1})
        assert (await restore(site), m1.copy.counts.newer) == ([], 1)

    on_site(scenario)


def test_unchanged_definition_withdraws_a_user_whom_only_the_lost_one_has(on_site: OnSite) -> None:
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
        assert await restore(site) == ["application store"]
        assert [await password(host, "db", bob) for host in site.running.values()] == ["Forbidden"] * 3
        assert await password(m1) == "old"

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
        assert (await site["s1"].configs.get(OWNER, "store", "db", reveal=False)).properties == {"host": "h"}
        assert "the field password stays masked" in (await restore(site))[0]
        assert (await m1.configs.get(OWNER, "store", "db", reveal=False)).properties == {"host": "h"}
        assert await restore(site) == []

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


@pytest.mark.parametrize("name", ["m2", "s1"])
def test_server_that_lacks_a_lost_row_builds_only_on_the_other_rows(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "other", {"password": "old"})
        await site.catch_up()
        site.stop(name)
        m1 = await lose_changes(site)
        late = await site.start(name)
        await site.catch_up()
        for options in ({"merge": True}, {"if_version": 1}):
            with pytest.raises(RowNotTrusted):
                await write(late, "db", {"password": "old", "host": "h"}, **options)
            await write(late, "other", {"password": "old"}, **options)
        for creation, dry_run in product((WriteOptions(if_version=0), WriteOptions(merge=True)), (True, False)):
            with pytest.raises(RowNotTrusted):
                await late.config_writer.put(OWNER, "store", "made", {"host": "h"}, creation, dry_run=dry_run)
        answers = [await late.configs.get(USER, "store", each, reveal=True) for each in ("db", "other")]
        assert [each.cached_at is not None for each in answers] == [True, False]
        await write(m1, "db", {"password": "new", "host": "h"}, if_version=2)
        await restore(site)
        assert await password(late) == "new"

    on_site(scenario)


def test_server_with_an_older_lost_row_lets_nobody_edit_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        snapshot = site.snapshot()
        await write(site["m1"], "db", {"password": "older"})
        await site.catch_up()
        site.stop("m2")
        await write(site["m1"], "db", {"password": "new"})
        await site.catch_up()
        site.replace_database(snapshot)
        m2 = await site.start("m2")
        for _ in range(2):
            await site.catch_up()
        with pytest.raises((RowNotTrusted, VersionConflict)):
            await write(m2, "db", {"password": "older", "host": "h"}, if_version=1)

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
        assert not any(host.node.rights.decisions.find_loss("store") for host in site.running.values())

    on_site(scenario)


def test_ledger_names_only_some_of_many_lost_configurations() -> None:
    rows = [RowId("config", ("store", f"c{number}")) for number in range(2 * MAX_NAMED_LOSSES)]
    losses = Decisions(1, 1, 0, {}).describe_losses(dict.fromkeys(rows, 5))
    assert len(losses) == MAX_NAMED_LOSSES + 2
    assert {Decisions(1, 1, 0, losses).find_unknown_loss(each) for each in rows} == {5}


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
        assert await restore(site) == ["configuration store/db"]
        await site.catch_up()
        assert (await password(site["m1"]), plain.copy.counts.configs, plain.copy.problem()) == ("new", 0, None)

    on_site(scenario)
