"""The master and all standbys lose their power, and a person promotes the plain server s1. The inventory never changes."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.leaks import passphrase_backups
from support.probes import APPLICATION, Probes, Recording, count_lost_values
from support.report import Report
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(50)]
STANDBYS = ("m1", "m2", "s2")
PROMOTE = ("promote_master", "-e", "sso_new_master=s1")
CONFIGS = f"/v1/applications/{APPLICATION}/config"
TEMPORARY_FILES = "ls -d /run/holdfast-credential* /run/holdfast-restore* /dev/shm/ansible* 2>/dev/null || true"


@pytest.fixture(scope="module", autouse=True)
def outdated_backup(env: Environment, require_promotion: Callable[[str], None]) -> Path:
    """Store a value, and return a backup from before a rotation."""
    require_promotion("manual")
    env.wait_until_healthy()
    env.api("s1", "PUT", f"{CONFIGS}/old", {"properties": {"password": "from before the loss"}})
    if len(env.server("s1")["held_key_ids"]) == 1:
        env.run_playbook("rotate_secret")
    return min(passphrase_backups(env), key=lambda path: path.stat().st_mtime)


@pytest.fixture(scope="module")
def outage(env: Environment, probes: Probes) -> Recording:
    recording = probes.record()
    lose_all_standbys(env)
    return recording


def lose_all_standbys(env: Environment) -> None:
    for host in STANDBYS:
        env.power("off", host)


def boot_all_standbys(env: Environment, probes: Probes) -> None:
    for host in STANDBYS:
        probes.boot(host)
    env.wait_until_healthy()


def reboot(env: Environment, probes: Probes) -> None:
    env.power("off", "s1")
    probes.boot("s1")


def fingerprint(env: Environment) -> str:
    return env.ssh("s1", "systemctl show --property MainPID ssod; find /etc/ssod /etc/systemd/system/ssod* -type f | sort | xargs sha256sum")


def assert_working_master(env: Environment) -> None:
    env.wait_until_healthy(["s1"])
    status = env.status("s1")
    assert status["server"]["mastership"] == "active"
    assert [(each["may_become_master"], each["signed"]) for each in status["servers"] if each["name"] == "s1"] == [(True, True)]
    new = os.urandom(8).hex()
    env.api("s1", "PUT", f"{CONFIGS}/new", {"properties": {"password": new}})
    assert [env.api("s1", "GET", f"{CONFIGS}/{name}?reveal=true")["properties"]["password"] for name in ("old", "new")] == ["from before the loss", new]
    snapshot = json.loads(env.ssh("s1", "ssoctl snapshot create --json", check=False))["snapshot"]  # it may not reach the standbys
    assert env.host("s1").file(f"/var/lib/ssod/snapshots/{snapshot}").exists


def make_plain_again(env: Environment) -> None:
    env.run_playbook("promote_master", "-e", "sso_new_master=m1")
    env.run_playbook("site", "--limit", "s1")
    assert env.server("s1")["may_become_master"] is False
    wait_for(lambda: not env.host("s1").file("/var/lib/ssod/keyring.sealed").exists, "s1 stores no keyring any more")


def promote_with_kills(env: Environment) -> set[str]:
    """Returns the tasks after which a run was killed."""
    points = kill_until_it_finishes(env, *PROMOTE, after_every_change=True)
    return {point.partition(" | ")[0].rpartition(" : ")[2].partition(" on ")[0] for point in points}


def test_planned_move_needs_no_passphrase_and_seals_as_the_inventory_says(env: Environment, probes: Probes, tmp_path: Path) -> None:
    recording = probes.record()
    run = env.run_playbook(*PROMOTE, "-e", f"sso_admin_key_file={tmp_path}/admin.key sso_backup_dir={tmp_path}/backup", "-e", "sso_sealing_with_key=host")
    assert "s1 now stores the keyring on its disk, sealed with sealing-key-host" in run.text
    assert "move the line of s1 from group sso_servers to sso_standbys" in run.text
    assert_working_master(env)
    requests = recording.read()
    assert requests.failed("decrypt", env.servers) + requests.failed("encrypt", env.servers) == []
    make_plain_again(env)


@pytest.mark.slow
@pytest.mark.usefixtures("outage")
def test_wrong_passphrase_and_outdated_backup_change_nothing(env: Environment, outdated_backup: Path, tmp_path: Path) -> None:
    before, wrong = fingerprint(env), tmp_path / "wrong"
    wrong.write_text("not the passphrase at all", encoding="utf-8")
    refusal = env.run_failing_playbook(*PROMOTE, "-e", f"sso_admin_key_file={tmp_path}/admin.key sso_backup_passphrase_file={wrong}").text
    assert f"the passphrase came from {wrong}" in refusal
    assert "the reminder of the backup is: passphrase of environment" in refusal
    assert "does not have the whole keyring" in env.run_failing_playbook(*PROMOTE, "-e", f"sso_restore_file={outdated_backup}").text
    assert fingerprint(env) == before


@pytest.mark.slow
def test_killed_runs_stop_no_decryption_and_leave_no_passphrase(env: Environment, probes: Probes, outage: Recording) -> None:
    with env.start_playbook(*PROMOTE) as playbook:
        playbook.wait_for_output("Prove that the backup has the whole keyring")
        env.ssh("s1", "timeout 60 sh -c 'until ls /run/holdfast-credential*; do sleep 0.05; done'")
    assert "/run/holdfast-credential" in env.ssh("s1", TEMPORARY_FILES)
    assert promote_with_kills(env) == {
        "Set may_become_master in ssod.toml, and give ssod the sealing key",
        "Restart ssod",
        "Restore the backup",
        "Enrol the server as a standby",
        "Activate the new master",
    }
    assert_working_master(env)
    boot_all_standbys(env, probes)
    requests = outage.read()
    assert requests.failed("decrypt", ["s1"]) == []
    assert count_lost_values(env, requests, "s1") == 0
    make_plain_again(env)
    wait_for(lambda: not env.ssh("s1", TEMPORARY_FILES), "the files of the killed runs have expired")


@pytest.mark.parametrize("is_killed", [False, True] if os.environ.get("HOLDFAST_FAULT_RUNS") else [False])
def test_rebooted_server_becomes_the_master_and_stays_it(env: Environment, probes: Probes, report: Report, is_killed: bool, tmp_path: Path) -> None:
    """The control node needs no backup, because s1 has a copy."""
    lose_all_standbys(env)
    reboot(env, probes)
    assert env.server("s1")["key_id"] is None
    if is_killed:
        assert "Restore the backup" in promote_with_kills(env)
    else:
        report.seconds("promote_plain_server", env.run_playbook(*PROMOTE, "-e", f"sso_backup_dir={tmp_path}/backup").seconds)
    assert_working_master(env)
    assert env.run_playbook(*PROMOTE).changed == 0

    site = env.run_playbook("site", check=False)
    assert site.code == 4, site.output[-3000:]  # the standbys are still off
    assert "s1 is the master, but the inventory lists it as a plain server" in site.text
    reboot(env, probes)
    assert_working_master(env)
    boot_all_standbys(env, probes)
    make_plain_again(env)
