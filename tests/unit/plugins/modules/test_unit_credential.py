# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules unit_credential and unit_credential_info."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

KEY_OPTIONS: dict[str, t.Any] = {"application": "payroll", "unit": "sftp@.service", "credential": "password"}
GRANT: dict[str, t.Any] = {**KEY_OPTIONS, "config": "gateway", "field": "password"}


@pytest.fixture
def payroll(ssod: FakeSsod) -> None:
    """An application with one field."""
    ssod.put_application("payroll", body={"description": "", "fields": [{"name": "password", "masked": True}]})


@pytest.mark.usefixtures("payroll")
def test_grant_is_created_changed_and_removed_once(rig: Rig, ssod: FakeSsod) -> None:
    for options, state in ((GRANT, "present"), ({**GRANT, "config": "other"}, "present"), ({**KEY_OPTIONS, "state": "absent"}, "absent")):
        ssod.calls.clear()
        predicted, result = rig.assert_idempotent("unit_credential", **options)
        assert predicted["unit_credential"] == result["unit_credential"] == {**options, "state": state}
    assert ssod.state["unit_credentials"] == {}


@pytest.mark.usefixtures("payroll")
def test_check_mode_refuses_an_undeclared_field(rig: Rig) -> None:
    """The daemon refuses a field that is not declared."""
    result = rig.run("unit_credential", check=True, **{**GRANT, "field": "pin"})
    assert result["problem"] == "invalid-value"


def test_an_absent_application_is_an_error_except_in_check_mode(rig: Rig) -> None:
    """In check mode, an earlier task may have only predicted the application. So the module only warns."""
    predicted = rig.run("unit_credential", check=True, **GRANT)
    assert predicted.changed
    assert "payroll is absent" in predicted.output
    assert rig.run("unit_credential", **GRANT)["problem"] == "application-not-found"
    assert not rig.run("unit_credential", **KEY_OPTIONS, state="absent").changed


@pytest.mark.usefixtures("payroll")
def test_info_result_can_be_passed_back_to_the_module(rig: Rig) -> None:
    """Each grant has the form of the module's options. An absent application has no grants."""
    rig.run("unit_credential", **GRANT)
    (info,) = rig.run("unit_credential_info", application="payroll")["unit_credentials"]
    assert not rig.run("unit_credential", **info).changed
    assert rig.run("unit_credential_info", application="none")["unit_credentials"] == []
