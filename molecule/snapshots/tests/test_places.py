"""The master keeps each place up to date, whatever happens to the others."""

from __future__ import annotations

import json
import secrets
import shutil
from pathlib import Path
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import HostError
from support.snapshots import ARCHIVE, BUCKET, SFTP, Storage, places, snapshot_status, store, wait_until_saved
from support.waiting import wait_for


def save_change(env: Environment, master: str, *names: str) -> dict[str, Any]:
    store(env, master, "changing", secrets.token_hex())
    return wait_until_saved(env, master, *names)


def create_snapshot(env: Environment) -> str:
    """This is faster than a change, after which the master waits so that snapshots stay cheap. It fails if a place does."""
    return str(json.loads(env.ssh(env.master(), "ssoctl snapshot create --json"))["snapshot"])


def test_change_reaches_every_place_as_the_same_file(env: Environment, storage: Storage) -> None:
    before = wait_until_saved(env, env.master())[BUCKET]["snapshot"]
    saved = save_change(env, env.master())
    assert set(saved) == {"server m1", "server m2", BUCKET, ARCHIVE, SFTP}
    (name,) = {place["snapshot"] for place in saved.values()}
    assert name > before
    copies = {storage.rclone("cat", f"{place}/{name}") for place in (BUCKET, ARCHIVE, SFTP)}
    assert copies == {env.ssh_bytes(host, f"cat /var/lib/ssod/snapshots/{name}") for host in env.servers}
    assert [copy[:19] for copy in copies] == [b"holdfast snapshot 1"]


def test_bucket_that_forbids_deleting_keeps_every_snapshot(env: Environment, storage: Storage) -> None:
    first, second = create_snapshot(env), create_snapshot(env)
    with pytest.raises(HostError, match="AccessDenied"):
        storage.rclone("deletefile", f"{ARCHIVE}/{first}")
    assert storage.names(ARCHIVE)[-2:] == [first, second]
    assert "cannot be removed" not in env.ssh(env.master(), "journalctl --unit ssod")


def test_sftp_place_keeps_the_last_two_and_the_files_of_others(env: Environment, storage: Storage) -> None:
    storage.rclone("rcat", f"{SFTP}/notes.snapshot", stdin=b"of somebody else")
    names = [create_snapshot(env) for _ in range(2)]
    assert storage.names(SFTP) == [*names, "notes.snapshot"]
    assert len(storage.names(BUCKET)) > 2


def test_files_of_rclone_follow_the_control_node(env: Environment, storage: Storage) -> None:
    """The configuration gets a new name for the key, and the known hosts get a wrong key."""
    control, master = env.state / "control", env.master()

    def files() -> set[str]:
        return {" ".join(env.ssh(host, "cd /etc/ssod/rclone.d && stat --format='%n %a %U:%G' . *").split("\n")).strip() for host in env.servers}

    def expected(key: str) -> set[str]:
        return {". 750 root:ssod " + " ".join(f"{name} 640 root:ssod" for name in ("ca.pem", key, "known_hosts"))}

    (control / "rclone.d/keeper").rename(control / "rclone.d/key")
    (control / "rclone.conf").write_text(storage.config.read_text().replace("rclone.d/keeper", "rclone.d/key"))
    (control / "rclone.d/known_hosts").write_text(f"{env.address('storage')} {env.ssh('storage', 'cat /etc/ssh/keeper.pub')}\n")
    predicted = env.run_playbook("site", "--check", "--diff")
    assert files() == expected("keeper")
    run = env.run_playbook("site", "--diff")
    assert (files(), sorted(predicted.changes)) == (expected("key"), sorted(run.changes))
    assert f"{SFTP}: FAILS" in run.text
    assert "knownhosts: key mismatch" in places(env, master)[SFTP]["error"]

    (control / "rclone.d/key").unlink()
    shutil.copytree(storage.files, control / "rclone.d", dirs_exist_ok=True)
    shutil.copy(storage.config, control)
    assert f"{SFTP}: works" in env.run_playbook("site").text
    assert files() == expected("keeper")


def test_sftp_remote_without_known_hosts_is_refused_before_anything_changes(env: Environment, storage: Storage, tmp_path: Path) -> None:
    shutil.copytree(storage.files, tmp_path / "rclone.d")
    (config := tmp_path / "rclone.conf").write_text(storage.config.read_text().replace("known_hosts_file", "# known_hosts_file"))
    refusal = env.run_failing_playbook("site", "-e", f"sso_snapshot_rclone_config={config}")
    assert ("would accept any SFTP server" in refusal.text, refusal.changes) == (True, [])


@pytest.mark.parametrize(
    ("fault", "repair", "error"),
    [("kill --signal=STOP", "kill --signal=CONT", ""), ("kill --signal=KILL", "restart", "connection refused")],
    ids=["frozen", "killed"],
)
def test_dead_place_delays_no_other_and_is_reported(fault: str, repair: str, error: str, env: Environment) -> None:
    master, standby = env.master_and_standby()
    before = wait_until_saved(env, master)[BUCKET]["snapshot"]
    env.ssh("storage", f"systemctl {fault} weed")
    saved = save_change(env, master, SFTP, "server m1", "server m2")
    if not error:  # the next change comes while the first one is still on its way to the bucket
        saved = save_change(env, master, SFTP, "server m1", "server m2")
        assert saved[BUCKET]["error"] is None, "the other places have waited for the time-out"
    assert (saved[BUCKET]["snapshot"], saved[BUCKET]["unsaved_seconds"] > 0) == (before, True)
    wait_for(lambda: (place := places(env, standby)[BUCKET])["overdue"] and error in (place["error"] or ""), "the standby reports the bucket")
    status = snapshot_status(env, standby)
    assert BUCKET in status["sentence"]
    assert {place["name"] for place in status["places"] if place["overdue"]} == {BUCKET, ARCHIVE}
    env.ssh("storage", f"systemctl {repair} weed")
    assert wait_until_saved(env, master)[BUCKET]["snapshot"] == saved[SFTP]["snapshot"]


def test_new_master_carries_on(env: Environment, storage: Storage) -> None:
    old, new = env.master_and_standby()
    env.power("off", old)
    env.run_playbook("promote_master", "-e", f"sso_new_master={new}")
    name = save_change(env, new, BUCKET, ARCHIVE, SFTP)[BUCKET]["snapshot"]
    assert json.loads(storage.rclone("cat", f"{BUCKET}/{name}").split(b"\n")[1])["made_by"] == new
    env.boot(old)
    env.wait_until_healthy()
    assert wait_until_saved(env, new)[f"server {old}"]["snapshot"] >= name
