# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action wheelhouse starts its builder as the play says, and says what to do if it cannot."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium


def build(directory: pathlib.Path, python: pathlib.Path) -> subprocess.CompletedProcess[str]:
    platform = {"python": "3.13", "architecture": "x86_64", "wheelhouse": "3.13 x86_64"}
    task = {"holdfast.sso._wheelhouse": {"platforms": [platform, platform], "cache": "cache", "python": str(python)}}
    play = {"hosts": "localhost", "gather_facts": False, "environment": {"PIP_INDEX_URL": "https://index.example.com"}, "tasks": [task]}
    (directory / "play.json").write_text(json.dumps([play]))
    return subprocess.run([sys.executable, "-m", "ansible", "playbook", "play.json"], cwd=directory, capture_output=True, text=True, check=False)


def test_each_platform_is_built_once_with_the_environment_of_the_play(tmp_path: pathlib.Path) -> None:
    python = tmp_path / "python"
    python.write_text(f"#!/bin/sh\necho $PIP_INDEX_URL $3 >>{tmp_path}/calls\necho '{json.dumps({'changed': True})}'\n")
    python.chmod(0o755)
    assert "changed=1" in build(tmp_path, python).stdout
    assert (tmp_path / "calls").read_text() == f"https://index.example.com {tmp_path}/cache\n"


def test_missing_python_is_refused_with_the_variable_to_correct(tmp_path: pathlib.Path) -> None:
    done = build(tmp_path, tmp_path / "missing")
    assert done.returncode == 2
    assert "Name a Python with pip in sso_wheelhouse_python" in done.stdout


@pytest.mark.parametrize(("keywords", "code", "recap"), [({"strategy": "free"}, 0, "changed=1"), ({"serial": 1}, 0, "changed=1"), ({}, 1, "failed=1")])
def test_clients_share_one_build_and_its_failure(tmp_path: pathlib.Path, keywords: dict[str, object], code: int, recap: str) -> None:
    python = tmp_path / "python"
    python.write_text(f"#!/bin/sh\necho built >>{tmp_path}/calls\necho '{json.dumps({'changed': True})}'\nexit {code}\n")
    python.chmod(0o755)
    platform = {"python": "3.13", "architecture": "x86_64", "wheelhouse": "3.13 x86_64", "name": "{{ inventory_hostname }}"}
    task = {"holdfast.sso._wheelhouse": {"platforms": [platform], "cache": "cache", "python": str(python), "for_client": True}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task], **keywords}]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "a,b,c", "play.json"]
    printed = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stdout
    assert (printed.count(recap), (tmp_path / "calls").read_text()) == (3 if code else 1, "built\n")
