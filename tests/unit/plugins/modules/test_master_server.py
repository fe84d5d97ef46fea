# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules master_server and master_server_info."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


def test_a_standby_is_promoted_once(rig: Rig, ssod: FakeSsod) -> None:
    """The expected epoch applies only to the promotion, and not to later runs."""
    ssod.mastership = "passive"
    ssod.state["master"] = "m9"
    predicted, result = rig.assert_idempotent("master_server", state="active", expected_epoch=3)
    assert (
        predicted["diff"]
        == result["diff"]
        == {
            "before": {"state": "inactive", "master": "m9", "epoch": 3},
            "after": {"state": "active", "master": "m1", "epoch": 4},
        }
    )
    assert result["master"]["mastership"] == "active"


def test_repair_by_the_active_master_is_a_change_without_a_new_epoch(rig: Rig, ssod: FakeSsod) -> None:
    ssod.overrides["POST /v1/master/activate"] = {"changed": True, "master": "m1", "epoch": 3, "servers": []}
    predicted = rig.run("master_server", check=True, state="active")
    assert (predicted["changed"], predicted["master"]["epoch"]) == (True, 3)


def test_a_master_steps_down_once(rig: Rig, ssod: FakeSsod) -> None:
    predicted, result = rig.assert_idempotent("master_server", state="inactive")
    assert predicted["diff"] == result["diff"]
    assert result["diff"]["after"] == {"state": "inactive", "master": None, "epoch": 4}


def test_promotion_sends_only_necessary_requests(rig: Rig, ssod: FakeSsod) -> None:
    """They read the current state, promote the server, and read the new state. In an incident, nothing else is sent."""
    ssod.mastership = "passive"
    assert rig.run("master_server", state="active").changed
    assert [(method, target) for method, target, _body in ssod.calls] == [
        ("GET", "/v1/master"),
        ("POST", "/v1/master/activate"),
        ("GET", "/v1/master"),
    ]
    assert ssod.calls[1][2] == {"dry_run": False}


def test_dry_run_can_ignore_conditions_that_a_restore_fulfils(rig: Rig, ssod: FakeSsod) -> None:
    """A dry run can ignore conditions that a restore will fulfil. ssod decides which conditions these are."""
    ssod.mastership = "passive"
    assert rig.run("master_server", check=True, state="active", after_restore=True).changed
    assert ssod.calls[1][2] == {"dry_run": True, "after_restore": True}


def test_an_unexpected_epoch_is_refused(rig: Rig, ssod: FakeSsod) -> None:
    """If two promotions start at the same time, only one succeeds."""
    ssod.mastership = "passive"
    result = rig.run("master_server", state="active", expected_epoch=2)
    assert result["problem"] == "activation-refused"
    assert result["conditions"] == ["epoch 2 was expected; the database is at epoch 3"]


@pytest.mark.parametrize("check", [False, True])
def test_a_refusal_lists_every_condition(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """Check mode fails with the same conditions as the promotion."""
    ssod.mastership = "passive"
    conditions = ["m1 holds no keyring", "m1 may not become master", "the database is at epoch 7"]
    ssod.overrides["POST /v1/master/activate"] = Problem(409, "activation-refused", "m1 cannot become the master", conditions)
    result = rig.run("master_server", check=check, state="active")
    assert result.failed
    assert result["problem"] == "activation-refused"
    assert result["conditions"] == conditions
    assert result["msg"] == (
        "m1 cannot become the master. (1) m1 holds no keyring. (2) m1 may not become master. (3) the database is at epoch 7. Next: mend activation-refused."
    )


@pytest.mark.parametrize("mastership", ["active", "passive", "unconfirmed"])
@pytest.mark.parametrize(("state", "act"), [("active", "activate"), ("inactive", "deactivate")])
def test_module_does_not_trust_the_last_known_mastership(rig: Rig, ssod: FakeSsod, mastership: str, state: str, act: str) -> None:
    """A master that was paused may still consider itself the master. So the module always asks ssod, which reads the database."""
    ssod.mastership = mastership
    rig.run("master_server", state=state)
    assert ("POST", f"/v1/master/{act}", {"dry_run": False}) in ssod.calls


def test_info_result_can_be_passed_back_to_the_module(rig: Rig, ssod: FakeSsod) -> None:
    """The state and the epoch can be passed back to the module."""
    info = rig.run("master_server_info")["master"]
    assert (info["state"], info["master"], info["epoch"]) == ("active", "m1", 3)
    assert not rig.run("master_server", state=info["state"], expected_epoch=info["epoch"]).changed
    ssod.mastership = "unconfirmed"
    assert rig.run("master_server_info")["master"]["state"] == "inactive"
