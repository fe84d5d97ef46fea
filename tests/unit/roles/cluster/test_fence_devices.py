# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role cluster says about the answers of fence agents."""

from __future__ import annotations

import pathlib
import typing as t

import jinja2
import pytest
import yaml
from ansible.plugins.filter.core import FilterModule
from ansible.plugins.test import core as jinja_tests
from ansible_collections.holdfast.sso.plugins.filter.as_dict import as_dict

CLUSTER = pathlib.Path(__file__).parents[4] / "roles/cluster"
CANARY = "canary-31fe"
# From fence_redfish of Debian 12.
WARNING = f"2026-01-02 03:04:05,678 WARNING: Parse error: Ignoring unknown option 'pasword={CANARY}'\n\n"


def render_lines(template: str, code: int) -> list[str]:
    """The lines of a template, after c1 has asked the fence device of c2."""
    environment = jinja2.Environment(trim_blocks=True)
    environment.filters.update(FilterModule().filters() | {"holdfast.sso.as_dict": as_dict})
    environment.tests.update(jinja_tests.TestModule().tests())
    results = [{"item": "c2", "rc": code, "stdout": "", "stderr": WARNING + "ERROR: Unable to connect"}]
    hosts: dict[str, t.Any] = {
        "c1": {"__sso_devices": {"results": results}},
        "c2": {"sso_fence_agent": "fence_redfish", "sso_fence_parameters": {"ip": "192.0.2.9", "pasword": CANARY}},
    }
    variables = yaml.safe_load((CLUSTER / "vars/main.yml").read_text(encoding="utf-8"))
    text = environment.from_string((CLUSTER / "templates" / template).read_text(encoding="utf-8")).render(
        ansible_play_hosts=["c1"], hostvars=hosts, _sso_secret_names=variables["_sso_secret_names"]
    )
    return [line for line in text.split("\n") if line]


def test_a_misspelt_fence_parameter_is_named() -> None:
    """The agent ignores it, and may answer without it."""
    assert render_lines("fence_ignored.j2", 0) == ["fence_redfish ignores pasword in sso_fence_parameters of c2: correct its name, or remove it"]


@pytest.mark.parametrize("template", ["fence_ignored.j2", "fence_faults.j2"])
def test_the_value_of_a_misspelt_fence_parameter_is_not_shown(template: str) -> None:
    (line,) = render_lines(template, 1)
    assert "pasword" in line
    assert CANARY not in line
