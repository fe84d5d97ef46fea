# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A promotion signs no forged enrolment, and never overrules another promotion."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion import steps
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import PromotionPreflight
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan, plan_promotion


def plan_with(**changes: t.Any) -> PromotionPlan:
    """By default, s1 replaces the lost master m1."""
    return dataclasses.replace(plan_promotion(PromotionPreflight("s1", {"sso_standbys": ["s1"]}, info()), check_mode=False), **changes)


def info(master: str | None = "m1", epoch: int = 3, *, signed: bool | None = True, removed: bool = False) -> dict[str, t.Any]:
    return {
        "server": {"removed": removed, "key_id": "ab"},
        "environment": {"master": master, "epoch": epoch},
        "servers": [{"name": "s1", "signed": signed}],
    }


@pytest.mark.parametrize(
    ("found", "is_signed"),
    [
        (info(), True),
        (info(signed=False), False),
        (info(signed=None), False),
        (info(removed=True), False),
        (info() | {"servers": []}, False),
        (info() | {"servers": None, "environment": None}, False),
    ],
)
def test_only_a_verified_enrolment_is_signed_as_a_standbys(found: dict[str, t.Any], is_signed: bool) -> None:
    assert (steps.enrolment_errors(host="s1", info=found, dry_run={"master": {}}) == []) is is_signed


def test_server_that_cannot_seal_is_not_enrolled_as_a_standby() -> None:
    assert "no token" in steps.enrolment_errors(host="s1", info=info(), dry_run={"conditions": ["no token"]})


@pytest.mark.parametrize(
    ("step_down", "found", "epoch"),
    [
        pytest.param({"skipped": True}, {}, 3, id="the master is lost"),
        pytest.param({"changed": True, "master": {"epoch": 4}}, {}, 4, id="this run has stepped it down"),
        pytest.param({"failed": True}, info(None, 4), 4, id="the answer was lost"),
        pytest.param({"changed": False, "master": {"epoch": 5}}, info("m2", 5), 3, id="another run has finished"),
    ],
)
def test_activation_expects_no_epoch_of_another_new_master(step_down: dict[str, t.Any], found: dict[str, t.Any], epoch: int) -> None:
    assert steps.expected_epoch(planned=3, step_down=step_down, info=found) == epoch


@pytest.mark.parametrize(
    ("found", "last"), [(info("m2", 5), "m2 has just become the master"), (info(None, 4), "-e sso_new_master=m1"), (info(), "disk full"), ({}, "disk full")]
)
def test_failed_activation_says_who_the_master_is(found: dict[str, t.Any], last: str) -> None:
    assert last in steps.activation_errors(plan=plan_with(), activation={"msg": "disk full"}, info=found)[-1]


@pytest.mark.parametrize("found", [{}, {"environment": None}], ids=["ssod does not answer", "the database does not answer"])
def test_failed_activation_after_a_step_down_warns_that_nobody_may_be_the_master(found: dict[str, t.Any]) -> None:
    assert "m1 may have stepped down" in steps.activation_errors(plan=plan_with(steps_down=True), activation={"msg": "no database"}, info=found)[-1]


@pytest.mark.parametrize(
    ("plan", "step_down", "rollback", "servers"),
    [
        pytest.param({}, {}, None, ["s1"], id="the master is lost"),
        pytest.param({}, {"unreachable": True}, None, ["s1"], id="it has not answered"),
        pytest.param({}, {"master": {}}, None, [], id="it has stepped down"),
        pytest.param({"is_cluster": True}, {}, None, [], id="a cluster has moved it"),
        pytest.param({}, {}, {"lost": ["the removal of server s2"]}, [], id="the repair may remove a server"),
    ],
)
def test_distribution_leaves_out_only_a_lost_master(plan: dict[str, bool], step_down: dict[str, t.Any], rollback: object, servers: list[str]) -> None:
    found = {"servers": [{"name": "m1"}, {"name": "s1"}], "rollback": rollback}
    assert steps.servers_to_wait_for(plan=plan_with(info=found, **plan), step_down=step_down) == servers


@pytest.mark.parametrize(
    ("plan", "effect", "is_unchanged"),
    [
        ({}, "and nothing was changed", True),
        ({}, "but the database already names it as the master", False),
        ({"steps_down": True}, "and nothing was changed", False),
        ({"needs_preparation": True}, "and nothing was changed", False),
    ],
)
def test_refused_activation_claims_no_change_only_if_it_was_the_first_step(plan: dict[str, t.Any], effect: str, is_unchanged: bool) -> None:
    activation = {"problem": "activation-refused", "msg": f"s1 cannot become the master, {effect}"}
    assert ("nothing was changed" in steps.describe_failed_activation(plan=plan_with(**plan), activation=activation)) is is_unchanged


def test_operator_without_the_role_has_changed_nothing() -> None:
    assert "nothing was changed" in steps.describe_failed_activation(plan=plan_with(), activation={"problem": "forbidden", "msg": "no role"})


def test_run_fails_if_its_master_was_replaced_before_its_end() -> None:
    assert [bool(steps.overruled_errors(host="s1", info=info(master))) for master in ("s1", "m2", None)] == [False, True, True]


def test_run_fails_for_a_server_that_runs_and_cannot_reach_the_former_plain_server() -> None:
    epochs = {"m1": 4, "off": 3, "s2": 4}
    found = info("s1", 4) | {
        "servers": [{"name": name, "epoch": epoch, "standing": "detached"} for name, epoch in epochs.items()],
        "everywhere": {"servers": [{"name": name, "answers": False} for name in epochs]},
    }
    (error,) = steps.cut_off_errors(plan=plan_with(becomes_standby=True), info=found)
    assert error.startswith("s2: ")
