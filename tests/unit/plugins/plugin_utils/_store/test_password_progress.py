# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pending value becomes current only after a login with a test that can fail."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password_progress import Progress


def describe(**fields: t.Any) -> dict[str, t.Any]:
    return Progress(entry="a/db", files={}, **fields).describe()


@pytest.mark.parametrize(
    ("errors", "discards", "heading"),
    [
        ({"current": "", "apply": "", "new": ""}, False, ""),
        ({"earlier": "", "wrong": "denied"}, False, ""),
        ({"old": ""}, True, ""),
        ({"current": "denied"}, False, "does not log in, and nothing was changed"),
        ({"earlier": "", "wrong": ""}, False, "stays pending"),
        ({"apply": "too weak", "old": ""}, False, "is not complete"),
        ({"apply": "", "new": "denied", "old": "denied"}, False, "is not complete"),
        ({"old": "denied"}, True, "is not complete"),
    ],
)
def test_attempts_decide_whether_the_last_step_may_follow(errors: dict[str, str], discards: bool, heading: str) -> None:
    refusal = describe(errors=errors, discards=discards)["refusal"]
    assert refusal["heading"].endswith(heading) and bool(refusal["reasons"]) == bool(heading)


@pytest.mark.parametrize(
    ("fields", "steps"),
    [
        ({}, "is_due must_test_current must_apply"),
        ({"hosts": ["web1"], "accounts": ["a", "b"], "tests_current": False}, "is_due waits_for_other_account must_check_fit must_apply confirms_deliveries"),
        ({"is_pending": True, "was_pending": True, "errors": {"earlier": ""}}, "is_due may_be_in_target logs_in"),
        ({"is_pending": True, "was_pending": True, "discards": True, "hosts": ["web1"], "accounts": ["a", "b"]}, "is_due"),
        ({"is_pending": True, "errors": {"apply": "too weak"}}, "is_due must_apply"),
        ({"is_pending": True, "errors": {"apply": "", "new": ""}}, "is_due logs_in is_applied"),
    ],
)
def test_only_the_steps_that_are_needed_follow(fields: dict[str, t.Any], steps: str) -> None:
    assert [name for name, each in describe(**fields).items() if each is True and name not in Progress.__dataclass_fields__] == steps.split()


@pytest.mark.parametrize("fields", [{"check_mode": True, "is_pending": True}, {"discards": True}])
def test_check_mode_and_a_discard_without_a_pending_value_do_nothing(fields: dict[str, bool]) -> None:
    described = describe(hosts=["web1"], **fields)
    assert (described["is_due"], described["confirms_deliveries"]) == (False, False)
