# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules history and history_info. The scenario store runs them against a real ssod."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

APPLICATION = "/v1/applications/payroll"
GATEWAY = f"{APPLICATION}/config/gateway"
TIME = "2026-11-23T12:00:00.000000Z"
ROLLBACK: dict[str, t.Any] = {"application": "payroll", "config": "gateway", "state": "rolled_back", "to_version": 1}
APPLICATION_ROLLBACK: dict[str, t.Any] = {"application": "payroll", "state": "rolled_back", "to_time": TIME}


def restored(action: str, **fields: t.Any) -> dict[str, t.Any]:
    entry = {"kind": "config", "name": "gateway", "restored": 1, "version": 2, "fields": ["password"], "left_out": [], "problem": None, "warning": None}
    return {**entry, "action": action, **fields}


def page(following: str | None = None, **fields: t.Any) -> dict[str, t.Any]:
    return {"changes": [], "problems": [], "entries": [], "next": following, **fields}


def change(number: int, **fields: t.Any) -> dict[str, t.Any]:
    where = {"time": TIME, "application": "payroll", "kind": "config", "name": "gateway", "caller": "user:anna", "server": "m1"}
    where |= {"written_back_at": None, "former_version": None}
    return {**where, "action": "change", "version": number, "restored": None, "fields": ["password"], "removed": [], **fields}


def history(state: str, written: dict[str, t.Any] | None) -> dict[str, t.Any]:
    version = {"version": 3, "state": state, "written": written, "deleted": None, "destroyed": None}
    return {"application": "payroll", "name": "gateway", "limits": {"versions": 2, "days": 30}, "versions": [version]}


def answer_once(ssod: FakeSsod, path: str, pages: dict[str | None, t.Any], afterwards: dict[str, t.Any]) -> None:
    """Answer with the page for the request's `after`, until a request that is no dry run has got the last page."""

    def answer(target: str, body: dict[str, t.Any]) -> t.Any:
        if ssod.state.get("restored"):
            return afterwards
        if "dry_run=true" not in target and body.get("after") == list(pages)[-1]:
            ssod.state["restored"] = True
        return pages[body.get("after")]

    ssod.overrides[f"POST {path}"] = answer


def test_an_entry_is_rolled_back_once(rig: Rig, ssod: FakeSsod) -> None:
    answer_once(ssod, f"{GATEWAY}/rollback", {None: restored("rollback", left_out=["port"], warning="the target stays")}, restored("none", fields=[]))
    predicted, result = rig.assert_idempotent("history", **ROLLBACK)
    assert predicted["diff"]["after"]["changes"] == result["changes"] == ["configuration gateway is rolled back to version 1: password"]
    assert "lacks their fields: port" in str(result["warnings"])
    assert "gateway: the target stays" in str(result["warnings"])
    assert ssod.calls[-1][2] == {"to": 1}


def test_a_mapping_is_undeleted_once(rig: Rig, ssod: FakeSsod) -> None:
    entry = restored("undelete", kind="mapping", name="user:alice")
    answer_once(ssod, f"{APPLICATION}/mappings/user%3Aalice/undelete", {None: entry}, {**entry, "action": "none"})
    _predicted, result = rig.assert_idempotent("history", application="payroll", principal="user:alice", state="undeleted")
    assert result["changes"] == ["mapping user:alice is undeleted as version 1: password"]


def test_destroy_warns_about_versions_with_the_same_password(rig: Rig, ssod: FakeSsod) -> None:
    destroyed = {"destroyed": [2], "same_values": [3], "same_pending_values": [7]}
    answer_once(ssod, f"{GATEWAY}/destroy", {None: destroyed}, {name: [] for name in destroyed})
    _predicted, result = rig.assert_idempotent("history", application="payroll", config="gateway", state="destroyed", versions=[1, 2])
    assert (result["changes"], result["same_values"]) == (["version 2 of gateway is destroyed"], [3])
    assert "masked values too: 3" in str(result["warnings"])
    assert "of gateway.next have one of the destroyed masked values too: 7" in str(result["warnings"])
    assert ssod.calls[-1][2] == {"versions": [1, 2]}


@pytest.mark.parametrize(
    ("verb", "options", "body"), [("rollback", APPLICATION_ROLLBACK, {"to": TIME}), ("undelete", {"application": "payroll", "state": "undeleted"}, {})]
)
def test_an_application_comes_back_page_by_page(rig: Rig, ssod: FakeSsod, verb: str, options: dict[str, t.Any], body: dict[str, t.Any]) -> None:
    pages = {None: page("a", changes=["it is enabled"]), "a": page("b"), "b": page(entries=[restored("delete", restored=None, fields=[])])}
    answer_once(ssod, f"{APPLICATION}/{verb}", pages, page())
    predicted, result = rig.assert_idempotent("history", **options)
    assert predicted["changes"] == result["changes"] == ["it is enabled", "configuration gateway is deleted"]
    assert [sent for _method, _target, sent in ssod.calls[:3]] == [body, {**body, "after": "a"}, {**body, "after": "b"}]


@pytest.mark.parametrize("check", [False, True])
def test_skipped_parts_fail_the_task_after_the_rest_is_back(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    skipped = restored("skip", name="bank", problem="version 1 has expired")
    pages = {None: page("a", problems=["a gap"]), "a": page("b", entries=[skipped]), "b": page(entries=[restored("rollback")])}
    answer_once(ssod, f"{APPLICATION}/rollback", pages, page())
    result = rig.run("history", check=check, **APPLICATION_ROLLBACK)
    assert (result["problem"], result["conditions"]) == ("rollback-incomplete", ["a gap", "configuration bank: version 1 has expired"])
    assert (result["changed"], result["changes"]) == (True, ["configuration gateway is rolled back to version 1: password"])


def test_a_refused_page_reports_what_has_changed_before(rig: Rig, ssod: FakeSsod) -> None:
    answer_once(ssod, f"{APPLICATION}/rollback", {None: page("a", changes=["it is enabled"]), "a": Problem(409, "version-conflict")}, page())
    result = rig.run("history", **APPLICATION_ROLLBACK)
    assert (result["problem"], result["changed"], result["changes"]) == ("version-conflict", True, ["it is enabled"])


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"config": "gateway", "state": "rolled_back"}, "needs to_version"),
        ({"config": "", "state": "rolled_back", "to_time": TIME}, "of an entry takes no to_time"),
        ({"state": "rolled_back", "to_version": 1, "to_time": TIME}, "of a whole application takes no to_version"),
        ({"state": "rolled_back"}, "needs to_time"),
        ({"state": "destroyed", "versions": [1]}, "needs config or principal"),
        ({"config": "gateway", "state": "destroyed"}, "needs versions"),
        ({"config": "gateway", "state": "undeleted", "versions": [1]}, "takes no versions"),
        ({"config": "gateway", "principal": "user:alice", "state": "undeleted"}, "mutually exclusive"),
    ],
)
def test_options_that_do_not_fit_are_refused(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], message: str) -> None:
    assert message in rig.run("history", application="payroll", **options)["msg"]
    assert ssod.calls == []


def test_info_lists_the_changes_of_all_pages(rig: Rig, ssod: FakeSsod) -> None:
    first, last = {"changes": [change(2)], "next": "17"}, {"changes": [change(1)], "next": None}
    ssod.overrides["GET /v1/changes"] = lambda target, _body: last if "after=17" in target else first
    assert rig.run("history_info", application="payroll", since=TIME)["changes"] == [change(2), change(1)]
    assert all("application=payroll&since=2026" in target for _method, target, _body in ssod.calls)


def test_info_lists_the_versions_of_an_entry(rig: Rig, ssod: FakeSsod) -> None:
    ssod.overrides[f"GET {GATEWAY}/history"] = answer = history("current", change(3))
    assert rig.run("history_info", application="payroll", config="gateway")["versions"] == answer["versions"]
    ssod.overrides[f"GET {GATEWAY}/history"] = Problem(404, "config-not-found")
    assert rig.run("history_info", application="payroll", config="gateway")["versions"] == []


def test_info_reads_an_old_version_without_masked_values(rig: Rig, ssod: FakeSsod) -> None:
    """Even if ssod sent them."""
    old = {"application": "payroll", "name": "gateway", "version": 1, "updated_at": "2026-11-23T12:00:00Z", "masked": ["password"]}
    properties = {"host": "old", "password": "canary-password"}
    ssod.overrides[f"GET {GATEWAY}/versions/1"] = {**old, "key_id": "", "cached_at": None, "expires": {}, "rank": None, "properties": properties}
    result = rig.run("history_info", application="payroll", config="gateway", version=1)
    assert result["config"]["properties"] == {"host": "old"}
    assert "canary-password" not in result.output
    assert "reveal" not in ssod.calls[0][1]
