"""Real servers make snapshots by themselves, and other servers start from them."""

from __future__ import annotations

import base64
import json
import os
import signal
import sqlite3
import subprocess
import threading
from collections.abc import Callable
from itertools import count
from pathlib import Path
from typing import Any

import pyrage
import pytest
import zstandard
from needs import find_program
from pki import Authority
from servers import IDENTITY, Fleet, Server, back_up
from snapshot_fixtures import (
    NEXT_SNAPSHOT,
    create,
    place,
    places_of,
    private_file,
    set_password,
    ssoctl,
    unpack,
    wait_until_saved,
    with_snapshots,
)
from sqlalchemy import create_engine, select
from waiting import wait_for

from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.copy import TABLES_IN_COPY_ORDER

FleetFactory = Callable[..., Fleet]
PASSPHRASE = "a passphrase that nobody prints"
# Servers write these tables all the time.
RESTLESS_TABLES = (t.environment, t.server, t.takeover_standby)


def read_tables(url: str) -> dict[str, list[str]]:
    engine = create_engine(url)
    with engine.connect() as connection:
        tables = {
            table.name: sorted(
                repr([as_utc(value) if hasattr(value, "tzinfo") else value for value in row])
                for row in connection.execute(select(table))
            )
            for table in TABLES_IN_COPY_ORDER
            if table not in RESTLESS_TABLES
        }
    engine.dispose()
    return tables


def start_from(directory: Path, authority: Authority, prepare: Callable[[Server], None] = lambda _server: None) -> Server:
    """A new master on the unpacked snapshot."""
    url, identity = f"sqlite:///{directory}/database.sqlite", private_file(directory / "identity", IDENTITY)
    done = ssoctl("database", "recover", directory / "secret.age", "--database", url, "--identity-file", identity)
    assert done.returncode == 0, done.stderr
    server = Server(directory, authority, "new", url)
    prepare(server)
    server.start()
    backup = base64.b64encode((directory / "secret.age").read_bytes()).decode()
    server.ok("POST", "/v1/secret/restore", {"backup": backup, "identity": str(IDENTITY)})
    server.enrol()
    server.ok("POST", "/v1/master/activate", {})
    return server


def test_snapshot_has_all_rows_and_a_new_server_reads_them(
    fleet: FleetFactory, empty_url: str, tmp_path: Path, authority: Authority
) -> None:
    master = fleet("m1", url=empty_url, prepare=with_snapshots())["m1"]
    set_password(master, "old")
    set_password(master, 'new "ü\U0001f600\n')
    master.ok("PUT", "/v1/applications/people", {"type": "individual", "fields": [{"name": "password"}]})
    master.ok("PUT", "/v1/applications/people/mappings/user:ann", {"external_id": "änn"})
    name, _ = create(master)

    manifest = unpack(master.root / "snapshots" / name, tmp_path / "unpacked")
    copy = read_tables(f"sqlite:///{tmp_path}/unpacked/database.sqlite")
    assert copy == read_tables(empty_url)
    assert all(copy[table] for table in ("config_value", "mapping", "old_version", "history", "backup"))
    assert (manifest["environment"], manifest["rights_checked"], manifest["key_ids"]) == (
        "acme/prod",
        True,
        [master.status()["key_id"]],
    )
    new = start_from(tmp_path / "unpacked", authority)
    try:
        assert new.ok("GET", "/v1/applications/app/config/database?reveal=true")["properties"] == {"password": 'new "ü\U0001f600\n'}
    finally:
        new.stop()


def test_recovery_beside_the_real_environment_removes_none_of_its_snapshots(
    fleet: FleetFactory, tmp_path: Path, authority: Authority
) -> None:
    (shared := tmp_path / "shared").mkdir()
    prepare = with_snapshots(place(shared, "keep_last = 1", "keep_daily = 0"))
    real = fleet("m1", prepare=prepare)["m1"]
    of_real, _ = create(real)
    real.stop()
    unpack(shared / of_real, tmp_path / "unpacked")
    recovered = start_from(tmp_path / "unpacked", authority, prepare)
    try:
        first, _ = create(recovered)
        wait_for(lambda: create(recovered)[0] != first, "a second snapshot has another name")
    finally:
        recovered.stop()
    assert (".recovered." in first, (shared / first).exists(), (shared / of_real).exists()) == (True, False, True)


@pytest.mark.slow
def test_snapshot_is_consistent_while_others_write(fleet: FleetFactory, empty_url: str, tmp_path: Path) -> None:
    master = fleet("m1", url=empty_url, prepare=with_snapshots())["m1"]
    done, written = threading.Event(), count()

    def write() -> None:
        while not done.is_set():
            master.ok("PUT", f"/v1/applications/app/config/c{next(written)}", {"properties": {"password": "x"}})

    writer = threading.Thread(target=write)
    writer.start()
    try:
        names = [create(master)[0] for _ in range(3)]
        assert writer.is_alive()
    finally:
        done.set()
        writer.join()
    sizes = []
    for name in names:
        unpack(master.root / "snapshots" / name, tmp_path / name.removesuffix(".snapshot"))
        tables = read_tables(f"sqlite:///{tmp_path / name.removesuffix('.snapshot')}/database.sqlite")
        assert len(tables["config"]) == len(tables["config_value"]) == len([row for row in tables["history"] if "'config'" in row])
        sizes.append(len(tables["config"]))
    assert 0 < sizes[0] < sizes[1] < sizes[2]


@pytest.mark.slow
def test_change_on_any_server_reaches_all_places_and_a_new_master_carries_on(fleet: FleetFactory, tmp_path: Path) -> None:
    share = tmp_path / "share"
    share.mkdir()
    servers = fleet("m1", "m2", "s1", prepare=with_snapshots("interval = 1", place(share)))
    first = wait_until_saved(servers["s1"], "server m1", "server m2", str(share))
    assert set(first) == {"server m1", "server m2", str(share)}

    set_password(servers["s1"], "second")
    assert all(each["unsaved_seconds"] is not None for each in places_of(servers["s1"]).values())
    name = wait_until_saved(servers["s1"], *first)[str(share)]["snapshot"]
    copies = {
        (directory / name).read_bytes() for directory in (share, servers["m1"].root / "snapshots", servers["m2"].root / "snapshots")
    }
    assert len(copies) == 1
    assert not (servers["s1"].root / "snapshots").exists()

    servers["m1"].stop(signal.SIGKILL)
    servers["s1"].ok("DELETE", "/v1/applications/app/config/database")
    assert places_of(servers["s1"])[str(share)]["unsaved_seconds"] is not None  # although no master has noted the change
    wait_for(lambda: servers["m2"].call("POST", "/v1/master/activate", {})[0] == 200, "m2 is the master")
    wait_until_saved(servers["s1"], "server m2", str(share))
    wait_for(lambda: places_of(servers["s1"])["server m1"]["error"], "the lost server is reported")
    assert places_of(servers["s1"])["server m1"]["snapshot"] == name


@pytest.mark.slow
def test_each_step_of_a_rotation_is_saved_without_waiting_for_the_interval(fleet: FleetFactory, tmp_path: Path) -> None:
    master = fleet("m1", prepare=with_snapshots("interval = 86400"))["m1"]
    set_password(master, "value")
    create(master)

    def snapshot_after(step: Callable[[], object]) -> Any:
        before = wait_until_saved(master, "server m1")["server m1"]["snapshot"]
        step()
        wait_for(lambda: places_of(master)["server m1"]["snapshot"] != before, "a snapshot follows the step", NEXT_SNAPSHOT)
        name = wait_until_saved(master, "server m1")["server m1"]["snapshot"]
        return unpack(master.root / "snapshots" / name, tmp_path / name.removesuffix(".snapshot"))

    def command(*words: str) -> None:
        done = ssoctl("secret", *words, server=master)
        assert done.returncode == 0, done.stderr

    old = master.status()["key_id"]
    prepared = snapshot_after(lambda: master.ok("POST", "/v1/secret/rotation/prepare", {}))
    assert (prepared["current_key_id"], len(prepared["secret"]["key_ids"])) == (old, 2)
    back_up(master)
    switched = snapshot_after(lambda: master.ok("POST", "/v1/secret/rotation/switch", {}))
    assert switched["current_key_id"] == master.status()["key_id"] != old
    snapshot_after(lambda: master.ok("POST", "/v1/secret/rotation/renew", {}))
    assert snapshot_after(lambda: command("prune", "--yes", "--days", "0", "--keep", "0"))["key_ids"] == [master.status()["key_id"]]


@pytest.mark.slow
@pytest.mark.needs("age")
def test_passphrase_alone_opens_a_snapshot_and_age_opens_it_as_documented(fleet: FleetFactory, tmp_path: Path) -> None:
    master = fleet("m1", prepare=with_snapshots("interval = 86400"))["m1"]
    set_password(master, "value")
    with_old_key = create(master)[0]
    passphrase, key_file = private_file(tmp_path / "passphrase", PASSPHRASE), master.root / "snapshot-key.json"
    assert ssoctl("snapshot", "key", "--output", key_file, "--passphrase-file", passphrase).returncode == 0
    wait_for(lambda: places_of(master)["server m1"]["snapshot"] > with_old_key, "a snapshot follows the new key", NEXT_SNAPSHOT)
    file = master.root / "snapshots" / places_of(master)["server m1"]["snapshot"]

    done = ssoctl("snapshot", "unpack", file, "--output", tmp_path / "out", "--passphrase-file", passphrase)
    assert done.returncode == 0, done.stderr
    database = f"sqlite:///{tmp_path}/out/database.sqlite"
    proof = ssoctl("secret", "prove", tmp_path / "out/secret.age", "--database", database, "--passphrase-file", passphrase)
    assert "it decrypts 1 of 1 values" in proof.stdout, proof.stderr

    wrong = private_file(tmp_path / "wrong", "another passphrase")
    refused = ssoctl("snapshot", "unpack", file, "--output", tmp_path / "no", "--passphrase-file", wrong)
    assert (refused.returncode, "it has another passphrase" in refused.stderr, list(tmp_path.glob("*no*"))) == (1, True, [])

    _, about, content = file.read_bytes().split(b"\n", 2)
    (tmp_path / "key.age").write_bytes(base64.b64decode(json.loads(about)["identity"]))
    ask = f"age -d -o {tmp_path}/key {tmp_path}/key.age"  # age reads a passphrase only from a terminal
    subprocess.run(["/usr/bin/script", "-qec", ask, "/dev/null"], input=f"{PASSPHRASE}\n".encode(), capture_output=True, check=True)
    packed = subprocess.run(
        [str(find_program("age")), "-d", "-i", tmp_path / "key"], input=content, capture_output=True, check=True
    ).stdout
    lines = [json.loads(line) for line in zstandard.ZstdDecompressor().decompressobj().decompress(packed).splitlines()]
    assert (lines[0]["keyring"]["current"], lines[-1]["rows"]["config_value"]) == (master.status()["key_id"], 1)

    secrets = [PASSPHRASE, (tmp_path / "key").read_text().strip(), lines[0]["keyring"]["keys"][0]["secret"]]
    on_server = b"".join(path.read_bytes() for path in master.root.rglob("*") if path.is_file())
    assert [secret for secret in secrets if secret.encode() in on_server] == []
    assert (
        json.loads(key_file.read_text())["recipients"][0].encode() not in file.read_bytes()
    )  # with it, one could forge a snapshot


def test_each_change_of_the_admin_directory_is_saved_without_waiting_for_the_interval(fleet: FleetFactory, tmp_path: Path) -> None:
    master = fleet("m1", prepare=with_snapshots("interval = 86400"))["m1"]
    create(master)
    states: dict[str, str] = {}

    def read_saved_state() -> str:
        if (name := places_of(master)["server m1"]["snapshot"]) not in states:
            unpack(master.root / "snapshots" / name, output := tmp_path / f"unpacked-{len(states)}")
            states[name] = (
                json.loads((output / "admin.json").read_bytes())["files"].get("state") if any(output.glob("admin.json")) else ""
            )
        return states[name]

    (admin := master.root / "admin").mkdir()
    for state in ("first", "second"):
        (tmp_path / "state").write_text(state)
        (tmp_path / "state").replace(admin / "state")  # as the playbooks do
        wait_for(lambda state=state: read_saved_state() == state, f"a snapshot has the {state} state", NEXT_SNAPSHOT)


def test_server_warns_while_its_key_is_from_an_earlier_backup_of_a_playbook(fleet: FleetFactory) -> None:
    servers = fleet("m1", "m2", prepare=with_snapshots())
    master, standby = servers["m1"], servers["m2"]

    def record_backup(place: str) -> str:
        made = master.ok("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())]})
        master.ok("POST", "/v1/secret/backup/verify", {"backup": made["backup"], "identity": str(IDENTITY), "place": place})
        return str(made["about"]["sha256"])

    def give_key(server: Server, backup: str) -> None:
        path = server.root / "snapshot-key.json"
        private_file(server.root / "new", json.dumps(json.loads(path.read_text()) | {"backup": backup})).rename(path)

    def warns(server: Server) -> bool:
        return "its key for snapshots is from an earlier backup" in server.status()["sentence"]

    place = "m1:/var/backups/ssod/prod.age; /home/ann/backup on the control node"
    first = record_backup(place)
    give_key(master, first)
    give_key(standby, first)
    record_backup("m1:/srv/by-hand.age")
    assert (warns(master), warns(standby)) == (False, False)

    second = record_backup(place)
    give_key(master, second)
    assert (warns(master), warns(standby)) == (False, True)
    health = ssoctl("check-health", server=standby)
    assert (health.returncode, "a retired passphrase or recipient may open its snapshots" in health.stdout) == (1, True)
    give_key(standby, second)
    wait_for(lambda: "earlier backup" not in standby.ok("GET", "/v1/health")["sentence"], "the warning ends by itself")


@pytest.mark.slow
@pytest.mark.parametrize("is_retired", [False, True])
def test_standby_that_has_missed_a_backup_makes_snapshots_unless_its_passphrase_is_retired(
    fleet: FleetFactory, tmp_path: Path, is_retired: bool
) -> None:
    servers = fleet("m1", "m2", prepare=with_snapshots())
    master, standby = servers["m1"], servers["m2"]

    def back_up_as_a_playbook(server: Server, passphrase: str) -> None:
        made = server.ok("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())]})
        server.ok("POST", "/v1/secret/backup/verify", {"backup": made["backup"], "place": "/backup on the control node"})
        options = ["--backup", made["about"]["sha256"], "--passphrase-file", private_file(tmp_path / "passphrase", passphrase)]
        assert ssoctl("snapshot", "key", "--output", server.root / "snapshot-key.json", *options).returncode == 0

    back_up_as_a_playbook(master, PASSPHRASE)
    private_file(standby.root / "snapshot-key.json", (master.root / "snapshot-key.json").read_text())
    back_up_as_a_playbook(master, "the next passphrase" if is_retired else PASSPHRASE)
    create(master)
    master.stop()
    standby.ok("POST", "/v1/master/activate", {})
    if is_retired:
        refusal = str(standby.refused("POST", "/v1/snapshots", {}))
        assert ("retired passphrase" in refusal, "site.yml" in refusal) == (True, True)
        abouts = [json.loads(file.read_bytes().split(b"\n")[1]) for file in (standby.root / "snapshots").glob("*.snapshot")]
        assert "m2" not in [about["made_by"] for about in abouts]
        back_up_as_a_playbook(standby, "the next passphrase")
    assert (standby.root / "snapshots" / create(standby)[0]).is_file()


@pytest.mark.slow
def test_destroy_is_saved_although_it_is_not_announced(fleet: FleetFactory, tmp_path: Path) -> None:
    master = fleet("m1", prepare=with_snapshots("interval = 1"))["m1"]
    set_password(master, "leaked")
    set_password(master, "new")
    create(master)
    before = wait_until_saved(master, "server m1")["server m1"]["snapshot"]
    master.ok("POST", "/v1/applications/app/config/database/destroy", {"versions": [1]})
    name = wait_until_saved(master, "server m1")["server m1"]["snapshot"]
    assert name > before
    unpack(master.root / "snapshots" / name, tmp_path / "unpacked")
    assert read_tables(f"sqlite:///{tmp_path}/unpacked/database.sqlite")["old_version"] == []


@pytest.mark.slow
def test_nothing_counts_as_saved_while_a_server_cannot_know_it(fleet: FleetFactory, tmp_path: Path) -> None:
    servers = fleet("m1", "s1", prepare=with_snapshots())
    plain = servers["s1"]

    def is_unsaved() -> bool:
        return plain.ok("GET", "/v1/status")["snapshots"]["places"][0]["unsaved_seconds"] is not None

    create(servers["m1"])
    with sqlite3.connect(tmp_path / "sso.db") as connection:  # no master writes such rows
        connection.execute("INSERT INTO snapshot_place VALUES ('a', 'server', 'x', 1 << 62, 1, ''), ('b', 'other', 'x', 1, 1, '')")
    assert list(wait_until_saved(plain, "server m1")) == ["server m1"]
    servers["m1"].stop(signal.SIGKILL)
    wait_for(is_unsaved, "the status knows that no master notes changes")

    servers["m1"].start()
    wait_until_saved(plain, "server m1")
    (tmp_path / "sso.db").rename(tmp_path / "away")
    assert is_unsaved()


@pytest.mark.slow
def test_key_that_is_replaced_while_a_snapshot_begins_gets_its_own_snapshot(fleet: FleetFactory) -> None:
    """The old passphrase may be lost. A pipe with the old key holds the snapshot up until the master has noticed the new key."""
    master = fleet("m1", prepare=with_snapshots())["m1"]
    create(master)
    key_file, pipe = master.root / "snapshot-key.json", master.root / "pipe"
    new_key = key_file.read_text()
    os.mkfifo(pipe)
    pipe.rename(key_file)
    with key_file.open("w") as old_key:  # this returns when a snapshot reads it
        private_file(master.root / "new", new_key).rename(key_file)
        master.ok("PUT", "/v1/servers/m2", {"address": "127.0.0.1:1", "may_become_master": True})
        wait_for(lambda: "server m2" in places_of(master), "the master has looked for changes again")
        old_key.write(new_key.replace(str(IDENTITY.to_public()), str(pyrage.x25519.Identity.generate().to_public())))
    wait_until_saved(master, "server m1")
    unpack(max((master.root / "snapshots").glob("*.snapshot")), master.root / "unpacked")


def test_commands_say_where_to_run_them_and_what_is_missing(fleet: FleetFactory) -> None:
    servers = fleet("m1", "m2", prepare=lambda server: with_snapshots()(server) if server.name == "m1" else None)
    master, standby = servers["m1"], servers["m2"]
    assert "has no section [snapshots]" in ssoctl("snapshot", "status", server=standby).stderr
    assert standby.ok("GET", "/v1/status")["snapshots"] is None

    done = ssoctl("snapshot", "create", server=master)
    assert done.returncode == 5
    assert "the snapshot is in 1 of 2 places" in done.stderr
    assert "server m2: m2 is not configured to keep snapshots" in done.stderr
    name = done.stdout.split()[1]
    assert name.startswith("acme-prod-")
    assert name in ssoctl("snapshot", "list", server=master).stdout
    assert '"act":"make snapshot"' in master.audit.read_text()

    (master.root / "snapshot-key.json").unlink()
    done = ssoctl("snapshot", "create", server=master)
    assert (done.returncode, "snapshot-key.json cannot be read" in done.stderr, "site.yml" in done.stderr) == (5, True, True)


def test_only_the_master_may_give_a_standby_a_snapshot(fleet: FleetFactory) -> None:
    servers = fleet("m1", "m2", "s1", prepare=with_snapshots())
    name, _ = create(servers["m1"])
    directory = servers["m2"].root / "snapshots"

    def send(sender: str, **changed: object) -> str:
        part = {"name": name, "sha256": "0" * 64, "offset": 0, "content": "AAAA"} | changed
        return str(servers["m2"].call("POST", "/v1/peer/snapshots", part, files=servers[sender].files)[1]["detail"])

    for sender in ("s1", "m2"):
        assert "only from its master" in send(sender)
    for wrong in (f"../{name}", "test-ffffffff-20200101T000000Z-3.snapshot"):
        assert "not the name of a snapshot" in send("m1", name=wrong)
    assert "has missed a part" in send("m1", offset=3)
    forged = f"{name.rpartition('-')[0]}-3.snapshot"
    assert "the copy was read back, and it is not a snapshot" in send("m1", name=forged)
    assert ((directory / name).exists(), (directory / forged).exists()) == (True, False)

    servers["m1"].stop()
    with sqlite3.connect(servers.root / "sso.db") as connection:
        connection.execute("UPDATE environment SET master = 's1', epoch = epoch + 1")
    wait_for(lambda: servers["m2"].status()["master"] == "s1", "the standby reads the forged master")
    assert "only from its master" in send("s1")
