# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action secret_copy reads a mode in the same way as ansible.builtin.copy."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium


def test_mode_without_quotes_is_octal(tmp_path: pathlib.Path) -> None:
    """Without quotes, YAML reads 0640 as the number 416. As text, that mode would let everybody write the file."""
    (tmp_path / "secret").write_text("a canary\n")
    task = f"holdfast.sso._secret_copy:\n        src: secret\n        dest: {tmp_path}/copy\n        mode: 0640\n"
    (tmp_path / "play.yml").write_text(f"- hosts: localhost\n  connection: local\n  gather_facts: false\n  tasks:\n    - {task}")
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "-e", f"ansible_python_interpreter={sys.executable}", "play.yml"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout
    assert (tmp_path / "copy").stat().st_mode & 0o777 == 0o640
