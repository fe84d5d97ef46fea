"""Copies of the control node's folder, as administrators keep them, and what such a copy can still open."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

from .environment import Environment
from .leaks import OPEN_BACKUP


def copy_folder(env: Environment, to: Path) -> list[str]:
    """Copy the folder. Returns the options with which a playbook uses the copy."""
    shutil.copytree(env.state / "control", to)
    return folder_options(to)


def folder_options(folder: Path) -> list[str]:
    return ["-e", f"sso_control_dir={folder} sso_pki_dir={folder}/pki sso_backup_dir={folder}/backup"]


def newest_backup(folder: Path) -> Path:
    return max(folder.glob("backup/*.age"), key=lambda path: path.stat().st_mtime)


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
