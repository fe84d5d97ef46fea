# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run must know which deliveries it removes, which units it waits for, and which ones it has broken."""

from __future__ import annotations

import json

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import Request, list_broken, list_pending, list_removed


def document(names: str) -> str:
    return json.dumps({"deliveries": [{"name": name} for name in names]}) if names else ""


@pytest.mark.parametrize(("before", "after", "removed"), [("", "a", ""), ("a", "a", ""), ("ab", "bc", "a"), ("ab", "", "ab")])
def test_only_deliveries_that_the_new_plan_lacks_are_removed(before: str, after: str, removed: str) -> None:
    assert list_removed(document(before), document(after)) == set(removed)


@pytest.mark.parametrize(("is_running", "pending"), [(True, ["a: watching"]), (False, [])])
def test_stopped_service_holds_up_no_removal(is_running: bool, pending: list[str]) -> None:
    status = {"is_running": is_running, "deliveries": [{"name": "a", "state": "pending", "detail": "watching"}]}
    assert list_pending(json.dumps(status), {"a"}) == pending


def test_stopped_unit_holds_up_no_removal() -> None:
    status = {"is_running": True, "deliveries": [{"name": "a", "state": "pending", "detail": "", "verdict": "stopped"}]}
    assert list_pending(json.dumps(status), {"a"}) == []


def test_task_is_blamed_only_for_its_own_units_that_worked_before_it() -> None:
    found = [{"name": "own", "units_down": ["a"]}, {"name": "down before", "units_down": ["b"]}, {"name": "other", "units_down": ["c"]}, {"name": "old"}]
    request = Request("", "", "", {}, (), {}, ["own", "down before", "old"], 120, units_down=["b"])
    assert list_broken(json.dumps({"deliveries": found}), request) == found[:1]
