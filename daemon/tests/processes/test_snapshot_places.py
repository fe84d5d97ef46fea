"""Places that are dead, full, slow or forbid deleting: each is reported, and delays no other."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from postgres import free_port
from servers import Fleet, Server
from snapshot_fixtures import create, place, places_of, private_file, set_password, ssoctl, unpack, wait_until_saved, with_snapshots
from waiting import LIMIT, wait_for

FleetFactory = Callable[..., Fleet]
S3_SECRET = "the-secret-of-the-bucket"


def snapshots_in(directory: Path) -> list[str]:
    return sorted(path.name for path in directory.glob("*.snapshot"))


@pytest.fixture
def mount_small_disk() -> Iterator[Callable[[Path], None]]:
    mounted: list[Path] = []

    def mount(path: Path) -> None:
        path.mkdir(exist_ok=True)
        subprocess.run(["/bin/mount", "-t", "tmpfs", "-o", "size=1m", "none", path], check=True)
        mounted.append(path)

    yield mount
    for path in mounted:
        subprocess.run(["/bin/umount", "--lazy", path], check=True)


@pytest.mark.slow
@pytest.mark.needs("rclone")
def test_each_place_has_its_own_retention_and_keeps_foreign_files(fleet: FleetFactory, tmp_path: Path) -> None:
    short, remote, locked = (tmp_path / name for name in ("short", "remote", "locked"))
    foreign = ["notes.txt", "other-0123abcd-20200101T000000Z-1.snapshot"]
    for directory in (short, remote, locked):
        directory.mkdir()
        for name in foreign:
            (directory / name).write_text("x")
    config = private_file(tmp_path / "rclone.conf", "[disk]\ntype = local")
    places = [
        place(short, "keep_last = 1"),
        place(f"disk:{remote}", "keep_last = 3"),
        place(locked, "keep_last = 1", "delete = false"),
    ]
    servers = fleet("m1", "m2", prepare=with_snapshots(f'rclone_config = "{config}"', "keep_last = 2", "keep_daily = 0", *places))
    wait_until_saved(servers["m1"], "server m1", "server m2")
    names = [create(servers["m1"])[0] for _ in range(4)]

    assert snapshots_in(servers["m1"].root / "snapshots") == snapshots_in(servers["m2"].root / "snapshots") == names[-2:]
    assert sorted(os.listdir(short)) == [*names[-1:], *foreign]
    assert sorted(os.listdir(remote)) == [*names[-3:], *foreign]
    assert set(os.listdir(locked)) >= {*names, *foreign}
    listing = json.loads(ssoctl("snapshot", "list", "--json", server=servers["m1"]).stdout)["places"]
    listed = {each["name"]: [file["name"] for file in each["snapshots"]] for each in listing}
    assert (listed[f"disk:{remote}"], listed["server m2"]) == (names[-3:], names[-2:])
    fetched = ssoctl(
        "snapshot", "fetch", f"disk:{remote}/{names[-2]}", "--output", tmp_path / "got", "--rclone-config", config, "--json"
    )
    assert json.loads(fetched.stdout)["previous"] == f"disk:{remote}/{names[-3]}", fetched.stderr


@pytest.mark.slow
def test_overdue_place_is_reported_everywhere_until_it_is_back(fleet: FleetFactory, tmp_path: Path) -> None:
    share, events = tmp_path / "share", tmp_path / "events"
    program = private_file(tmp_path / "notify", f"#!/bin/sh\ncat >>{events}; echo >>{events}")
    program.chmod(0o700)

    def prepare(server: Server) -> None:
        server.config.write_text(f'{server.config.read_text()}[events]\nprogram = "{program}"\n')
        with_snapshots("overdue_after = 1", "interval = 1", place(share))(server)

    def sent() -> list[Any]:
        messages = [json.loads(line) for line in events.read_text().splitlines() if line] if events.exists() else []
        return [each for each in messages if each["commonLabels"].get("place") == str(share)]

    servers = fleet("m1", "s1", prepare=prepare)
    plain = servers["s1"]
    wait_until_saved(plain, "server m1")
    wait_for(lambda: places_of(plain)[str(share)]["error"], "the missing directory is reported")
    sentence = f"snapshots are overdue in {share} (unsaved for "

    status = ssoctl("snapshot", "status", server=plain)
    assert (status.returncode, sentence in status.stderr, "No such file or directory" in status.stdout) == (5, True, True)
    assert "SNAPSHOT OVERDUE" in ssoctl("status", server=plain).stdout
    health = ssoctl("check-health", "--certificate-days", "0", server=plain)
    assert (health.returncode, sentence in health.stdout, " unsaved=" in health.stdout) == (1, True, True)
    page = plain.ok("GET", "/v1/page")
    assert (page["level"], [sentence in each for each in page["concerns"]]) == ("warning", [True])
    metrics = plain.ok("GET", "/metrics").decode()
    assert f'ssod_snapshot_overdue{{place="{share}"}} 1.0' in metrics
    assert 'ssod_snapshot_unsaved_seconds{place="server m1"} 0.0' in metrics
    wait_for(sent, "the event is sent")
    assert sentence in json.dumps(sent()[0])

    age = places_of(plain)[str(share)]["unsaved_seconds"]
    servers["m1"].stop()
    servers["m1"].start()
    wait_for(lambda: servers["m1"].status()["mastership"] == "active", "m1 is the master again")
    assert create(servers["m1"])[1][str(share)]["unsaved_seconds"] > age  # a restart does not forget the age

    newest = places_of(plain)["server m1"]["snapshot"]
    (servers["m1"].root / "snapshots" / newest).unlink()  # as somebody who frees space would
    share.mkdir()
    assert wait_until_saved(plain, "server m1", str(share))[str(share)]["snapshot"] > newest
    wait_for(lambda: len(sent()) == 2, "the end of the event is sent")
    health = ssoctl("check-health", "--certificate-days", "0", server=plain)
    assert health.returncode == 0, health.stdout


@pytest.mark.slow
@pytest.mark.needs("root")
def test_failure_to_remove_old_snapshots_is_reported_everywhere_until_it_ends(fleet: FleetFactory, tmp_path: Path) -> None:
    (share := tmp_path / "share").mkdir()
    servers = fleet("m1", "m2", "s1", prepare=with_snapshots("interval = 86400", "keep_last = 1", "keep_daily = 0", place(share)))
    master, plain = servers["m1"], servers["s1"]
    wait_until_saved(master, "server m1", "server m2", str(share))
    old = create(master)[0]
    with ExitStack() as mounts:
        for file in (share / old, servers["m2"].root / "snapshots" / old):  # even root cannot remove a mount point
            subprocess.run(["/bin/mount", "--bind", file, file], check=True)
            mounts.callback(subprocess.run, ["/bin/umount", file], check=True)
        assert ssoctl("snapshot", "create", server=master).returncode == 0

    busy, sentence = "Device or resource busy", f"old snapshots cannot be removed in server m2, {share}"
    errors = {name: (each["error"], each["removal_error"]) for name, each in places_of(plain).items()}
    assert errors == {"server m1": (None, None), "server m2": (None, busy), str(share): (None, busy)}
    status = ssoctl("snapshot", "status", server=plain)
    assert (status.returncode, sentence in status.stdout, busy in status.stdout) == (0, True, True)
    assert f"old snapshots cannot be removed: {busy}" in ssoctl("status", server=plain).stdout
    health = ssoctl("check-health", "--certificate-days", "0", server=plain)
    assert (health.returncode, sentence in health.stdout) == (1, True)
    assert [sentence in each for each in plain.ok("GET", "/v1/page")["concerns"]] == [True]
    metrics = plain.ok("GET", "/metrics").decode()
    assert f'ssod_snapshot_removal_failing{{place="{share}"}} 1.0' in metrics
    assert 'ssod_snapshot_removal_failing{place="server m1"} 0.0' in metrics

    create(master)
    assert [each["removal_error"] for each in places_of(plain).values()] == [None] * 3


@pytest.mark.slow
@pytest.mark.needs("rclone")
def test_silent_and_refusing_places_delay_nothing_and_show_no_credential(
    fleet: FleetFactory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("AWS_CA_BUNDLE", raising=False)  # with this variable, rclone 1.60 refuses every S3 remote
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(LIMIT)
        config = private_file(
            tmp_path / "rclone.conf",
            f"[silent]\ntype = s3\nprovider = Other\nendpoint = http://127.0.0.1:{silent.getsockname()[1]}\n"
            f"access_key_id = someone\nsecret_access_key = {S3_SECRET}\n"
            f"[closed]\ntype = webdav\nurl = http://127.0.0.1:{free_port()}/?sig={S3_SECRET}\n",
        )
        prepare = with_snapshots(f'rclone_config = "{config}"', "interval = 1", place("silent:bucket"), place("closed:folder"))
        master = fleet("m1", prepare=prepare)["m1"]
        first = wait_until_saved(master, "server m1")["server m1"]["snapshot"]
        upload, _ = silent.accept()
        set_password(master, "value")
        assert wait_until_saved(master, "server m1")["server m1"]["snapshot"] > first
        wait_for(lambda: places_of(master)["closed:folder"]["error"], "the refusing place is reported")
        places = places_of(master)
        assert "connection refused" in places["closed:folder"]["error"]
        assert (places["silent:bucket"]["snapshot"], places["silent:bucket"]["unsaved_seconds"] > 0) == (None, True)
        arguments = subprocess.run(["/bin/ps", "-eww", "-o", "args"], capture_output=True, text=True, check=True).stdout
        assert "silent:bucket" in arguments
        assert S3_SECRET not in arguments + json.dumps(places) + master.log.read_text()

        master.stop(signal.SIGTERM)
        with upload:
            upload.settimeout(LIMIT)
            while upload.recv(1 << 16):  # rclone ends with ssod
                pass


@pytest.mark.slow
@pytest.mark.needs("root")
def test_snapshots_leave_room_on_a_servers_disk(
    fleet: FleetFactory, tmp_path: Path, mount_small_disk: Callable[[Path], None]
) -> None:
    share = tmp_path / "share"
    share.mkdir()
    servers = fleet("m1", "m2", prepare=with_snapshots("interval = 86400", "keep_last = 100", place(share)))
    master, disks = servers["m1"], [servers[name].root / "snapshots" for name in ("m1", "m2")]
    wait_until_saved(master, "server m1", "server m2", str(share))
    for disk in disks:
        mount_small_disk(disk)
    for number in range(4):
        master.ok("PUT", f"/v1/applications/app/config/c{number}", {"properties": {"password": "x" * 30_000}})
    names = [create(master)[0] for _ in range(6)]
    assert [snapshots_in(disk) for disk in disks] == [names[-3:]] * 2

    for disk in disks:
        (disk / "other data").write_bytes(bytes(os.statvfs(disk).f_bavail * os.statvfs(disk).f_bsize - 4096))
        (disk / names[-3]).rename(disk / "kept")  # without the next one, there would still be no room
    name, places = create(master)
    assert ["the disk is nearly full" in places[f"server {each}"]["error"] for each in ("m1", "m2")] == [True, True]
    assert [snapshots_in(disk) for disk in disks] == [names[-2:]] * 2
    assert places[str(share)]["snapshot"] == name
    unpack(share / name, tmp_path / "unpacked")
