"""The control node's folder belongs to one environment, and only change_passphrase.yml changes its passphrase."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment


@pytest.mark.parametrize("options", [[], ["-e", "sso_environment_is_new=true"]], ids=["default", "confirmed"])
def test_second_environment_gets_neither_the_ca_nor_the_passphrase(env: Environment, write_inventory: Callable[..., Path], options: list[str]) -> None:
    variables = {"sso_environment": env.name, "sso_control_dir": f"{env.state}/control"}
    with env.using(inventories=[write_inventory("staging", variables, sso_servers=["db1"])]):
        refusal = env.run_failing_playbook("site", *options)
    assert ("a folder of its own" in refusal.text, refusal.changes) == (True, [])


def test_passphrase_that_was_pasted_with_a_blank_is_refused(env: Environment, tmp_path: Path) -> None:
    backups = shutil.copytree(env.state / "control/backup", tmp_path / "backup")
    passphrase = (backups / "passphrase").read_text(encoding="utf-8").strip()
    (backups / "passphrase").write_text(f"{passphrase} \n", encoding="utf-8")
    refusal = env.run_failing_playbook("backup_secret", "-e", f"sso_backup_dir={backups}")
    shutil.rmtree(backups)
    assert ("has a blank at the end" in refusal.text, refusal.changes) == (True, [])
