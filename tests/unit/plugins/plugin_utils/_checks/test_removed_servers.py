# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No run sets up a server that was removed, or a new machine under the name of an enrolled one."""

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.removed_servers import rebuilt_server_errors, removed_server_errors


@pytest.mark.parametrize(
    ("change", "refused_by"),
    [
        ({}, {"site", "restore"}),
        ({"own_ledger": {"e1": {}}}, set()),
        ({"has_audit_log": False}, {"restore"}),
        ({"enrolled": [{"name": "m1"}]}, {"restore"}),
    ],
)
def test_no_run_sets_up_a_removed_server(change: dict[str, t.Any], refused_by: set[str]) -> None:
    case: dict[str, t.Any] = {"own_ledger": {}, "has_audit_log": True, "enrolled": None, **change}
    removed = {"host": {"ledger": {"environments": case["own_ledger"]}, "has_audit_log": case["has_audit_log"]}}
    other = {"host": {"ledger": {"environments": {"e1": {"removed": ["m1"]}}}}, "servers": case["enrolled"]}
    servers: dict[str, t.Any] = {"m1": removed, "m2": other, "off": {}}
    for run in ("site", "restore"):
        errors = removed_server_errors(states=list(servers.values()), servers=servers, is_restoring=run == "restore")
        assert bool(errors) == (run in refused_by)


@pytest.mark.parametrize(
    ("name", "has_key", "ledger", "is_refused"), [("s1", False, {}, True), ("s2", False, {}, False), ("s1", True, {}, False), ("s1", False, {"e1": {}}, False)]
)
def test_new_machine_takes_no_name_of_an_enrolled_server(name: str, has_key: bool, ledger: dict[str, t.Any], is_refused: bool) -> None:
    servers: dict[str, t.Any] = {name: {"host": {"has_key": has_key, "ledger": {"environments": ledger}}}, "off": {}}
    errors = rebuilt_server_errors(states=[{"servers": [{"name": "s1"}, {"name": "off"}]}], servers=servers)
    assert [f"sso_removed_server={name}" in each for each in errors] == [True] * is_refused
