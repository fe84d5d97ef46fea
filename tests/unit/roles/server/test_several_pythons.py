# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host may have several versions of Python. Ansible uses the newest one that it finds, and python3 may be another one."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import tarfile

import pytest


@pytest.mark.slow
def test_ssod_gets_the_python_that_its_wheels_are_for(tmp_path: pathlib.Path) -> None:
    programs = {"python3": "echo 3.9", "sync": "true"}
    for name, act in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{act}\n")
        (tmp_path / name).chmod(0o755)
    pip = tmp_path / "pip-1.whl/pip"
    pip.mkdir(parents=True)
    (pip / "__main__.py").touch()
    with tarfile.open(tmp_path / "wheelhouse.tar", "w") as tar:
        tar.add(tmp_path / "pip-1.whl", "pip-1.whl")
        tar.add(__file__, "ssod-1.whl")
    variables = {
        "ansible_connection": "local",
        "ansible_python_interpreter": sys.executable,
        "_sso_platform": {"python": "{}.{}".format(*sys.version_info), "python_executable": sys.executable},
        "_sso_home": f"{tmp_path}/ssod",
        "_sso_wheels": {"archive": f"{tmp_path}/wheelhouse.tar", "sha256": "ab"},
    }
    role = {"name": "holdfast.sso.server", "tasks_from": "install/venv"}
    play = {
        "hosts": "all",
        "gather_facts": False,
        "environment": {"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        "tasks": [{"name": "Install", "ansible.builtin.include_role": role}],
    }
    (tmp_path / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "m1,", "-e", json.dumps(variables), str(tmp_path / "play.json")]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert (tmp_path / "ssod/bin/python").exists()
