# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which units of a member start, stop or reload."""

from __future__ import annotations

import dataclasses

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.units import has_old_settings, plan_start

NO_CLIENT = "stopped corosync-qdevice"
STOPPED = ["stopped corosync", NO_CLIENT, "stopped pacemaker", "outdated", "renewed", "unguarded"]
CLIENT_STATUS = "QNetd host:\t\t192.0.2.9:5403\nHB interval:\t\t1000ms\nVQ vote timer interval:\t500ms\nSync HB interval:\t2400ms\n"


@pytest.mark.parametrize(
    ("lines", "has_device", "check_mode", "expected"),
    [
        ([], True, False, "runs_afterwards"),
        ([NO_CLIENT], False, False, "runs_afterwards"),
        ([NO_CLIENT, "unguarded"], False, True, "runs_afterwards"),
        (STOPPED, True, False, "starts_corosync starts_guard starts_client starts_pacemaker has_work runs_afterwards"),
        (STOPPED, False, True, "starts_corosync starts_pacemaker has_work"),
        (["outdated"], False, False, "stops_client reloads_corosync has_work runs_afterwards"),
        (["renewed", "stray"], True, False, "runs_afterwards has_new_certificate has_stray_note"),
    ],
)
def test_only_what_differs_is_started_or_reloaded(lines: list[str], has_device: bool, check_mode: bool, expected: str) -> None:
    plan = dataclasses.asdict(plan_start(lines, has_device=has_device, check_mode=check_mode))
    assert [name for name, is_set in plan.items() if is_set] == expected.split()


@pytest.mark.parametrize(
    ("status", "address", "timeout", "is_old"),
    [
        (CLIENT_STATUS, "192.0.2.9", 1250, False),
        (CLIENT_STATUS, "192.0.2.", 1250, True),
        (CLIENT_STATUS, "192.0.2.9", 3000, True),
        ("", "192.0.2.9", 1250, True),
    ],
)
def test_client_restarts_for_another_device_or_timeout(status: str, address: str, timeout: int, is_old: bool) -> None:
    assert has_old_settings(status, address=address, timeout=timeout) == is_old
