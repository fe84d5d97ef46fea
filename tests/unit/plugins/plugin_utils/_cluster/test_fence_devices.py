# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role cluster says about the answers of fence agents."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import judge_fence_devices

CANARY = "canary-31fe"
# From fence_redfish of Debian 12.
WARNING = f"2026-01-02 03:04:05,678 WARNING: Parse error: Ignoring unknown option 'pasword={CANARY}'\n\n"


def judge(code: int) -> dict[str, list[str]]:
    """After c1 has asked the fence device of c2."""
    results = [{"item": "c2", "rc": code, "stdout": "", "stderr": WARNING + "ERROR: Unable to connect"}]
    hosts: dict[str, t.Any] = {
        "c1": {"__sso_devices": {"answers": results}},
        "c2": {"sso_fence_agent": "fence_redfish", "sso_fence_parameters": {"ip": "192.0.2.9", "pasword": CANARY}},
    }
    return judge_fence_devices(hosts=["c1"], hostvars=hosts)


def test_a_misspelt_fence_parameter_is_named() -> None:
    """The agent ignores it, and may answer without it."""
    assert judge(0)["ignored"] == ["fence_redfish ignores pasword in sso_fence_parameters of c2: correct its name, or remove it"]


@pytest.mark.parametrize("part", ["ignored", "errors"])
def test_the_value_of_a_misspelt_fence_parameter_is_not_shown(part: str) -> None:
    (line,) = judge(1)[part]
    assert "pasword" in line
    assert CANARY not in line
