"""A server that has lost only its database learns from the master what it must no longer serve."""

from __future__ import annotations

import pytest
from history_fixtures import OWNER, USER, define, load, write
from offline_fixtures import Site, password, unit_password
from restore_fixtures import BOB, GRANT, OnSite, credential, list_held
from simulation import ADMIN

from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType


@pytest.mark.parametrize("name", ["m2", "s1"])
@pytest.mark.parametrize(
    ("change", "answer"), [("disable", "MappingDisabled"), ("delete", "DatabaseUnavailable"), ("replace", "new")]
)
def test_server_without_the_database_stops_serving_a_changed_mapping(on_site: OnSite, name: str, change: str, answer: str) -> None:
    async def scenario(site: Site) -> None:
        m1, host = site["m1"], site[name]
        await define(m1, "people", type=ApplicationType.INDIVIDUAL, users=("user:ann", "user:bob"))
        await load(m1, {"user:ann": "ann", "user:bob": "bob"}, "old")
        await site.catch_up()
        assert [await credential(host, each) for each in (USER, BOB)] == ["old", "old"]
        await site.catch_up()
        site.cut_off(name)
        await site.catch_up(10)
        assert await credential(host) == "old"
        if change == "disable":
            await m1.mappings.put(OWNER, "people", MappingSpec("user:ann", disabled_by_administrator=True), None, dry_run=False)
        elif change == "delete":
            await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        else:
            await load(m1, {"user:ann": "ann"}, "new")
        await site.catch_up()
        assert [await credential(host, each) for each in (USER, BOB)] == [answer, "old"]
        await site.start(name)
        await site.catch_up()
        assert [await credential(site[name], each) for each in (USER, BOB)] == [answer, "old"]

    on_site(scenario)


@pytest.mark.parametrize("name", ["m2", "s1"])
def test_server_without_the_database_stops_serving_a_replaced_or_deleted_configuration(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        m1, host = site["m1"], site[name]
        for each in ("db", "gone"):
            await write(m1, each, {"password": "old"})
        await m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False)
        await site.catch_up()
        assert [await password(host), await unit_password(host), await password(host, "gone")] == ["old"] * 3
        await site.catch_up()
        site.cut_off(name)
        await site.catch_up(10)
        await write(m1, "db", {"password": "new"})
        await m1.config_writer.delete(OWNER, "store", "gone", dry_run=False)
        await site.catch_up()
        assert [await password(host), await unit_password(host), await password(host, "gone")] == [
            "new",
            "new",
            "DatabaseUnavailable",
        ]
        await site.bring_database_back()
        assert (await password(host, "gone"), list_held(site)) == ("ConfigNotFound", set())

    on_site(scenario)
