# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whose data a new database cluster keeps, and in which order its members restart."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._database.members import order_restarts, plan_data, running_errors

MEMBERS = ["n1", "n2", "n3"]


def hostvars(*states: str) -> dict[str, t.Any]:
    return {
        name: {"__sso_copy": {"stdout_lines": state.split()}, "__sso_in_cib": {"rc": 105}, "__sso_role": {"stdout": state.partition(" ")[0]}}
        for name, state in zip(MEMBERS, states, strict=True)
    }


@pytest.mark.parametrize(
    ("states", "origin", "with_databases"),
    [
        (("", "", ""), "n1", []),
        (("", "replicator", ""), "n2", []),
        (("standby databases", "replicator", "databases"), "n3", ["n3"]),
        (("databases", "databases", ""), "n1", ["n1", "n2"]),
    ],
)
def test_member_with_databases_is_copied_unless_it_is_a_standby(states: tuple[str, ...], origin: str, with_databases: list[str]) -> None:
    plan = plan_data(members=MEMBERS, hostvars=hostvars(*states))
    assert (plan["origin"], plan["with_databases"], plan["is_formed"]) == (origin, with_databases, False)


@pytest.mark.parametrize(("primary", "lowered"), [("primary restart", ""), ("primary restart lowered", "n1")])
def test_primary_restarts_last_unless_its_settings_were_lowered(primary: str, lowered: str) -> None:
    found = hostvars(primary, "streams", "streams restart lowered")
    assert (order_restarts(members=MEMBERS, hostvars=found), plan_data(members=MEMBERS, hostvars=found)["lowered"]) == (["n3", "n1"], lowered)


def test_other_port_and_member_on_standby_are_refused() -> None:
    def found(standby: str) -> dict[str, object]:
        pairs = f'<primitive><nvpair name="pgport" value="5432"/></primitive><nvpair name="standby" value="{standby}"/>'
        return {"__sso_in_cib": {"rc": 0, "stdout": f"<xpath-query>{pairs}</xpath-query>"}}

    hostvars = {"a": found("off"), "b": found("on"), "new": {"__sso_in_cib": {"rc": 105, "stdout": ""}}}
    assert running_errors(members=["a", "new"], hostvars=hostvars, port=5432) == []
    port, standby = running_errors(members=["a", "b"], hostvars=hostvars, port=5433)
    assert (port.endswith("set it to 5432"), standby.startswith("b is on standby")) == (True, True)
