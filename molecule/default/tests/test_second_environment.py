"""An administrator sets up a second environment on db1. It never gets the CA or the passphrase of the first one."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support import admin_key
from support.environment import Environment
from support.hosts import PROJECT

FOLDERS = ".config/holdfast"


@pytest.fixture
def home(env: Environment, tmp_path: Path) -> Iterator[Path]:
    """The laptop that has set up the first environment."""
    shutil.copytree(env.state / "control", tmp_path / "home" / FOLDERS / env.name)
    with env.at_home(tmp_path / "home"):
        yield tmp_path / "home"


@pytest.fixture
def _clean_host_afterwards(env: Environment) -> Iterator[None]:
    """Later tests need db1 for their database."""
    yield
    (removal,) = re.findall(r"## On every SSO server\n```\n(.*?)```", (PROJECT / "docs/operations/removal.md").read_text(encoding="utf-8"), re.DOTALL)
    env.ssh("db1", f"{removal}\nrm -rf /var/log/ssod /var/backups/ssod")


def assert_refused(env: Environment, inventory: Path, reason: str, *options: str) -> None:
    with env.using(inventories=[inventory]):
        refusal = env.run_failing_playbook("site", *options)
    expected = (f"the run would begin a new environment, but {reason}", "run recover.yml", "a folder of its own")
    assert ([each for each in expected if each not in refusal.text], refusal.changes) == ([], [])
    assert not env.host("db1").file("/etc/ssod").exists


@pytest.mark.parametrize("options", [[], ["-e", "sso_environment_is_new=true"]], ids=["default", "confirmed"])
def test_same_name_is_refused(env: Environment, home: Path, write_inventory: Callable[..., Path], options: list[str]) -> None:
    inventory = write_inventory("staging", {"sso_environment": env.name}, sso_servers=["db1"])
    assert_refused(env, inventory, f"{home / FOLDERS / env.name}/admin.key is the admin key of an existing one", *options)


def test_copied_inventory_is_refused_with_its_key_and_without(env: Environment, home: Path, write_inventory: Callable[..., Path]) -> None:
    """The folder is inside the inventory, so another name does not help."""
    inventory = home / "staging"
    folder = shutil.copytree(env.state / "control", inventory / ".holdfast")
    shutil.copy(write_inventory("staging", {"sso_environment": "staging"}, sso_servers=["db1"]), inventory / "hosts.yml")
    (inventory / "group_vars").mkdir()
    (inventory / "group_vars/all.yml").write_text('sso_control_dir: "{{ inventory_dir }}/.holdfast"\n', encoding="utf-8")
    assert_refused(env, inventory, f"{folder}/admin.key is the admin key of an existing one")
    (folder / "admin.key").unlink()
    assert_refused(env, inventory, f"{folder}/backup has backups of an existing one")


@pytest.mark.usefixtures("_clean_host_afterwards")
def test_own_name_gets_its_own_key_passphrase_and_ca(env: Environment, home: Path, write_inventory: Callable[..., Path]) -> None:
    first, second = (home / FOLDERS / name / "admin.key" for name in (env.name, "staging"))
    with env.using(inventories=[write_inventory("staging", {"sso_environment": "staging"}, sso_servers=["db1"])]):
        run = env.run_playbook("site")
    assert f"THE ADMIN KEY WAS MADE: {second}" in run.text
    assert oct(second.stat().st_mode & 0o777) == oct(0o600)
    assert admin_key.read_key(second) != admin_key.read_key(first)
    assert set(admin_key.read_passphrases(second)).isdisjoint(admin_key.read_passphrases(first))
    assert env.ssh("db1", "cat /etc/ssod/tls/ca.pem") != env.ssh("sso1", "cat /etc/ssod/tls/ca.pem")

    refusal = env.run_failing_playbook("site", "-e", f"sso_admin_key_file={second}")
    assert (f"{second} is the admin key of another environment" in refusal.text, refusal.changes) == (True, [])
