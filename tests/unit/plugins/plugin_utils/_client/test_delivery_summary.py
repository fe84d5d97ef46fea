# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The end of the report of deliveries covers only the hosts that have answered, and calls no failure a success."""

from __future__ import annotations

import json

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.report import report_lines
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.final import make_report


def test_silent_server_without_a_row_is_named() -> None:
    hostvars = {
        "web1": {"__sso_client_deliveries": {"status": ""}},
        "m1": {"group_names": ["sso_servers"], "__sso_client_deliveries": {"status": ""}},
        "m2": {"group_names": ["sso_servers"], "__sso_client_deliveries": {"reachable": False}},
    }
    assert report_lines(hosts=list(hostvars), remaining=list(hostvars), hostvars=hostvars)[-1].endswith("from tasks: m2")


@pytest.mark.parametrize(
    ("is_site", "state", "units_down", "fails"),
    [
        (True, "unit-failed", ["a.service"], True),
        (True, "unit-failed", [], False),
        (True, "pending", ["a.service"], False),
        (False, "unit-failed", ["a.service"], False),
    ],
)
def test_site_fails_if_a_change_has_left_a_unit_down(is_site: bool, state: str, units_down: list[str], fails: bool) -> None:
    delivery = {"name": "/etc/a", "state": state, "versions": {}, "newest": {}, "detail": "a.service has failed", "units_down": units_down}
    hostvars = {"web1": {"__sso_client_deliveries": {"status": json.dumps({"is_running": True, "outage": "", "deliveries": [delivery]})}}}
    report = make_report(groups={}, hosts=["web1"], remaining=["web1"], hostvars=hostvars, site_parts=[""] * is_site, is_strict=False)
    assert report["errors"] == (["web1: /etc/a: a.service has failed"] if fails else [])


def test_revoked_client_without_deliveries_needs_attention() -> None:
    hostvars = {"web1": {"__sso_client_deliveries": {"status": "", "revocation": "the certificate of web1 has been revoked"}}}
    _heading, row, summary = report_lines(hosts=["web1"], remaining=["web1"], hostvars=hostvars)
    assert (row.split()[2], summary) == ("REVOKED", "NEED ATTENTION: web1")
