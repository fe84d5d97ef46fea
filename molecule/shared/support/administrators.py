"""Administrators with laptops of their own, copies of the control node's folder, and what a passphrase can still open."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import admin_key
from .environment import Environment, Run
from .hosts import PROJECT
from .leaks import OPEN_BACKUP

TEST_INVENTORY = PROJECT / "tests" / "hosts" / "inventory"


class Administrator:
    """A person with a new home directory. It has a copy of `key`, and a clone of the inventory that leaves every path at its default."""

    def __init__(self, env: Environment, key: Path | None = None) -> None:
        self._env = env
        # The sockets of ssh are below the home, and a path of pytest would be too long for them.
        self.home = Path(tempfile.mkdtemp(prefix="home", dir=env.state))
        self.folder = self.home / ".config" / "holdfast" / env.name
        self.key_file = self.folder / "admin.key"
        self.inventory = shutil.copytree(TEST_INVENTORY, self.home / "inventory")
        variables = self.inventory / "group_vars" / "all.yml"
        variables.write_text(re.sub(r"(?m)^sso_(admin_key_file|pki_dir|backup_dir): .*\n", "", variables.read_text(encoding="utf-8")), encoding="utf-8")
        if key:
            self.receive_key(key)

    def receive_key(self, key: Path) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        shutil.copy(key, self.key_file)

    @contextmanager
    def working(self) -> Iterator[None]:
        """Inside this context, this person runs the playbooks."""
        inventories = [self.inventory / each.name if each.parent == TEST_INVENTORY else each for each in self._env.inventories]
        with self._env.at_home(self.home), self._env.using(inventories=inventories):
            yield

    def run_playbook(self, playbook: str | Path, *arguments: str) -> Run:
        with self.working():
            return self._env.run_playbook(playbook, *arguments)

    def run_failing_playbook(self, playbook: str | Path, *arguments: str) -> Run:
        with self.working():
            return self._env.run_failing_playbook(playbook, *arguments)


def copy_folder(env: Environment, to: Path) -> list[str]:
    """Copy the folder. Returns the options with which a playbook uses the copy."""
    shutil.copytree(env.state / "control", to)
    return folder_options(to)


def folder_options(folder: Path) -> list[str]:
    return ["-e", f"sso_control_dir={folder} sso_admin_key_file={folder}/admin.key sso_pki_dir={folder}/pki sso_backup_dir={folder}/backup"]


def newest_backup(folder: Path) -> Path:
    return max(folder.glob("backup/*.age"), key=lambda path: path.stat().st_mtime)


def write_passphrases(key: Path, directory: Path) -> list[Path]:
    """Put each passphrase of an admin key into a file in a new directory. The present one is first."""
    directory = Path(tempfile.mkdtemp(prefix="passphrases", dir=directory))
    files = {directory / str(number): passphrase for number, passphrase in enumerate(admin_key.read_passphrases(key))}
    for path, passphrase in files.items():
        path.write_text(f"{passphrase}\n", encoding="utf-8")
    return list(files)


def opens_backup(passphrase: Path, backup: Path) -> bool:
    return subprocess.run([sys.executable, "-c", OPEN_BACKUP, backup, passphrase], capture_output=True, check=False).returncode == 0


def opens_new_snapshot(env: Environment, passphrase: Path) -> bool:
    """Whether the passphrase opens a snapshot that the master makes now."""
    master = env.master()
    name = json.loads(env.ssh(master, "ssoctl snapshot create --json", check=False))["snapshot"]  # it fails while a standby is off
    unpack = f"""cd "$(mktemp -d -p /run)"; trap 'rm -r "$PWD"' EXIT; umask 077; cat >passphrase
        ssoctl snapshot unpack /var/lib/ssod/snapshots/{name} --output unpacked --passphrase-file passphrase 2>&1 && echo OPENED"""
    output = env.ssh(master, unpack, stdin=passphrase.read_bytes(), check=False)
    assert "OPENED" in output or "passphrase" in output, output
    return "OPENED" in output


def run_on_control_node(env: Environment, line: str) -> tuple[int, str]:
    """Run a line of the shell, with Ansible's tools in its path. Returns the exit code and the output."""
    log = env.state / "shell.out"
    with log.open("w", encoding="utf-8") as out, env.start_tool("bash", "-o", "pipefail", "-ec", line, out=out) as process:
        return process.wait(), log.read_text(encoding="utf-8")
