# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which steps a promotion has, and what its report says of them."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import PromotionPreflight
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import list_refusals, must_test_activation, plan_promotion
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.report import Promotion, make_report

Fields = dict[str, t.Any]
GROUPS = {"sso_master": ["m1"], "sso_standbys": ["m2"], "sso_servers": ["m1", "m2", "s1"]}
PLAIN = {"may_become_master": False, "state": "attached", "sealing": {"cache": None}}


def answer(*, master: str = "m1", confirmed: int = 60, rollback: Fields | None = None, **server: t.Any) -> Fields:
    """The candidate's answer. By default, the master m1 is lost."""
    return {
        "server": {"name": "m2", "mastership": "passive", "held_key_ids": ["k1"], "may_become_master": True, "managed_by": "operator", **server},
        "database": {"reachable": True},
        "environment": {"master": master, "epoch": 3, "current_key_id": "k1", "master_confirmed_seconds": confirmed},
        "servers": [{"name": name, "attached": True, "epoch": 3, "key_id": "k1"} for name in ("m1", "m2")],
        "rollback": rollback,
    }


def preflight(info: Fields, **request: t.Any) -> PromotionPreflight:
    return PromotionPreflight(**{"host": "m2", "groups": GROUPS, "info": info, **request})


STEPS = ("becomes_standby", "stays_standby", "restores_backup", "is_cluster", "steps_down")
# Each case has its steps, and whether the activation is tested first.
PLANS = {
    "the master is lost": (preflight(answer()), [], False),
    "the master acts": (preflight(answer(confirmed=1)), ["steps_down"], True),
    "there is another reason to refuse": (preflight(answer(), expected_epoch=2), [], True),
    "no answer": (preflight({"msg": "no route"}), [], False),
    "it is the master already": (preflight(answer(master="m2", mastership="active")), [], False),
    "no secret": (preflight(answer(held_key_ids=[])), ["restores_backup"], True),
    "a rollback": (preflight(answer(rollback={"missing_key_ids": ["k0"]})), ["restores_backup"], True),
    "a plain server": (preflight(answer(name="s1", **PLAIN), host="s1"), ["becomes_standby"], True),
    "a standby that is listed as a plain server": (preflight(answer(name="s1"), host="s1"), ["stays_standby"], True),
    "a cluster": (preflight(answer(confirmed=1), topology="cluster"), ["is_cluster"], False),
    "a member without the secret": (preflight(answer(held_key_ids=[]), topology="cluster"), ["restores_backup", "is_cluster"], True),
}
USUAL = plan_promotion(preflight(answer()), check_mode=False)


@pytest.mark.parametrize("case", PLANS)
def test_activation_is_tested_unless_it_is_the_first_change(case: str) -> None:
    promotion, steps, is_tested = PLANS[case]
    plan = plan_promotion(promotion, check_mode=False)
    assert ([each for each in STEPS if getattr(plan, each)], must_test_activation(promotion, plan, activates=True)) == (steps, is_tested)
    assert plan.needs_preparation is bool(set(steps) - {"steps_down"})


def test_activation_is_tested_if_none_follows() -> None:
    assert must_test_activation(preflight(answer()), USUAL, activates=False)


def selftest(*, master: str = "m2", proved: bool = True, **more: t.Any) -> Fields:
    own = {"name": "m2", "answers": True, "state": "attached", "mastership": "active", "epoch": 4, "key_id": "k1", "proved": proved, "problem": "disk full"}
    return answer(master=master) | {"everywhere": {"servers": [{"name": "m1", "answers": False, "proved": None, "problem": "timeout"}, own]}} | more


def report(**changes: t.Any) -> Fields:
    distribution = {"distribution": {"key_id": "k1", "servers": [{"name": "m2", "key_id": "k1"}]}}
    run = Promotion(
        variables={}, environment="prod", servers=GROUPS["sso_servers"], plan=USUAL, began=0, ended=2.5, check_mode=False,
        has_named_backup=False, backup={}, restore={}, step_down={}, activation={"master": {"epoch": 4}},
        distribution=distribution, selftest=selftest(), master_state={},
    )  # fmt: skip
    return make_report(dataclasses.replace(run, **changes))


def test_report_names_each_step_and_each_server() -> None:
    assert report()["errors"] == []
    assert [" ".join(line.split()) for line in report()["text"].splitlines() if line] == [
        "m2 is the master of prod (before: m1, epoch 3 -> 4)",
        "key id k1, in 2.5 s, 1970-01-01T00:00:02Z",
        "step result",
        "checked m2 it can be the master",
        "stepped down m1 it does not act; the new epoch overrules it",
        "made m2 the master epoch 4",
        "told the other servers 1 of 1 hold the same key id, not counting m1",
        "encrypted and decrypted on 1 of 1 servers",
        "server state master epoch key id encrypts and decrypts",
        "m1 NO ANSWER: timeout",
        "m2 attached active 4 k1 yes",
        "s1 not enrolled: run site.yml",
    ]


def test_report_says_that_the_database_has_lost_values() -> None:
    assert "rolled-back.md" in report(selftest=selftest(local_copy={"newer_rows": 1}))["text"]


def test_misspelled_host_is_refused_although_ansible_has_no_default_for_it() -> None:
    class HostVars(dict[str, Fields]):
        def get(self, name: str, _default: object = None) -> t.NoReturn:
            raise KeyError(name)

    (reason,) = list_refusals(preflight({}, host="m33", hostvars=HostVars()), {}, "")
    assert "m1, m2, s1" in reason


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"selftest": selftest(proved=False)}, "m2: disk full"),
        ({"selftest": {"msg": "no socket"}}, "m2: no socket"),
        ({"selftest": selftest(master="s1")}, "s1 has just become the master"),
        ({"selftest": selftest(rollback={"missing_key_ids": ["k0"]}), "has_named_backup": True}, "still lacks the master secret k0"),
    ],
)
def test_run_fails_if_the_new_master_does_not_work(changes: Fields, error: str) -> None:
    (found,) = report(**changes)["errors"]
    assert error in found
