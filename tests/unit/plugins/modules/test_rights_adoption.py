# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module rights_adoption."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

SERVERS = ["m1", "m2", "s1"]


def add_unsigned_row(ssod: FakeSsod, table: str, name: str, *grants: str) -> None:
    ssod.state["unsigned"].append({"table": table, "name": name, "cause": "unsigned", "grants": list(grants)})


def test_rights_of_all_pages_are_shown_in_full_and_values_are_counted(rig: Rig, ssod: FakeSsod) -> None:
    for name in ("ann", "bob", "eve"):
        add_unsigned_row(ssod, "mapping", f"payroll/user:{name}")
    add_unsigned_row(ssod, "application", "payroll", "administrator user:ann", "user group:billing")
    add_unsigned_row(ssod, "config", "payroll/in")
    predicted, result = rig.assert_idempotent("rights_adoption", servers=SERVERS)
    assert predicted["adoption"] == result["adoption"]
    assert result["adoption"]["lines"] == ["application payroll (unsigned): administrator user:ann, user group:billing", "configs: 1", "mappings: 3"]
    assert "user:eve" not in rig.output


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("is_listed", [False, True])
def test_a_server_outside_the_inventory_stops_the_adoption(rig: Rig, ssod: FakeSsod, check: bool, is_listed: bool) -> None:
    """The database may show it in the list of servers, or only among the rows to adopt."""
    add_unsigned_row(ssod, "application", "payroll")
    if is_listed:
        ssod.enrol("db1", "db1:7443", False)
    else:
        add_unsigned_row(ssod, "server", "db1")
    result = rig.run("rights_adoption", check=check, servers=SERVERS)
    assert "does not name: db1. Nothing was adopted" in result["msg"]
    assert ssod.write_requests() == []
