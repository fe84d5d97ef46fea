# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A database cluster that cannot work is refused once, with every reason."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest

ROLE = pathlib.Path(__file__).resolve().parents[4] / "roles/database_cluster"
MEMBERS: dict[str, object] = {"n1": {}, "n2": {}, "n3": {}}


def run(directory: pathlib.Path, hosts: object, play: dict[str, object], *arguments: str) -> subprocess.CompletedProcess[str]:
    (directory / "hosts.json").write_text(json.dumps(hosts))
    (directory / "play.json").write_text(json.dumps([{"hosts": "sso_database", "gather_facts": False, **play}]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", *arguments]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)


def preflight(address: str) -> dict[str, object]:
    role = {"name": "holdfast.sso.database_cluster", "tasks_from": "preflight"}
    return {"vars": {"sso_database_address": address}, "tasks": [{"ansible.builtin.include_role": role}]}


@pytest.mark.slow
def test_three_members_with_an_address_are_accepted(tmp_path: pathlib.Path) -> None:
    done = run(tmp_path, {"sso_database": {"hosts": MEMBERS}, "sso_cluster": {"hosts": MEMBERS}}, preflight("192.0.2.50/24"))
    assert done.returncode == 0, done.stdout


@pytest.mark.slow
def test_every_reason_is_printed_once_on_its_own_line(tmp_path: pathlib.Path) -> None:
    hosts = {"sso_database": {"hosts": MEMBERS | {"n4": {}}}, "sso_cluster": {"hosts": MEMBERS}}
    done = run(tmp_path, hosts, preflight("192.0.2.50"), "--limit", "n1,n2")
    reasons = ("both must have the same hosts", "has 4 hosts", "an address with its prefix", "reaches only n1, n2")
    lines = (done.stdout + done.stderr).splitlines()
    assert [[reason for reason in reasons if reason in line] for line in lines if any(reason in line for reason in reasons)] == [[each] for each in reasons]
