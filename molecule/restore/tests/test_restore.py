"""The servers lose the keyring and their sealed copies of it, so the master secret is restored from the backup file."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from support.admin_key import list_passphrases
from support.environment import Environment
from support.hosts import TOOLS
from support.leaks import passphrase_backups
from support.report import Report
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(-1)]


@pytest.fixture(scope="module", autouse=True)
def _keyring_lost(env: Environment) -> Iterator[None]:
    """m2 starts without a sealed copy, while no other server could send it the keyring."""
    if env.master_and_standby()[0] != "m1":
        env.run_playbook("promote_master", "-e", "sso_new_master=m1")
    env.power("off", "m1")
    env.ssh("m2", "systemctl stop ssod && rm /var/lib/ssod/keyring.sealed && systemctl start ssod")
    yield
    env.boot("m1")
    env.wait_until_healthy()


@pytest.fixture
def backup(env: Environment) -> bytes:
    return passphrase_backups(env)[-1].read_bytes()


@pytest.fixture
def passphrase(env: Environment) -> bytes:
    return list_passphrases(env)[0].encode()


def restore_error(env: Environment, backup: bytes, passphrase: bytes) -> str:
    """Try to restore a file on m2, which must fail and change nothing. Returns the message."""

    def state() -> tuple[Any, ...]:
        status = env.status("m2")
        return status["environment"] | {"master_confirmed_seconds": None}, status["server"]["key_id"], status["server"]["sealed_key_id"]

    before = state()
    env.ssh("m2", "umask 077; cat >/run/try.age", stdin=backup)
    env.ssh("m2", "umask 077; cat >/run/try.passphrase", stdin=passphrase)
    done = env.host("m2").run("ssoctl secret restore --yes --passphrase-file /run/try.passphrase /run/try.age")
    env.ssh("m2", "rm /run/try.age /run/try.passphrase")
    assert done.rc == 1, done
    assert state() == before
    return str(done.stderr)


def test_server_reports_that_it_holds_no_keyring(env: Environment) -> None:
    wait_for(lambda: "holds no keyring" in env.server("m2")["sentence"], "m2 reports that it holds no keyring")
    assert env.server("m2")["can_decrypt"] is False


def test_wrong_passphrase_is_refused(env: Environment, backup: bytes) -> None:
    assert "does not open with this passphrase" in restore_error(env, backup, b"not the passphrase at all")


def test_truncated_backup_is_refused(env: Environment, backup: bytes, passphrase: bytes) -> None:
    assert "cut off or altered" in restore_error(env, backup[:-40], passphrase)


def test_altered_backup_is_refused(env: Environment, backup: bytes, passphrase: bytes) -> None:
    assert "cut off or altered" in restore_error(env, backup[:-20] + bytes([backup[-20] ^ 1]) + backup[-19:], passphrase)


def test_file_that_is_no_backup_is_refused(env: Environment, passphrase: bytes) -> None:
    assert "not an age file" in restore_error(env, b"hello" * 100, passphrase)


def test_backup_of_another_environment_is_refused(env: Environment) -> None:
    foreign = bytes.fromhex(env.ssh("m2", f"bash {TOOLS}/other_environment.sh").split()[-1])
    assert "belongs to another environment" in restore_error(env, foreign, b"passphrase of another one")


def test_backup_that_is_older_than_a_rotation_is_refused(env: Environment, backup: bytes, passphrase: bytes) -> None:
    key_id = "decode(repeat('ab', 16), 'hex')"
    env.sql("db1", f"INSERT INTO master_key VALUES ({key_id}, decode(repeat('cd', 64), 'hex'), now())")
    refusal = restore_error(env, backup, passphrase)
    env.sql("db1", f"DELETE FROM master_key WHERE key_id = {key_id}")
    assert "lacks a key that the database needs" in refusal


def test_promotion_without_the_passphrase_is_refused(env: Environment, tmp_path: Path) -> None:
    refusal = env.run_failing_playbook("promote_master", "-vvv", "-e", f"sso_new_master=m2 sso_admin_key_file={tmp_path}/admin.key")
    assert f"what opens the backup is not on this control node: {tmp_path}/admin.key" in refusal.text
    assert env.server("m2")["mastership"] == "passive"


def test_promotion_restores_the_secret(env: Environment, decrypts_old_value: Callable[[str], bool], report: Report, tmp_path: Path) -> None:
    """The control node has only the admin key, so the backup comes from m2."""
    report.seconds("promote_with_restore", env.run_playbook("promote_master", "-vvv", "-e", f"sso_new_master=m2 sso_backup_dir={tmp_path}/backup").seconds)
    assert decrypts_old_value("m2")
    assert env.server("m2")["sealed_key_id"] is not None


def test_second_restore_changes_nothing(env: Environment, tmp_path: Path) -> None:
    assert env.run_playbook("restore_secret", "-vvv", "-e", f"sso_restore_host=m2 sso_backup_dir={tmp_path}/backup").changed == 0
