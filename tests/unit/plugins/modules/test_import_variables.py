# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module _import_variables declares and stores values, and overwrites none unless it is told to."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-password-91be"
IMPORT: dict[str, t.Any] = {"application": "billing", "user": "certificate:laptop", "configs": {"main": {"password": CANARY}}}


@pytest.fixture
def billing(ssod: FakeSsod) -> None:
    fields = [{"name": "host", "masked": False}, {"name": "token", "masked": True}]
    ssod.generate()
    ssod.put_application("billing", body={"enabled": True, "contact": "them", "users": ["group:billing"], "fields": fields})
    ssod.put_config("billing", "main", {"properties": {"token": "theirs"}}, dry_run=False)


def test_new_application_has_masked_fields_and_the_user_of_the_lookups(rig: Rig, ssod: FakeSsod) -> None:
    ssod.generate()
    predicted, result = rig.assert_idempotent("_import_variables", **IMPORT)
    application = ssod.get_application("billing")
    assert (application["enabled"], application["users"], application["fields"][0]["masked"]) == (True, ["certificate:laptop"], True)
    assert predicted["diff"] == result["diff"] == {"before": {"main": []}, "after": {"main": ["password (added)"]}}
    assert CANARY not in rig.output


@pytest.mark.usefixtures("billing")
def test_existing_application_keeps_its_users_and_values(rig: Rig, ssod: FakeSsod) -> None:
    rig.assert_idempotent("_import_variables", **IMPORT)
    assert (ssod.get_application("billing")["users"], ssod.get_application("billing")["contact"]) == (["group:billing"], "them")
    assert ssod.state["configs"]["billing", "main"]["properties"] == {"token": "theirs", "password": CANARY}


@pytest.mark.usefixtures("billing")
def test_other_value_is_overwritten_only_on_request(rig: Rig, ssod: FakeSsod) -> None:
    options = {**IMPORT, "configs": {"main.web1": {"new": CANARY}, "main": {"token": CANARY}}}
    assert "billing/main has other values in token" in rig.run("_import_variables", **options)["msg"]
    assert ssod.write_requests() == []
    rig.assert_idempotent("_import_variables", **options, overwrite=True)
    assert CANARY not in rig.output


@pytest.mark.usefixtures("billing")
def test_no_value_goes_into_a_field_that_is_not_masked(rig: Rig) -> None:
    assert "would be shown: host" in rig.run("_import_variables", **{**IMPORT, "configs": {"main": {"host": CANARY}}})["msg"]
