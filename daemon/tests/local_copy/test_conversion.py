"""The file of another release keeps the rows that only it has. tests/released has real files of format 1."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from disks import fill_disk, small_disk
from history_fixtures import write
from offline_fixtures import Site, password

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


async def leave_file_of_another_schema(site: Site) -> Path:
    snapshot = site.snapshot()
    await write(site["m1"], "db", {"password": "lost"})
    await site.catch_up()
    site.replace_database(snapshot)
    await site.catch_up()
    site.stop("m2")
    return site.copy_path("m2").rename(site.copy_path("m2").with_name("local-copy-0001.2.sqlite"))


def test_upgraded_server_starts_without_the_database_and_serves_its_lost_rows(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        earlier = await leave_file_of_another_schema(site)
        await site.cut_power("m2")
        assert await password(site["m2"]) == "lost"
        await site.bring_database_back()
        assert (await password(site["m2"]), earlier.exists()) == ("lost", False)

    on_site(scenario)


def test_server_that_has_lost_its_ledger_keeps_its_lost_rows(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await leave_file_of_another_schema(site)
        await site.start("m2")
        site.stop("m2")
        (site.world.root / "m2.ledger").unlink()
        await site.start("m2")
        await site.catch_up()
        assert await password(site["m2"]) == "lost"

    on_site(scenario)


@pytest.mark.needs("root")
def test_full_disk_only_delays_the_conversion(on_site: OnSite, tmp_path: Path) -> None:
    async def scenario(site: Site) -> None:
        earlier = await leave_file_of_another_schema(site)
        filler = fill_disk(disk)
        await site.start("m2")
        assert earlier.exists()
        filler.unlink()
        await site.catch_up()
        assert await password(site["m2"]) == "lost"

    with small_disk(tmp_path / "m2.state") as disk:
        on_site(scenario)
