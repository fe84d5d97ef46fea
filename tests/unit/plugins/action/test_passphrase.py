# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A relative path on the control node begins at the directory in which the playbook was started."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium


def test_passphrase_is_written_where_the_playbook_was_started(tmp_path: pathlib.Path) -> None:
    (tmp_path / "plays").mkdir()
    task = "holdfast.sso._passphrase: {path: passphrase, encrypted_like: ca.key}"
    (tmp_path / "plays/play.yml").write_text(f"- hosts: localhost\n  gather_facts: false\n  tasks:\n    - {task}\n")
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "plays/play.yml"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout
    assert len((tmp_path / "passphrase").read_text()) == 33
    assert f"A PASSPHRASE FOR BACKUPS WAS MADE: {tmp_path}/passphrase" in " ".join(result.stdout.split())
    assert (tmp_path / "passphrase").read_text().strip() not in result.stdout
