# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last line of the report of deliveries covers only the hosts that have answered."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._client.report import report_lines


def test_silent_server_without_a_row_is_named() -> None:
    hostvars = {
        "web1": {"__sso_client_deliveries": {"status": ""}},
        "m1": {"group_names": ["sso_servers"], "__sso_client_deliveries": {"status": ""}},
        "m2": {"group_names": ["sso_servers"], "__sso_client_deliveries": {"reachable": False}},
    }
    assert report_lines(hosts=list(hostvars), remaining=list(hostvars), hostvars=hostvars)[-1].endswith("from tasks: m2")
