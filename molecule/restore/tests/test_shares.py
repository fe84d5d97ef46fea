"""Backups that can be opened only with 2 of 3 shares of a key, and that are copied to two other places."""

from __future__ import annotations

import base64
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from support.admin_key import write_passphrase
from support.administrators import opens_backup
from support.environment import Environment
from support.leaks import LeakSearch

pytestmark = pytest.mark.incremental
HOLDERS = ["alice", "bob", "carol"]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Has the holders' keys, and the directory `vault` for copies."""
    shares_dir = tmp_path_factory.mktemp("shares")
    (shares_dir / "vault").mkdir()
    for name in HOLDERS:
        subprocess.run(["age-keygen", "-o", shares_dir / f"{name}.key"], check=True, capture_output=True)
    return shares_dir


@pytest.fixture(scope="module")
def variables(folder: Path) -> dict[str, Any]:
    holders = {name: subprocess.check_output(["age-keygen", "-y", folder / f"{name}.key"], text=True).strip() for name in HOLDERS}
    places = [{"directory": str(folder / "vault")}, {"host": "db1", "directory": "/srv"}]
    return {"sso_backup_shares": {"threshold": 2, "holders": holders}, "sso_backup_copies": places}


@pytest.fixture
def opened_shares(backups: Path, folder: Path, leak_search: LeakSearch) -> list[str]:
    """Two holders decrypt their files with age and their keys."""
    paths = [folder / f"{name}.share" for name in ("carol", "alice")]
    for path in paths:
        path.touch(0o600)
        path.write_bytes(subprocess.check_output(["age", "-d", "-i", path.with_suffix(".key"), newest_file(backups, "shares-*") / f"{path.stem}.age"]))
        leak_search.secrets[path.name] = base64.b64decode(json.loads(path.read_bytes())["value"])
    return [str(path) for path in paths]


def newest_file(directory: Path, pattern: str) -> Path:
    return max(directory.glob(pattern), key=lambda path: path.stat().st_mtime)


def test_place_that_is_not_mounted_is_refused(env: Environment, folder: Path, variables: dict[str, Any]) -> None:
    absent = variables | {"sso_backup_copies": [{"directory": str(folder / "absent")}]}
    assert "has no directory" in env.run_failing_playbook("backup_secret", "-e", json.dumps(absent)).text


def test_each_holder_gets_a_share_and_each_place_a_copy(env: Environment, backups: Path, folder: Path, variables: dict[str, Any]) -> None:
    env.run_playbook("backup_secret", "-vvv", "-e", json.dumps(variables))
    assert sorted(path.name for path in newest_file(backups, "shares-*").iterdir()) == [f"{name}.age" for name in HOLDERS]
    backup = newest_file(backups, "*.age")
    assert (folder / "vault" / backup.name).read_bytes() == backup.read_bytes()
    assert env.host("db1").file(f"/srv/{backup.name}").content == backup.read_bytes()


def test_second_backup_changes_nothing(env: Environment, variables: dict[str, Any]) -> None:
    assert env.run_playbook("backup_secret", "-e", json.dumps(variables)).changed == 0


def test_altered_copy_is_replaced(env: Environment, backups: Path, folder: Path, variables: dict[str, Any]) -> None:
    backup = newest_file(backups, "*.age")
    (folder / "vault" / backup.name).write_bytes(b"changed")
    env.run_playbook("backup_secret", "-e", json.dumps(variables))
    assert (folder / "vault" / backup.name).read_bytes() == backup.read_bytes()


def test_one_share_is_refused(env: Environment, variables: dict[str, Any], opened_shares: list[str]) -> None:
    restore_variables = variables | {"sso_restore_host": env.master_and_standby()[1], "sso_backup_share_files": opened_shares[:1]}
    assert "2 shares are needed, 1 given" in env.run_failing_playbook("restore_secret", "-vvv", "-e", json.dumps(restore_variables)).output


def test_two_shares_open_the_backup_and_none_is_left_on_the_host(env: Environment, variables: dict[str, Any], opened_shares: list[str]) -> None:
    standby = env.master_and_standby()[1]
    env.run_playbook("restore_secret", "-vvv", "-e", json.dumps(variables | {"sso_restore_host": standby, "sso_backup_share_files": opened_shares}))
    assert [name for name in env.host(standby).file("/run").listdir() if "holdfast" in name] == ["holdfast-lease"]


def test_passphrase_comes_back_only_on_request(env: Environment, backups: Path, tmp_path: Path) -> None:
    assert "To give the backups a passphrase, run change_passphrase.yml" in env.run_failing_playbook("backup_secret").text
    retired = write_passphrase(env, tmp_path / "retired")
    change = ("change_passphrase", "-e", f"sso_new_passphrase_file={retired}")
    assert f"{retired} has a retired passphrase" in env.run_failing_playbook(*change).text
    env.run_playbook(*change, "-e", "sso_backup_reuse_retired=passphrase")
    assert opens_backup(retired, newest_file(backups, "*.age"))
