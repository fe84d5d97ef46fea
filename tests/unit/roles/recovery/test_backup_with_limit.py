# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup of the environment needs the SSO database and a server, so --limit must leave both in the run."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium

PLAYBOOK = pathlib.Path(__file__).resolve().parents[4] / "playbooks/backup_environment.yml"


@pytest.mark.parametrize(("host", "left_out"), [("m1", "sso_database"), ("db1", "sso_servers")])
def test_backup_of_half_an_environment_is_refused(tmp_path: pathlib.Path, host: str, left_out: str) -> None:
    (tmp_path / "hosts.yml").write_text("sso_servers: {hosts: {m1: , s1: }}\nsso_database: {hosts: {db1: }}\n")
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.yml", "-c", "local", "--limit", host, str(PLAYBOOK)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert f"--limit leaves out every host of {left_out}" in " ".join(done.stdout.split()), done.stdout + done.stderr
