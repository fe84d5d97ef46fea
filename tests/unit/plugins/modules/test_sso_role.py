# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules sso_role and sso_role_info."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


@pytest.mark.parametrize("members", [["user:eve", "group:audit"], ["user:eve"], []])
def test_given_members_replace_the_whole_list(rig: Rig, members: list[str]) -> None:
    """An empty list removes all members."""
    predicted, result = rig.assert_idempotent("sso_role", role="sso_auditor", members=members)
    assert predicted["role"] == result["role"] == {"role": "sso_auditor", "members": sorted(members), "configured": []}
    assert result["diff"]["before"]["members"] == ["group:audit"]


@pytest.mark.parametrize(("text", "members"), [("user:a, group:b", ["group:b", "user:a"]), ("user:a,", ["user:a"]), ("", [])])
def test_text_is_a_list_without_the_spaces_after_its_commas(rig: Rig, text: str, members: list[str]) -> None:
    """Text comes from -e and from INI inventories, and roles read it in the same way."""
    assert rig.run("sso_role", role="sso_auditor", members=text)["role"]["members"] == members


@pytest.mark.parametrize(("module", "check", "expected"), [("sso_role", False, True), ("sso_role", True, False), ("sso_role_info", False, False)])
def test_only_a_real_run_needs_the_replica_for_its_ok(rig: Rig, ssod: FakeSsod, module: str, check: bool, expected: bool) -> None:
    options = {"members": ["group:audit"]} if module == "sso_role" else {}
    assert not rig.run(module, check=check, role="sso_auditor", **options).changed
    assert ssod.needs_replica == expected


def test_reordered_members_are_not_a_change(rig: Rig) -> None:
    """The same is true for a member that is given twice."""
    rig.run("sso_role", role="sso_auditor", members=["user:a", "user:b"])
    assert not rig.run("sso_role", role="sso_auditor", members=["user:b", "user:a", "user:b"]).changed


@pytest.mark.parametrize("check", [False, True])
def test_change_that_locks_out_the_caller_is_refused(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """Check mode fails too, because the daemon sees which user sends the request."""
    ssod.overrides["PUT /v1/roles/sso_administrator"] = Problem(409, "would-lock-out")
    result = rig.run("sso_role", check=check, role="sso_administrator", members=["user:a"])
    assert result["problem"] == "would-lock-out"


def test_info_result_can_be_passed_back_to_the_module(rig: Rig) -> None:
    """This changes nothing. The result has one role or all of them."""
    roles = rig.run("sso_role_info")["roles"]
    assert [each["role"] for each in roles] == ["sso_administrator", "sso_affiliate_administrator", "sso_auditor"]
    assert roles[0]["configured"] == ["group:sso-admins"]
    for each in roles:
        assert rig.run("sso_role_info", role=each["role"])["roles"] == [each]
        assert not rig.run("sso_role", role=each["role"], members=each["members"]).changed
