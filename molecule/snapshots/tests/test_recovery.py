"""The master loses its power during an upload, and then all servers, their database and the control node are lost. A new laptop recovers the
environment on empty hosts, from the bucket and the admin key. Only a client survives.
"""

from __future__ import annotations

import re
import secrets
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from support import admin_key
from support.administrators import newest_backup, opens_backup
from support.environment import Environment
from support.report import Report
from support.snapshots import ARCHIVE, BUCKET, SFTP, VALUES, Storage, later_name, places, spoil, store, wait_until_saved
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]
OLD_SITE, NEW_SITE = ["m1", "m2", "db1"], ["new", "new-db"]
CLIENT_FILES = "cat /etc/ssoctl/tls/server.pem /etc/ssoctl/tls/ca.pem"
OLD_PASSWORD = "from before the new admin key"
# Packets to the S3 server pass at 20 kB/s, and all others at full speed.
SLOW_UPLOADS = """set -e
tc qdisc add dev host0 root handle 1: htb
tc class add dev host0 parent 1: classid 1:1 htb rate 160kbit
tc filter add dev host0 parent 1: protocol ip u32 match ip dport 8333 0xffff flowid 1:1
"""


class Disaster(NamedTuple):
    """`saved` are the values that the status has called saved in the bucket, and `snapshot` is the one that has them.

    `safe` has the admin key and the files of rclone. `earlier` is a snapshot from before the last change of that key, and its passphrase is beside it.
    """

    saved: dict[str, str]
    snapshot: str
    environment_id: str
    safe: Path
    earlier: Path
    client_inventory: Path
    client_files: str

    def options(self, source: object = BUCKET) -> list[str]:
        variables = {"sso_recover_snapshot": source, "sso_snapshot_rclone_config": self.safe / "rclone.conf"}
        return ["-vvv", *(word for name, value in variables.items() for word in ("-e", f"{name}={value}"))]


def received_bytes(env: Environment, host: str) -> int:
    """The most that the S3 server has received on one open connection from this host."""
    sockets = env.ssh("storage", f"ss --tcp --info --numeric state established sport = :8333 and dst {env.address(host)}")
    return max(map(int, re.findall(r"bytes_received:(\d+)", sockets)), default=0)


def cut_power_during_upload(env: Environment, master: str, size: int) -> int:
    """Change a value, and cut the power when a part of its snapshot has arrived. Returns the number of bytes that have."""
    env.ssh(master, SLOW_UPLOADS)
    store(env, master, "unsaved", "on its way")
    assert places(env, master)[BUCKET]["unsaved_seconds"] is not None
    wait_for(lambda: received_bytes(env, master) > size // 20, "the upload has begun")
    assert places(env, master)[BUCKET]["unsaved_seconds"] is not None
    env.power("off", master)
    return received_bytes(env, master)


def traces(env: Environment) -> list[str]:
    """What a recovery has left on the new hosts, or on the control node."""
    paths = "/etc/ssod /opt/ssod/current /var/lib/holdfast-recovery /var/cache/holdfast-proof /run/holdfast-proof /usr/bin/rclone"
    on_hosts = [path for host in NEW_SITE for path in env.ssh(host, f"ls -d {paths}", check=False).split()]
    return on_hosts + [str(path) for path in (env.state / "control").rglob("*") if path != admin_key.key_file(env)]


def set_client_up(env: Environment, inventory: Path) -> str:
    """Returns its certificate and its CA."""
    env.ssh(env.master(), "ssoctl application users payroll --add certificate:web")
    with env.using(inventories=[*env.inventories, inventory]):
        env.run_playbook("site", "--limit", "web")
    return env.ssh("web", CLIENT_FILES)


def replace_admin_key(env: Environment, storage: Storage, directory: Path) -> Path:
    """Keep the last snapshot from before in the directory, with its passphrase. Returns that snapshot."""
    store(env, env.master(), "first", OLD_PASSWORD)
    name = wait_until_saved(env, env.master())[BUCKET]["snapshot"]
    directory.mkdir()
    (directory / name).write_bytes(storage.rclone("cat", f"{BUCKET}/{name}"))
    admin_key.write_passphrase(env, directory / "passphrase")
    env.run_playbook("change_passphrase")
    return directory / name


@pytest.fixture(scope="module")
def disaster(env: Environment, storage: Storage, write_inventory: Callable[..., Path], report: Report) -> Iterator[Disaster]:
    master, control, safe = env.master_and_standby()[0], env.state / "control", storage.config.parent
    environment_id = env.status(master)["environment"]["id"]
    client_inventory = write_inventory("client", {}, sso_clients=["web"])
    client_files = set_client_up(env, client_inventory)
    earlier = replace_admin_key(env, storage, env.state / "earlier")
    env.sql("db1", "INSERT INTO role_member (role, principal) VALUES ('sso_administrator', 'user:nobody')")
    saved = {f"large-{number}": secrets.token_urlsafe(30_000) for number in range(12)} | {"first": "changed at last"}
    for name, password in saved.items():
        store(env, master, name, password)
    snapshot = wait_until_saved(env, master)[BUCKET]["snapshot"]
    size = len(storage.rclone("cat", f"{BUCKET}/{snapshot}"))
    received = cut_power_during_upload(env, master, size)
    report.figures |= {"snapshot_bytes": size, "bytes_uploaded_before_the_cut": received}
    assert size // 20 < received < size
    for host in set(OLD_SITE) - {master}:
        env.power("off", host)
    shutil.copy(admin_key.key_file(env), safe)
    shutil.rmtree(control)
    control.mkdir(mode=0o700)
    shutil.copy(safe / "admin.key", control)
    # The new environment has the old name and the old bucket, so its snapshots join the old ones.
    variables = {"sso_environment": env.name, "sso_control_dir": str(control), "sso_snapshot_interval": 1}
    variables["sso_snapshot_places"] = [{"path": BUCKET, "keep_last": 1, "keep_daily": 0}]
    with env.using(inventories=[write_inventory("new", variables, sso_servers=["new"], sso_database=["new-db"])]), env.at_home(env.state / "laptop"):
        yield Disaster(saved, snapshot, environment_id, safe, earlier, client_inventory, client_files)
    # Only now may the search for leaks read the old disks.
    for host in OLD_SITE:
        env.power("on", host)


def test_upload_that_was_cut_leaves_no_snapshot(storage: Storage, disaster: Disaster) -> None:
    assert storage.names(BUCKET)[-1] == disaster.snapshot


def test_cut_off_snapshot_in_the_bucket_is_refused_before_anything_changes(env: Environment, storage: Storage, disaster: Disaster) -> None:
    good = storage.rclone("cat", f"{BUCKET}/{disaster.snapshot}")
    bad = f"{BUCKET}/{later_name(disaster.snapshot, len(good))}"
    storage.rclone("rcat", bad, stdin=spoil(good, "cut off"))
    refusal = env.run_failing_playbook("recover", *disaster.options())
    storage.rclone("deletefile", bad)
    assert f"the snapshot {bad} is refused: it is cut off" in refusal.text
    assert f"to use the one before it, add -e sso_recover_snapshot={BUCKET}/{disaster.snapshot}" in refusal.text
    assert traces(env) == []


def test_file_that_does_not_open_is_refused_before_anything_changes(env: Environment, storage: Storage, disaster: Disaster, foreign: bytes) -> None:
    good, bad = disaster.safe / disaster.snapshot, disaster.safe / "found.snapshot"
    good.write_bytes(storage.rclone("cat", f"{BUCKET}/{disaster.snapshot}"))
    bad.write_bytes(foreign)
    refusal = env.run_failing_playbook("recover", *disaster.options(bad))
    assert f"the snapshot {bad} is refused: it has no passphrase" in refusal.text
    assert "belongs to environment other" in refusal.text
    assert f"to use the one before it, add -e sso_recover_snapshot={good}" in refusal.text
    assert traces(env) == []


def test_check_mode_meets_a_rule_of_the_database_host_that_blocks_the_credentials(env: Environment, disaster: Disaster) -> None:
    """No test host has SELinux, so a drop-in makes systemd fail to load a credential."""
    directory = "/run/systemd/system/holdfast-proof.service.d"
    env.ssh(
        "new-db",
        f"mkdir {directory} && cat >{directory}/fail.conf && systemctl daemon-reload",
        stdin=b"[Service]\nLoadCredential=other:/missing\n",
    )
    refusal = env.run_failing_playbook("recover", *disaster.options(), "--check")
    env.ssh("new-db", f"rm -r {directory} && systemctl daemon-reload")
    assert "systemd on new-db cannot run the unit that opens the backup (status 243" in refusal.text
    assert traces(env) == []


@pytest.mark.parametrize("place", [SFTP, ARCHIVE], ids=["key and known hosts", "private CA"])
def test_check_mode_opens_the_snapshot_and_changes_nothing(place: str, env: Environment, disaster: Disaster) -> None:
    run = env.run_playbook("recover", *disaster.options(f"{place}/{disaster.snapshot}"), "--check")
    assert f"recovering from {place}/{disaster.snapshot}" in run.text
    assert "each server needs these Unix groups" in run.text
    assert run.changed > 0
    assert traces(env) == []


def test_killed_recovery_is_completed(env: Environment, disaster: Disaster, report: Report) -> None:
    with env.start_playbook("recover", *disaster.options()) as playbook:
        playbook.wait_for_output("Prepare it for the new servers")
    env.wait_for_modules(NEW_SITE)
    run = env.run_failing_playbook("recover", *disaster.options())  # a person must judge the forged row
    assert "role_member sso_administrator/user:nobody" in run.text.rpartition("PLAY [")[2]
    report.seconds("recover", run.seconds)
    assert f"environment {disaster.environment_id} is recovered" in run.text.rpartition("PLAY [")[2]


def test_nothing_unpacked_is_left_and_the_master_secret_has_a_new_backup(env: Environment, disaster: Disaster) -> None:
    assert [path for directory in ("control", "laptop") for path in (env.state / directory).rglob("*.sqlite")] == []
    assert [env.ssh(host, "ls -d /var/cache/holdfast-proof /run/holdfast-proof /var/tmp/*.snapshot", check=False) for host in NEW_SITE] == ["", ""]
    assert "new:/var/backups" in env.status("new")["environment"]["backup_place"]


def test_every_saved_value_is_back(env: Environment, disaster: Disaster) -> None:
    assert {name: env.api("new", "GET", f"{VALUES}/{name}?reveal=true")["properties"]["password"] for name in disaster.saved} == disaster.saved
    assert env.request("new", "GET", f"{VALUES}/unsaved")[0] == 404


def test_admin_key_is_unchanged_and_the_client_keeps_its_certificate(env: Environment, disaster: Disaster) -> None:
    assert admin_key.key_file(env).read_bytes() == (disaster.safe / "admin.key").read_bytes()
    with env.using(inventories=[*env.inventories, disaster.client_inventory]):
        env.run_playbook("site", "--limit", "web", *disaster.options())
    assert env.ssh("web", CLIENT_FILES) == disaster.client_files
    assert disaster.saved["first"] in env.ssh("web", "ssoctl config get payroll first --reveal")


def test_row_that_no_server_has_signed_grants_nothing(env: Environment, disaster: Disaster) -> None:
    rights = env.status("new")["rights"]
    assert (rights["checked"], rights["rejected"]) == (True, 1)
    assert env.host("new").run("runuser -u nobody -- ssoctl secret show").rc == 3


def test_second_run_changes_nothing_although_the_bucket_has_only_newer_snapshots(env: Environment, storage: Storage, disaster: Disaster) -> None:
    env.sql("new-db", "DELETE FROM role_member WHERE principal = 'user:nobody'")
    wait_for(lambda: env.status("new")["rights"]["rejected"] == 0, "the forged row is gone")
    store(env, "new", "afterwards", "of the new hosts")
    newest = wait_until_saved(env, "new")[BUCKET]["snapshot"]
    assert disaster.snapshot in storage.names(BUCKET), "the new master removes only its own snapshots"
    storage.rclone("delete", BUCKET, f"--exclude={newest}")
    assert disaster.snapshot not in storage.names(BUCKET)
    assert env.run_playbook("recover", *disaster.options()).changes == []


def test_another_snapshot_does_not_replace_the_recovered_environment(env: Environment, disaster: Disaster) -> None:
    assert "new holds an environment already" in env.run_failing_playbook("recover", *disaster.options("append:archive")).text


def test_only_the_present_passphrase_opens_the_snapshots_of_the_new_master(env: Environment, disaster: Disaster, tmp_path: Path) -> None:
    """A drill tests only the file that it is given, although the admin key is there too."""
    newest = f"{BUCKET}/{wait_until_saved(env, 'new')[BUCKET]['snapshot']}"
    drill = ("drill", *disaster.options(), "-e")
    present, earlier = admin_key.write_passphrase(env, tmp_path / "passphrase"), disaster.earlier.with_name("passphrase")
    assert newest in env.run_playbook(*drill, f"sso_backup_passphrase_file={present}").text
    assert "it has another passphrase" in env.run_failing_playbook(*drill, f"sso_backup_passphrase_file={earlier}").text


def test_snapshot_under_an_earlier_key_gives_its_values_a_new_ca_and_a_current_backup(
    env: Environment, disaster: Disaster, write_inventory: Callable[..., Path], tmp_path: Path
) -> None:
    """Whoever has the earlier key also has the CA in that snapshot. The file is recovered to one host with SQLite."""
    folder = tmp_path / "home/.config/holdfast" / env.name
    folder.mkdir(parents=True)
    shutil.copy(disaster.safe / "admin.key", folder)
    with env.using(inventories=[write_inventory("single", {"sso_environment": env.name}, sso_servers=["single"])]), env.at_home(tmp_path / "home"):
        run = env.run_playbook("recover", *disaster.options(disaster.earlier))
        assert env.run_playbook("site").changes == []
    assert f"{folder}/admin.key opens no state that came with the data" in run.text
    assert env.api("single", "GET", f"{VALUES}/first?reveal=true")["properties"]["password"] == OLD_PASSWORD
    assert env.ssh("single", "cat /etc/ssod/tls/ca.pem") not in disaster.client_files
    assert opens_backup(admin_key.write_passphrase(env, tmp_path / "passphrase"), newest_backup(folder))
