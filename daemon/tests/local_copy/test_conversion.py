"""The file of an earlier release keeps the rows that only it has. tests/released also starts real servers on such files."""

# ruff: noqa: S608  the names of tables and columns are our own

from __future__ import annotations

import gzip
import json
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec
import pytest
from copy_files import config_row, read_notes
from disks import fill_disk, small_disk
from history_fixtures import OWNER, config, write
from offline_fixtures import Site, password
from restore_fixtures import OnSite, dump, list_held, repair

from ssod.core.ha.ledger import Ledger
from ssod.core.rights import RowId
from ssod.db.change_records import to_pair
from ssod.db.signing.tables import COPIED_TABLES
from ssod.local_copy.conversion import FORMAT_2, convert_earlier_file
from ssod.local_copy.file import COPY_FILE_NAME

RELEASED = Path(__file__).parent.parent / "released"
# What each release has left while it said DATABASE HAS LOST.
WITH_LOST_ROWS = sorted(RELEASED.glob("*/newer_rows"))
OF_0_5_0 = RELEASED / "c5a46b8d" / "newer_rows"


def unpack_copy(released: Path, directory: Path) -> Path:
    (packed,) = released.glob("state/*.sqlite.gz")
    path = directory / packed.stem
    path.write_bytes(gzip.decompress(packed.read_bytes()))
    return path


def read_ledger(released: Path) -> Ledger:
    return Ledger(json.loads((released / "state/ledger.json").read_text())["ledgers"][0]["environment"])


@pytest.mark.parametrize("released", WITH_LOST_ROWS, ids=lambda each: each.parent.name)
def test_released_file_is_converted_with_its_lost_rows_and_stays_as_it_is(released: Path, tmp_path: Path) -> None:
    earlier, contents = unpack_copy(released, tmp_path), json.loads((released / "contents.json").read_text())
    before = earlier.read_bytes()
    assert convert_earlier_file(tmp_path / COPY_FILE_NAME, read_ledger(released), "m1")
    states = {"/".join(row.key): each.state for row, each in read_notes(tmp_path / COPY_FILE_NAME).items() if row.table == "config"}
    assert {name: each and each.fields for name, each in states.items()} == {
        name: frozenset(values) for name, values in (contents["configs"] | contents["newer"]).items()
    }
    assert {name: (each := states[name]) and each.version for name in contents["newer"]} == {"billing/new": 1, "billing/prod": 2}
    assert earlier.read_bytes() == before


def test_lost_row_of_a_released_file_keeps_its_author(tmp_path: Path) -> None:
    unpack_copy(OF_0_5_0, tmp_path)
    convert_earlier_file(tmp_path / COPY_FILE_NAME, read_ledger(OF_0_5_0), "m1")
    state = read_notes(tmp_path / COPY_FILE_NAME)[RowId("config", ("billing", "prod"))].state
    assert state is not None
    assert (state.author.caller, state.author.server) == ("user:root", "m1")


def test_file_of_another_server_or_environment_is_not_converted(tmp_path: Path) -> None:
    unpack_copy(OF_0_5_0, tmp_path)
    for ledger, server in ((read_ledger(OF_0_5_0), "m2"), (Ledger("another"), "m1")):
        assert not convert_earlier_file(tmp_path / COPY_FILE_NAME, ledger, server)
    assert not (tmp_path / COPY_FILE_NAME).exists()


def insert(file: sqlite3.Connection, table: str, **columns: Any) -> None:
    file.execute(f"INSERT INTO {table} ({', '.join(columns)}) VALUES ({', '.join('?' * len(columns))})", tuple(columns.values()))


async def leave_file_of_0_5_0(site: Site) -> Path:
    """The database has lost a change of `db` and the creation of `made`. Only m2 has them, in a file of release 0.5.0.

    That is a released file, filled with the rows of this site. m1 runs, and knows of no loss.
    """
    snapshot = await dump(site)
    await site.catch_up()
    mirrored = read_notes(site.copy_path("m2"))
    for name in ("db", "made"):
        await write(site["m1"], name, {"password": "lost"})
    await site.catch_up()
    newest, header = read_notes(site.copy_path("m2")), msgspec.to_builtins(site["m2"].copy.header)
    for name in list(site.running):
        site.stop(name)
        site.copy_path(name).unlink()
    site.replace_database(snapshot)

    path = unpack_copy(OF_0_5_0, site.world.root / "m2.state")
    with closing(sqlite3.connect(path)) as file, file:
        file.execute("ATTACH ? AS site", (str(site.world.root / "sso.db"),))
        for table in ("copy_header", "copy_note", "copy_lost", "copy_authors"):
            file.execute(f"DELETE FROM {table}")
        for table in [each.name for each in COPIED_TABLES] + ["config_value"]:
            columns = ", ".join(f'"{each[1]}"' for each in file.execute(f"PRAGMA main.table_info({table})"))
            file.execute(f"DELETE FROM main.{table}")
            file.execute(f"INSERT INTO main.{table} SELECT {columns} FROM site.{table}")
        del header["counts"], header["has_values"]
        insert(file, "copy_header", document=msgspec.json.encode(header | {"format": FORMAT_2}))
        for row, state in ((row, each.state) for row, each in newest.items() if each.state is not None):
            key = dict(zip(("name", "first", "second"), (row.table, *to_pair(row)), strict=True))
            old, is_lost = mirrored[row].state if row in mirrored else None, row in {config_row("db"), config_row("made")}
            times = dict.fromkeys(("stamp", "rank", "at"), old.stamp if old else 0)
            flags = {"is_stale": False, "has_row": old is not None, "has_lost": is_lost, "lost_stamp": state.stamp * is_lost}
            insert(file, "copy_note", **key, **times, **flags, identity=old and old.identity, version=old.version if old else 0)
            if is_lost:
                times, content = dict.fromkeys(times, state.stamp), msgspec.json.encode(state.row)
                lost = {"number": 0, "identity": state.identity, "version": state.version, "is_lost": True, "content": content}
                insert(file, "copy_lost", **key, **times, **lost)
                insert(file, "copy_authors", **key, authors=msgspec.json.encode({state.stamp: state.author}))
    await site.start("m1")
    return path


async def passwords(site: Site, name: str) -> list[str]:
    return [await password(site[name], each) for each in ("db", "made")]


def test_upgraded_server_starts_without_the_database_and_later_hands_in_its_lost_rows(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        earlier = await leave_file_of_0_5_0(site)
        await site.cut_power("m2")
        assert await passwords(site, "m2") == ["lost", "lost"]
        m1 = await site.start("m1")
        await site.bring_database_back()
        assert (await passwords(site, "m1"), list_held(site), earlier.exists()) == (["lost", "lost"], {"store"}, False)
        assert (await repair(site, "restore")).rows == ["configuration store/db", "configuration store/made"]
        written = (await m1.history.history(OWNER, config("db"))).versions[0].written
        assert written is not None
        assert (await passwords(site, "m1"), written.caller) == (["lost", "lost"], OWNER.caller.name)

    on_site(scenario)


@pytest.mark.parametrize("is_converted", [True, False])
def test_server_that_has_lost_its_ledger_keeps_its_lost_rows(on_site: OnSite, is_converted: bool) -> None:
    async def scenario(site: Site) -> None:
        await leave_file_of_0_5_0(site)
        if is_converted:
            await site.cut_power("m2")
            site.stop("m2")
            await site.start("m1")
            await site.bring_database_back()
        (site.world.root / "m2.ledger").unlink()
        await site.start("m2")
        await site.catch_up()
        assert await passwords(site, "m2") == ["lost", "lost"]

    on_site(scenario)


@pytest.mark.needs("root")
def test_full_disk_only_delays_the_conversion(on_site: OnSite, tmp_path: Path) -> None:
    async def scenario(site: Site) -> None:
        earlier = await leave_file_of_0_5_0(site)
        filler = fill_disk(disk)
        await site.start("m2")
        assert earlier.exists()
        filler.unlink()
        await site.catch_up()
        assert await passwords(site, "m2") == ["lost", "lost"]

    with small_disk(tmp_path / "m2.state") as disk:
        on_site(scenario)
