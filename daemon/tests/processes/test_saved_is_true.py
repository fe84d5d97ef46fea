"""Real servers count a snapshot as saved only while it can be restored, and keep the last one from before a loss."""

from __future__ import annotations

import json
import os
import re
import shutil
import sqlite3
import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from postgres import Postgres
from servers import Fleet, Server
from snapshot_fixtures import (
    NEXT_SNAPSHOT,
    create,
    place,
    places_of,
    private_file,
    ssoctl,
    unpack,
    wait_until_saved,
    with_snapshots,
)
from sqlalchemy import create_engine, make_url
from waiting import wait_for

pytestmark = pytest.mark.slow
FleetFactory = Callable[..., Fleet]
CONFIGS, PEOPLE = "/v1/applications/app/config", "/v1/applications/people"
SHORT_RETENTION = ("keep_last = 1", "keep_daily = 0")


def run_sql(url: str, *statements: str) -> None:
    """Like the program sqlite3, this ignores the foreign keys of SQLite."""
    engine = create_engine(url)
    with engine.begin() as connection:
        for statement in statements:
            connection.exec_driver_sql(statement)
    engine.dispose()


def fill(server: Server) -> None:
    server.ok("PUT", PEOPLE, {"type": "individual", "fields": [{"name": "password"}, {"name": "pin"}]})
    for name in "abc":
        server.ok("PUT", f"{CONFIGS}/{name}", {"properties": {"password": name}})
        server.ok("PUT", f"{PEOPLE}/mappings/user:{name}", {"external_id": name, "credentials": {"password": name, "pin": "1"}})


def loss_of(server: Server) -> Any:
    return server.ok("GET", "/v1/snapshots/status")["loss"]


def start_as_master(server: Server) -> None:
    server.start()
    wait_for(lambda: server.status()["mastership"] == "active", "it is the master again")


def test_deletions_through_ssod_are_no_loss_but_others_are(fleet: FleetFactory, empty_url: str) -> None:
    master = fleet("m1", url=empty_url, prepare=with_snapshots())["m1"]
    fill(master)
    create(master)
    steps: list[tuple[str, str, Any]] = [
        ("DELETE", f"{CONFIGS}/a", None),
        ("POST", f"{CONFIGS}/a/undelete", {}),
        ("DELETE", f"{CONFIGS}/a", None),
        ("PUT", PEOPLE, {"fields": [{"name": "password"}], "data_loss": "accept"}),
        ("PUT", PEOPLE, {"fields": [{"name": "password"}, {"name": "pin"}]}),
        ("DELETE", f"{PEOPLE}?with_data=true", None),
    ]
    for step in steps:
        master.ok(*step)
        create(master)
        assert loss_of(master) is None, step
    assert ssoctl("application", "undelete", "people", server=master).returncode == 0
    kept = create(master)[0]
    assert loss_of(master) is None

    run_sql(empty_url, "DELETE FROM config_value WHERE name = 'b'", "DELETE FROM mapping_value", "DELETE FROM mapping")
    create(master)
    assert loss_of(master)["sentence"].endswith("3 mappings, 1 value of configurations or mappings that still exist")
    assert loss_of(master)["kept"] == kept


def test_loss_is_reported_everywhere_and_outlasts_its_master_until_the_release(fleet: FleetFactory, tmp_path: Path) -> None:
    (share := tmp_path / "share").mkdir()
    events = tmp_path / "events"
    program = private_file(tmp_path / "notify", f"#!/bin/sh\ncat >>{events}; echo >>{events}")
    program.chmod(0o700)

    def prepare(server: Server) -> None:
        server.config.write_text(f'{server.config.read_text()}[events]\nprogram = "{program}"\n')
        with_snapshots(*SHORT_RETENTION, place(share))(server)

    def sent() -> list[str]:
        lines = events.read_text().splitlines() if events.exists() else []
        return [json.loads(line)["status"] for line in lines if "SsoValuesVanished" in line]

    servers = fleet("m1", "m2", prepare=prepare)
    old, new = servers["m1"], servers["m2"]
    fill(old)
    kept = create(old)[0]
    old.stop()
    tables = ("config_value", "config", "mapping_value", "mapping", "history", "snapshot_place")
    run_sql(f"sqlite:///{tmp_path}/sso.db", *(f"DELETE FROM {table}" for table in tables))  # noqa: S608
    wait_for(lambda: new.call("POST", "/v1/master/activate", {})[0] == 200, "m2 is the master")
    old.start()
    wait_for(lambda: loss_of(old), "the standby reports the loss", NEXT_SNAPSHOT)
    wait_for(lambda: not any(each["error"] for each in create(new)[1].values()), "all places get snapshots")
    newest = create(new)[0]

    directories = [share, old.root / "snapshots", new.root / "snapshots"]
    assert [sorted(os.listdir(each)) for each in directories] == [[kept, newest]] * 3
    assert "VALUES VANISHED" in ssoctl("status", server=old).stdout
    health = ssoctl("check-health", "--certificate-days", "0", server=old)
    assert (health.returncode, kept in health.stdout) == (1, True)
    assert ssoctl("snapshot", "status", server=old).returncode == 5
    assert "ssod_values_vanished 1.0" in old.ok("GET", "/metrics").decode()
    assert kept in old.ok("GET", "/v1/page")["concerns"][0]
    refused = ssoctl("snapshot", "fetch", share, "--output", tmp_path / "got")
    assert (refused.returncode, str(share / kept) in refused.stderr) == (1, True)
    wait_for(lambda: sent() == ["firing"], "the event is sent")

    answers = [json.loads(ssoctl("snapshot", "release", "--json", server=new).stdout) for _ in range(2)]
    assert answers == [{"changed": True, "released": kept}, {"changed": False, "released": None}]
    assert (loss_of(old), [(each / kept).exists() for each in directories]) == (None, [False] * 3)
    wait_for(lambda: sent() == ["firing", "resolved"], "the end of the event is sent")


def test_master_notices_by_itself_that_values_vanish_and_come_back(fleet: FleetFactory, tmp_path: Path) -> None:
    master, url = fleet("m1", prepare=with_snapshots("interval = 1"))["m1"], f"sqlite:///{tmp_path}/sso.db"
    fill(master)
    create(master)
    wait_until_saved(master, "server m1")
    run_sql(url, "CREATE TABLE away AS SELECT * FROM mapping_value", "DELETE FROM mapping_value")
    wait_for(lambda: loss_of(master), "the loss is reported", NEXT_SNAPSHOT)
    run_sql(url, "INSERT INTO mapping_value SELECT * FROM away")
    wait_for(lambda: not loss_of(master), "the report ends", NEXT_SNAPSHOT)


@pytest.mark.parametrize("source", ["snapshot", "dump"])
def test_restore_of_an_older_state_leaves_no_alarm(fleet: FleetFactory, tmp_path: Path, source: str) -> None:
    master, older = fleet("m1", prepare=with_snapshots())["m1"], tmp_path / "older"
    unpack(master.root / "snapshots" / create(master)[0], older)
    if source == "dump":
        with closing(sqlite3.connect(tmp_path / "sso.db")) as live, closing(sqlite3.connect(older / "database.sqlite")) as dump:
            live.backup(dump)
    fill(master)
    newest = create(master)[0]
    master.stop()
    for file in tmp_path.glob("sso.db*"):
        file.unlink()
    shutil.copy(older / "database.sqlite", tmp_path / "sso.db")
    start_as_master(master)
    create(master)
    if source == "dump":
        assert (loss_of(master)["kept"], "gone back in time" in loss_of(master)["sentence"]) == (newest, True)
        assert ssoctl("database", "repair", server=master).returncode == 0
        create(master)
    assert loss_of(master) is None


def test_standby_that_was_off_finds_the_changes_that_an_older_database_lacks(fleet: FleetFactory, tmp_path: Path) -> None:
    def copy_database(source: str, target: str) -> None:
        with closing(sqlite3.connect(tmp_path / source)) as old, closing(sqlite3.connect(tmp_path / target)) as new:
            old.backup(new)

    def prepare(server: Server) -> None:
        server.configure("master", f'promotion = "automatic"\ntakeover_after = 6\ntakeover_rank = {server.name[1:]}')
        with_snapshots(place(share, "keep_last = 2"))(server)

    (share := tmp_path / "share").mkdir()
    old, new = fleet("m1", "m2", prepare=prepare).servers
    fill(old)
    create(old)
    new.stop()
    copy_database("sso.db", "dump")
    old.ok("PUT", f"{CONFIGS}/a", {"properties": {"password": "changed"}})
    create(old)
    old.stop()
    good = max(os.listdir(share))
    copy_database("dump", "sso.db")
    start_as_master(new)
    loss = wait_for(lambda: loss_of(new), "the loss is reported", NEXT_SNAPSHOT)
    create(new)
    assert (loss["sentence"].endswith("it lacks at least 1 change"), loss["kept"], (share / good).exists()) == (True, good, True)


def test_snapshot_that_could_not_be_restored_displaces_no_good_one(fleet: FleetFactory, tmp_path: Path) -> None:
    master, url = fleet("m1", prepare=with_snapshots(*SHORT_RETENTION))["m1"], f"sqlite:///{tmp_path}/sso.db"
    fill(master)
    good = create(master)[0]
    run_sql(url, "DELETE FROM mapping WHERE principal = 'user:b'")
    assert "mapping_value has a row that refers to a missing row" in master.refused("POST", "/v1/snapshots", {})["detail"]
    wait_for(lambda: loss_of(master) and places_of(master)["server m1"]["error"], "both faults are reported")
    assert [file.name for file in (master.root / "snapshots").glob("*.snapshot")] == [good]
    assert places_of(master)["server m1"]["unsaved_seconds"] is not None
    assert ("people/user:b" in master.log.read_text(), "user:b" in json.dumps(master.ok("GET", "/v1/status"))) == (True, False)

    run_sql(url, "DELETE FROM mapping_value WHERE principal = 'user:b'")
    create(master)
    assert loss_of(master)["kept"] == good


def test_file_that_is_deleted_cut_off_or_damaged_later_is_saved_again(fleet: FleetFactory, tmp_path: Path) -> None:
    (share := tmp_path / "share").mkdir()
    servers = fleet("m1", "m2", prepare=with_snapshots("interval = 1", place(share)))
    master = servers["m1"]
    directories = {str(share): share, "server m1": master.root / "snapshots", "server m2": servers["m2"].root / "snapshots"}

    def is_saved(name: str) -> bool:
        state = places_of(master)[name]
        file = directories[name] / str(state["snapshot"])
        return state["error"] is None and ssoctl("snapshot", "fetch", file, "--output", tmp_path / "got").returncode == 0

    faults: list[Callable[[Path], object]] = [
        Path.unlink,
        lambda file: os.truncate(file, 100),
        lambda file: file.write_bytes(file.read_bytes()[:-20] + bytes(20)),
    ]
    for names in ((str(share), "server m2"), ("server m1",)):
        for fault in faults:
            saved = wait_until_saved(master, *directories)
            for name in names:
                fault(directories[name] / saved[name]["snapshot"])
            wait_for(lambda: all(map(is_saved, names)), f"{names} have a good file again", NEXT_SNAPSHOT)  # noqa: B023

    share.rename(tmp_path / "unmounted")
    wait_for(lambda: places_of(master)[str(share)]["error"], "the missing directory is reported")
    assert places_of(master)[str(share)]["unsaved_seconds"] is not None
    (tmp_path / "unmounted").rename(share)
    wait_until_saved(master, str(share))


@pytest.mark.since_postgresql(15)
def test_status_warns_of_a_changed_collation_until_its_repair(fleet: FleetFactory, postgres: Postgres) -> None:
    postgres.execute("CREATE DATABASE sorted TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US' LOCALE 'C'")
    url = make_url(postgres.url()).set(database="sorted").render_as_string(hide_password=False)
    master = fleet("m1", url=url)["m1"]
    assert master.ok("GET", "/v1/status")["database"]["collation_problem"] is None

    postgres.execute("UPDATE pg_database SET datcollversion = '1.0' WHERE datname = 'sorted'")
    assert "SORT ORDER CHANGED" in ssoctl("status", server=master).stdout
    health = ssoctl("check-health", "--certificate-days", "0", server=master)
    assert health.returncode == 1
    for statement in re.findall("`(.+?)`", health.stdout):
        postgres.execute(statement, "sorted")
    assert master.ok("GET", "/v1/status")["database"]["collation_problem"] is None


@pytest.mark.parametrize("jump", ["+40d", "-40d"])
def test_wrong_clock_removes_no_snapshot_and_does_not_change_the_newest(fleet: FleetFactory, tmp_path: Path, jump: str) -> None:
    if (library := next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)) is None:
        pytest.skip("libfaketime is not installed")
    (share := tmp_path / "share").mkdir()
    offset = private_file(tmp_path / "offset", "+0")

    def prepare(server: Server) -> None:
        server.popen = subprocess.Popen  # a forked process would not load the library
        server.authority.issue(server.root, server.name, days=3650)
        server.environment |= {"LD_PRELOAD": str(library), "FAKETIME_TIMESTAMP_FILE": str(offset), "FAKETIME_NO_CACHE": "1"}
        server.environment |= {"FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0", "NO_FAKE_STAT": "1"}
        with_snapshots("keep_last = 1", "keep_daily = 1", place(share))(server)

    master = fleet("m1", prepare=prepare)["m1"]
    made = [create(master)[0]]
    for clock in (jump, "+0"):
        private_file(tmp_path / "next", clock).replace(offset)
        wait_for(lambda: master.call("POST", "/v1/snapshots", {})[0] == 200, "the master makes snapshots with this clock")
        made.append(create(master)[0])
        fetched = ssoctl("snapshot", "fetch", share, "--output", tmp_path / "got", "--json")
        assert json.loads(fetched.stdout)["source"] == str(share / made[-1])
        wait_for(lambda: "clock" in master.log.read_text(), "the master has noticed the jump")
    assert sorted(made) != made
    assert set(os.listdir(share)) & set(os.listdir(master.root / "snapshots")) >= set(made)
