"""The copy reads little from the database, is on the disk after each update, and survives a full disk."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from copy_files import config_row, read_rows
from disks import after_power_cut, ext4_disk, fill_disk, small_disk
from history_fixtures import write
from offline_fixtures import Site, password
from simulation import Host
from sqlalchemy import event

from ssod.local_copy.status import describe_local_copy

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


async def keys_whose_values_are_read(host: Host) -> list[object]:
    found: list[object] = []

    def note(_connection: object, _cursor: object, statement: str, parameters: tuple[object, ...], *_: object) -> None:
        found.extend(parameters if "v.envelope" in statement else ())

    event.listen(host.database.engine, "before_cursor_execute", note)
    while await host.copy_follower.step():
        pass
    event.remove(host.database.engine, "before_cursor_execute", note)
    return found


def test_only_a_server_with_the_entry_reads_after_a_write_and_a_reconnection_reads_only_differences(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, m2, s1 = site.running.values()
        for name in "abc":
            await write(m1, name, {"password": "1"})
        await site.catch_up()
        await write(m1, "a", {"password": "2"})
        site.notify()
        s1.database.hold = lambda: pytest.fail("the plain server has used the database")
        await s1.copy_follower.step()
        s1.database.hold = lambda: None
        assert await keys_whose_values_are_read(m2) == ['[["store","a"]]']
        m2.feed.mark_disconnected()
        await write(m1, "b", {"password": "2"})
        site.notify()
        m2.feed.mark_connected()
        assert await keys_whose_values_are_read(m2) == ['[["store","b"]]']

    on_site(scenario)


@pytest.mark.needs("root")
def test_update_has_reached_the_device(on_site: OnSite, tmp_path: Path) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "p"})
        await site.catch_up()
        with after_power_cut(disk) as after:
            saved = read_rows(after / site.copy_path("m2").name)[config_row("db")]
        assert [(saved.values["password"],)] == site.sql("SELECT envelope FROM config_value")

    with ext4_disk(tmp_path / "m2.state") as disk:
        on_site(scenario)


@pytest.mark.needs("root")
def test_full_disk_only_makes_the_copy_old(on_site: OnSite, tmp_path: Path) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "old"})
        await site.catch_up()
        filler = fill_disk(disk)
        await write(site["m1"], "db", {"password": "new"})
        await site.catch_up()
        status = describe_local_copy(site["m2"].node, site["m2"].copy)
        assert status is not None and status.works and "full" in (status.warning or "")
        await site.cut_power("m2")
        assert await password(site["m2"]) == "old"
        filler.unlink()
        await site.bring_database_back()
        await site.cut_power("m2")
        assert await password(site["m2"]) == "new"

    with small_disk(tmp_path / "m2.state") as disk:
        on_site(scenario)
