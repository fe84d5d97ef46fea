# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules application and application_info."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

PAYROLL: dict[str, t.Any] = {
    "name": "payroll",
    "description": "Payroll",
    "enabled": True,
    "administrators": ["group:admins", "certificate:batch7"],
    "users": ["group:payroll"],
    "fields": [{"name": "host"}, {"name": "password", "masked": True}],
}


@pytest.fixture
def payroll(rig: Rig, ssod: FakeSsod) -> None:
    """An existing application."""
    assert rig.run("application", **PAYROLL).changed
    ssod.calls.clear()


def test_an_application_is_created_once(rig: Rig, ssod: FakeSsod) -> None:
    """Options that are not given get their defaults."""
    predicted, result = rig.assert_idempotent("application", **PAYROLL)
    assert predicted["application"] == {**result["application"], "version": 0}
    assert result["application"]["version"] == 1
    assert result["application"]["type"] == "config_store"
    assert result["application"]["fields"] == [
        {"name": "host", "masked": False, "label": ""},
        {"name": "password", "masked": True, "label": ""},
    ]
    assert "it is created" in predicted["plan"]["changes"]
    assert result["diff"]["before"] == {"name": "payroll", "state": "absent"}
    put = next(body for method, _target, body in ssod.calls if method == "PUT")
    assert put["if_version"] == 0


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize(
    "changes",
    [
        {"description": ""},
        {"enabled": False},
        {"users": []},
        {"type": "group"},
        {"flags": {"ticket_timeout": 60}},
        {"history": {"days": 90}},
        {"administrators": ["group:admins"]},
        {"fields": [{"name": "host"}, {"name": "password", "masked": False}]},
        {"fields": [{"name": "host"}, {"name": "password", "masked": True}, {"name": "port"}]},
        {"fields": [{"name": "host", "label": "Host"}, {"name": "password", "masked": True}]},
        {"fields": [{"name": "password", "masked": True}, {"name": "host"}]},
    ],
)
def test_unset_options_are_kept(rig: Rig, ssod: FakeSsod, changes: dict[str, t.Any]) -> None:
    """An empty value is also a change. The module sends the version that it has read, so that ssod can refuse to overwrite a newer one."""
    before = ssod.state["applications"]["payroll"]
    _predicted, result = rig.assert_idempotent("application", name="payroll", **changes)
    kept = {"description", "contact", "enabled", "administrators", "users", "fields", "type", "flags", "history"} - set(changes)
    assert {name: result["application"][name] for name in kept} == {name: before[name] for name in kept}
    assert result["application"]["version"] == 2
    put = next(body for method, _target, body in ssod.calls if method == "PUT")
    assert put["if_version"] == 1


@pytest.mark.usefixtures("payroll")
def test_history_limit_of_zero_is_set_and_the_other_limit_stays(rig: Rig) -> None:
    predicted, result = rig.assert_idempotent("application", name="payroll", history={"versions": 0})
    assert predicted["diff"]["before"]["history"] == {"versions": 10, "days": 30}
    assert predicted["diff"]["after"]["history"] == result["application"]["history"] == {"versions": 0, "days": 30}
    assert rig.run("application_info", name="payroll")["applications"][0]["history"] == {"versions": 0, "days": 30}


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize("options", [{}, {"history": {}}])
def test_history_is_not_sent_unless_a_limit_is_given(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    assert rig.run("application", name="payroll", description="Salaries", **options).changed
    assert {"history" in body for method, _target, body in ssod.calls if method == "PUT"} == {False}


@pytest.mark.usefixtures("payroll")
def test_reordered_principals_are_not_a_change(rig: Rig) -> None:
    """Only the order of fields matters."""
    assert not rig.run("application", name="payroll", administrators=["certificate:batch7", "group:admins"]).changed


def test_new_application_is_disabled_by_default(rig: Rig) -> None:
    """Otherwise, people could get access by mistake. An application that nobody may use cannot be enabled."""
    assert rig.run("application", name="new", fields=[])["application"]["enabled"] is False
    for check in (True, False):
        result = rig.run("application", check=check, name="new", enabled=True)
        assert (result["problem"], result["conditions"]) == ("application-incomplete", ["nobody may use it"])


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize("change", [{"fields": [{"name": "password", "masked": True}]}, {"type": "individual"}])
def test_change_that_deletes_stored_data_must_be_confirmed(rig: Rig, ssod: FakeSsod, change: dict[str, t.Any]) -> None:
    """Without `data_loss: accept`, the module refuses the change, in check mode too. The message says what would be lost."""
    ssod.state["configs"]["payroll", "gateway"] = {"properties": {"host": "h"}, "version": 4}
    for check in (True, False):
        outcome = rig.run("application", check=check, name="payroll", **change)
        assert outcome["problem"] == "data-loss"
        assert len(outcome["conditions"]) == 1
    assert ssod.state["applications"]["payroll"]["version"] == 1
    predicted = rig.run("application", check=True, name="payroll", data_loss="accept", **change)
    result = rig.run("application", name="payroll", data_loss="accept", **change)
    assert predicted["plan"] == result["plan"]
    assert len(result["plan"]["destroys"]) == 1


@pytest.mark.usefixtures("payroll")
def test_an_application_is_deleted_once(rig: Rig, ssod: FakeSsod) -> None:
    _predicted, result = rig.assert_idempotent("application", name="payroll", state="absent")
    assert result["application"] == {"name": "payroll", "state": "absent"}
    assert ssod.state["applications"] == {}


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize("check", [False, True])
def test_an_application_with_configuration_is_not_deleted(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """The deletion is refused by default, in check mode too."""
    ssod.state["configs"]["payroll", "gateway"] = {"properties": {"host": "h"}, "version": 4}
    result = rig.run("application", check=check, name="payroll", state="absent")
    assert result["problem"] == "application-in-use"
    assert ssod.write_requests() == []


@pytest.mark.usefixtures("payroll")
def test_confirmed_deletion_includes_the_configuration(rig: Rig, ssod: FakeSsod) -> None:
    """`data_loss: accept` confirms it."""
    ssod.state["configs"]["payroll", "gateway"] = {"properties": {"host": "h"}, "version": 4}
    rig.assert_idempotent("application", name="payroll", state="absent", data_loss="accept")
    assert ssod.state["configs"] == {}


@pytest.mark.usefixtures("payroll")
def test_version_conflict_fails_the_task(rig: Rig, ssod: FakeSsod) -> None:
    """Somebody else has changed the application after the module read it. Their change stays, and the task can be run again."""
    read = ssod.state["applications"]["payroll"]
    theirs = ssod.state["applications"]["payroll"] = {**read, "description": "theirs", "version": 2}
    ssod.overrides["GET /v1/applications/payroll"] = read
    assert rig.run("application", name="payroll", enabled=False)["problem"] == "version-conflict"
    assert ssod.state["applications"]["payroll"] == theirs
    ssod.overrides.clear()
    assert rig.run("application", name="payroll", enabled=False)["application"]["description"] == "theirs"


def test_forbidden_application_does_not_count_as_absent(rig: Rig, ssod: FakeSsod) -> None:
    """If the caller may not read an application, the module does not try to create it."""
    ssod.overrides["GET /v1/applications/payroll"] = Problem(403, "forbidden")
    assert rig.run("application", **PAYROLL)["problem"] == "forbidden"
    assert ssod.write_requests() == []


@pytest.mark.usefixtures("payroll")
def test_info_result_can_be_passed_back_to_the_module(rig: Rig) -> None:
    """This changes nothing. The result has one application or all of them."""
    for options in ({}, {"name": "payroll"}):
        (info,) = rig.run("application_info", **options)["applications"]
        del info["version"]
        assert not rig.run("application", **info).changed
    assert rig.run("application_info", name="none")["applications"] == []


@pytest.mark.usefixtures("payroll")
def test_added_and_removed_users_leave_the_others(rig: Rig, ssod: FakeSsod) -> None:
    _predicted, result = rig.assert_idempotent("application", name="payroll", add_users=["certificate:Web1", "certificate:web*"])
    assert result["application"]["users"] == ["group:payroll", "certificate:Web1", "certificate:web*"]
    assert "a * is no pattern, so this grants no access: certificate:web*" in str(result["warnings"])
    ssod.calls.clear()
    _predicted, result = rig.assert_idempotent("application", name="payroll", remove_users=["certificate:web1", "user:absent"])
    assert result["application"]["users"] == ["group:payroll", "certificate:web*"]
    assert "these lose payroll: certificate:web*" in str(rig.run("application", name="payroll", users=["group:payroll"])["warnings"])


def test_users_are_not_added_to_a_misspelt_application(rig: Rig) -> None:
    assert "there is no application payrol" in rig.run("application", name="payrol", add_users=["certificate:web1"])["msg"]
    assert "expects an earlier task" in str(rig.run("application", check=True, name="payrol", add_users=["certificate:web1"])["warnings"])


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize("options", [{"remove_users": ["web1"]}, {"remove_users": ["certificate:*"]}, {"remove_users": ["user:a"], "state": "absent"}])
def test_removal_that_would_do_something_else_is_refused(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    assert (rig.run("application", name="payroll", **options)["problem"], ssod.write_requests()) == ("invalid-value", [])


def test_field_without_masked_keeps_its_mask_or_gets_it_from_its_name(rig: Rig, ssod: FakeSsod) -> None:
    rig.run("application", name="shop", fields=[{"name": "url", "masked": True}, {"name": "key", "masked": False}])
    fields = [{"name": "url"}, {"name": "key"}, {"name": "port"}, {"name": "api_token"}, {"name": "token_url", "masked": False}]
    ssod.calls.clear()
    rig.assert_idempotent("application", name="shop", fields=fields)
    assert [each["name"] for each in ssod.state["applications"]["shop"]["fields"] if each["masked"]] == ["url", "api_token"]
