"""A colleague keeps a copy of the folder and the inventory, while the passphrase, the recipients and the CA change."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pyrage
import pytest
from support.administrators import copy_folder, folder_options, newest_backup, opens_backup, opens_new_snapshot, run_on_control_node
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.snapshots import create_application, drop_tables, read, store, wait_until_saved

pytestmark = [pytest.mark.incremental, pytest.mark.order(-1)]  # they stop servers, so they run before the probes start
OLD_KEY = "its key for snapshots is from an earlier backup"
ANN, BOB = (str(pyrage.x25519.Identity.generate().to_public()) for _ in range(2))


@pytest.fixture(scope="module")
def copy(env: Environment, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("colleague") / "folder"
    copy_folder(env, folder)
    return folder


@pytest.fixture
def passphrase(env: Environment) -> Path:
    return env.state / "control/backup/passphrase"


def read_keys(env: Environment) -> dict[str, str]:
    """The checksums of everything that an old folder could undo."""
    files = "/etc/ssod/tls/* /etc/ssod/*.json /etc/postgresql/tls/* /var/backups/ssod/*"
    return {host: env.ssh(host, f"sha256sum {files} 2>/dev/null", check=False) for host in env.servers}


def refusal(env: Environment, playbook: str, *options: str) -> str:
    before = read_keys(env)
    run = env.run_failing_playbook(playbook, *options)
    assert (run.changes, read_keys(env)) == ([], before)
    return run.text


def recipients(*keys: str, reused: tuple[str, ...] = ()) -> list[str]:
    return ["-e", json.dumps({"sso_backup_recipients": keys, "sso_backup_reuse_retired": reused})]


def test_variable_for_a_lost_passphrase_changes_none(env: Environment) -> None:
    run = env.run_playbook("backup_secret", "-e", "sso_backup_new_passphrase=true")
    assert (run.changed, "To change the passphrase, run change_passphrase.yml" in run.text) == (0, True)


def test_passphrase_changes_while_the_standby_is_off(env: Environment, copy: Path, passphrase: Path) -> None:
    old_backup = newest_backup(env.state / "control")
    assert env.run_playbook("change_passphrase", "--check").changed == 1
    assert passphrase.read_bytes() == (copy / "backup/passphrase").read_bytes()
    env.power("off", "m2")
    try:
        report = env.run_playbook("change_passphrase").text
    finally:
        env.power("on", "m2")
    kept = max(passphrase.parent.glob("passphrase.until-*"))
    assert kept.read_bytes() == (copy / "backup/passphrase").read_bytes() != passphrase.read_bytes()
    assert [each for each in (f"the backup {old_backup}", "snapshots in server m1", f"kept in {kept}", "NOT UPDATED: m2") if each not in report] == []
    backup = newest_backup(env.state / "control")
    assert (opens_backup(passphrase, backup), opens_backup(kept, backup)) == (True, False)
    assert (opens_new_snapshot(env, passphrase), opens_new_snapshot(env, kept)) == (True, False)


def test_standby_warns_of_its_old_key_until_site_has_run(env: Environment) -> None:
    env.wait_until_healthy()
    assert OLD_KEY in env.server("m2")["sentence"]
    assert OLD_KEY in env.run_failing_playbook("status", "-e", "sso_strict=true").text
    env.run_playbook("site")
    assert OLD_KEY not in env.server("m2")["sentence"]
    assert env.run_playbook("site").changes == []


@pytest.mark.parametrize("playbook", ["backup_secret", "site", "change_passphrase"])
def test_copy_with_the_old_passphrase_is_refused(env: Environment, copy: Path, playbook: str) -> None:
    text = refusal(env, playbook, *folder_options(copy), "-e", "sso_backup_new_passphrase=true")
    assert "UTC, the backups open with a passphrase, and this folder lacks that change" in text
    assert "git pull" in text


def test_current_folder_with_the_old_passphrase_is_refused(env: Environment, copy: Path) -> None:
    old = ["-e", f"sso_backup_passphrase_file={copy}/backup/passphrase"]
    assert "the passphrase that was retired on" in refusal(env, "site", *old)
    assert "the passphrase that was retired on" in env.run_playbook("status", *old).text


def test_status_only_says_that_the_copy_is_old(env: Environment, copy: Path) -> None:
    assert "OLD FOLDER: since" in env.run_playbook("status", *folder_options(copy), "-e", "sso_strict=true").text
    assert "OLD FOLDER" not in env.run_playbook("status").text


def test_killed_change_loses_no_passphrase(env: Environment, passphrase: Path) -> None:
    """After each kill, a file of the folder opens the master's backup."""
    backup, points = env.state / "on-master.backup", []
    for point in kill_until_it_finishes(env, "change_passphrase", after_every_change=True):
        env.wait_for_modules(["m1", "m2"])
        backup.write_bytes(env.ssh_bytes("m1", "cat /var/backups/ssod/mol-servers.age"))
        assert any(opens_backup(each, backup) for each in [passphrase, *sorted(passphrase.parent.glob("passphrase.*"), reverse=True)]), point
        points.append(point)
    assert len(points) >= 5
    assert opens_new_snapshot(env, passphrase)
    assert env.run_playbook("backup_secret").changes == []


def test_retired_recipient_returns_only_on_request(env: Environment, passphrase: Path, tmp_path: Path) -> None:
    env.run_playbook("backup_secret", *recipients(ANN, BOB))
    before_removal = copy_folder(env, tmp_path / "folder")
    env.run_playbook("backup_secret", *recipients(ANN))
    assert f"open with the recipients {ANN}, and this folder lacks" in refusal(env, "site", *before_removal, *recipients(ANN, BOB))
    for path in sorted(passphrase.parent.glob("*.about.json")):  # the servers remember without the old backups
        if BOB in path.read_text(encoding="utf-8"):
            path.unlink()
    assert f"{BOB}, which was retired on" in refusal(env, "site", *recipients(ANN, BOB))
    assert env.run_playbook("backup_secret", *recipients(ANN, BOB, reused=(BOB,))).changed
    assert "the passphrase that was retired on" in refusal(env, "site")
    assert "retired" in refusal(env, "change_passphrase")
    passphrase.rename(passphrase.with_name("passphrase.until-2000-01-01T000000Z"))
    env.run_playbook("backup_secret")


def test_rotation_gives_no_new_secret_to_a_retired_passphrase(env: Environment, passphrase: Path) -> None:
    """The master makes a snapshot as soon as it has the next secret."""
    old = passphrase.rename(passphrase.with_name("passphrase.until-2000-01-02T000000Z"))
    with env.start_playbook("rotate_secret", "-e", "sso_backup_new_passphrase=true") as playbook:
        playbook.wait_for_output("Back up the keyring with the next secret")
    assert not opens_new_snapshot(env, old)
    env.run_playbook("rotate_secret")


def test_copy_does_not_go_back_to_the_old_ca(env: Environment, copy: Path, tmp_path: Path) -> None:
    only_ca_is_old = ["-e", f"sso_pki_dir={copy}/pki"]
    env.run_playbook("rotate_ca", "-e", "sso_ca_rotate=now")
    assert "m1, m2, s1: a CA from" in refusal(env, "renew_certificates", *only_ca_is_old)
    before_undo = copy_folder(env, tmp_path / "folder")
    env.run_playbook("undo_rotate_ca")
    assert "a step of the replacement of the CA from" in refusal(env, "renew_certificates", *before_undo)
    report = env.run_playbook("rotate_ca", "-e", "sso_ca_rotate=now", "-e", "sso_ca_drop=true").text
    assert f"{env.state}/control/pki/ca.key" in report.partition("This run has changed these files")[2]
    assert "m1, m2, s1: a CA from" in refusal(env, "site", *only_ca_is_old)


def test_restore_from_the_copy_undoes_nothing(env: Environment, copy: Path, passphrase: Path, tmp_path: Path) -> None:
    """The snapshot needs the present passphrase, which is in the safe. So only the CA is old."""
    create_application(env, "m1")
    store(env, "m1", "before-restore", "kept")
    wait_until_saved(env, "m1")
    certificates = {host: env.ssh(host, "cat /etc/ssod/tls/*.pem /etc/postgresql/tls/*.pem", check=False) for host in env.servers}
    drop_tables(env, "m1")
    folder = shutil.copytree(copy, tmp_path / "folder")  # the restore adds a backup to it
    run = env.run_playbook("restore_database", *folder_options(folder), "-e", f"sso_backup_passphrase_file={passphrase}")
    assert "This run leaves the certificates of the hosts" in run.text.rpartition("PLAY [")[2]
    assert {host: env.ssh(host, "cat /etc/ssod/tls/*.pem /etc/postgresql/tls/*.pem", check=False) for host in env.servers} == certificates
    assert (read(env, "s1", "before-restore"), opens_new_snapshot(env, passphrase)) == ("kept", True)
    env.run_playbook("site")


def test_promotion_from_the_copy_works(env: Environment, copy: Path, passphrase: Path) -> None:
    env.run_playbook("promote_master", *folder_options(copy), "-e", "sso_new_master=m2")
    env.wait_until_healthy()
    assert (env.master(), opens_new_snapshot(env, passphrase)) == ("m2", True)
    assert "this folder lacks that change" in refusal(env, "backup_secret", "-e", f"sso_backup_dir={copy}/backup", "--limit", "m2")
    env.run_playbook("promote_master", "-e", "sso_new_master=m1")


def test_two_clones_take_turns_if_each_pulls_first(env: Environment, tmp_path: Path) -> None:
    ann, bob, password = tmp_path / "ann", tmp_path / "bob", tmp_path / "vault-password"
    password.write_text("the vault password of a test", encoding="utf-8")
    vault = ["--vault-password-file", str(password)]

    def shell(folder: Path, line: str) -> None:
        code, output = run_on_control_node(env, f'cd {folder}; git() {{ command git -c user.name=t -c user.email=t@example.com "$@"; }}; {line}')
        assert code == 0, output

    copy_folder(env, ann)
    shell(ann, f"ansible-vault encrypt {' '.join(vault)} pki/*.key backup/passphrase*; echo .lock >.gitignore")
    shell(ann, f"git init -q; git add -A; git commit -qm first; git clone -q . {bob}")
    turns = ["change_passphrase", "rotate_secret", "rotate_ca -e sso_ca_rotate=now", "rotate_ca -e sso_ca_drop=true", "site"]
    for turn, (clone, other) in zip(turns, [(ann, bob), (bob, ann)] * 3, strict=False):
        shell(clone, f"git pull -q --ff-only {other}")
        env.run_playbook(*turn.split(), *folder_options(clone), *vault)
        shell(clone, 'git add -A; git commit -q --allow-empty -m turn; test -z "$(grep -L ANSIBLE_VAULT pki/*.key backup/passphrase*)"')
    shell(ann, f"ansible-vault decrypt {' '.join(vault)} pki/*.key backup/passphrase*")
    shutil.rmtree(env.state / "control")
    shutil.copytree(ann, env.state / "control", ignore=shutil.ignore_patterns(".git"))
