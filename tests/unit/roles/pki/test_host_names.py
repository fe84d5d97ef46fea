# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host's name in the inventory is also its name in the certificate. Names that do not fit are refused before any host is asked."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

PLAY = """
- hosts: all
  gather_facts: false
  tasks: [{ansible.builtin.include_role: {name: holdfast.sso.pki, tasks_from: control_node}}]
"""


@pytest.mark.slow
def test_all_names_that_do_not_fit_are_listed_first(tmp_path: pathlib.Path) -> None:
    (tmp_path / "play.yml").write_text(PLAY)
    hosts = ["m1", "db-1.example.com", "tag_Name_sso", "192.0.2.7", "app_", "a" * 65]
    command = [sys.executable, "-m", "ansible", "playbook", "-i", ",".join(hosts), "-c", "local", "-vvv", "play.yml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert f"app_, {'a' * 65} would be in a certificate" in " ".join(done.stdout.split()), done.stdout
    assert " EXEC " not in done.stdout
