"""A server keeps what it has committed, even if no notification has told it of that change."""

from __future__ import annotations

import pytest
from history_fixtures import write
from offline_fixtures import Site, password
from restore_fixtures import OnSite, dump, list_held, repair


@pytest.mark.parametrize("name", ["m1", "s1"])
def test_write_that_the_database_loses_at_once_comes_back_from_its_writer(on_site: OnSite, name: str) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await dump(site)
        await write(site[name], "db", {"password": "new"})
        site.replace_database(snapshot)
        assert await password(site[name]) == "new"
        await site.catch_up()
        assert (await repair(site, "restore")).rows == ["configuration store/db"]
        assert [await password(host) for host in site.running.values()] == ["new"] * 3

    on_site(scenario)


def test_own_write_does_not_hide_the_next_one_of_another_server(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await dump(site)
        await write(site["m1"], "db", {"password": "own"})
        await write(site["m2"], "db", {"password": "later"})
        await site.catch_up()
        assert (await password(site["m1"]), list_held(site)) == ("later", set())
        await site.cut_power("m1")
        assert await password(site["m1"]) == "later"

    on_site(scenario)
