# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plays of site.yml for deliveries have hosts only if they may have work."""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

SITE = parse_yaml((pathlib.Path(__file__).resolve().parents[3] / "playbooks/site.yml").read_text(encoding="utf-8"))


@pytest.mark.medium
@pytest.mark.parametrize(
    ("of_m2", "clients", "expected"),
    [
        ({"_sso_host": {"has_deliveries": False}, "_sso_plan": {"checks_deliveries": False}}, [], ["", ""]),
        ({"_sso_host": {"has_deliveries": True}}, [], ["", "m1 m2"]),
        ({}, ["web1"], ["", "m1 m2 web1"]),
        ({"_sso_plan": {"checks_deliveries": True}}, ["web1"], ["m1 m2 web1"] * 2),
    ],
)
def test_plays_follow_the_survey_of_any_server(tmp_path: pathlib.Path, of_m2: dict[str, t.Any], clients: list[str], expected: list[str]) -> None:
    plays = [
        {"hosts": each["hosts"], "vars": each["vars"], "gather_facts": False, "tasks": [{"debug": None}]} for each in SITE if "_sso_deliverers" in str(each)
    ]
    inventory = {"sso_servers": {"hosts": {"m1": {}, "m2": of_m2}}, "sso_clients": {"hosts": dict.fromkeys(clients)}}
    (tmp_path / "hosts.json").write_text(json.dumps(inventory))
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "m1", "gather_facts": False}, *plays]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    printed = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    assert [" ".join(sorted(re.findall(r"ok: \[(\w+)\]", each))) for each in printed.split("PLAY [")[2:]] == expected
