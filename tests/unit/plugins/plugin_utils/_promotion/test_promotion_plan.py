# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which steps a promotion has, and what its report says of them."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import Answers, list_refusals, plan_promotion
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


def plan(info: Fields, *, check_mode: bool = False, only_checks: bool = False, **request: t.Any) -> Fields:
    return plan_promotion(request={"host": "m2", "groups": GROUPS, "info": info, **request}, hostvars={}, check_mode=check_mode, only_checks=only_checks)


TEST, BACKUP = "test_activation", "choose_backup"
PLANS = {
    "the master is lost": (plan(answer()), [], []),
    "the master acts": (plan(answer(confirmed=1)), [TEST], []),
    "check mode": (plan(answer(), check_mode=True), [TEST], []),
    "a person must confirm": (plan(answer(), only_checks=True), [TEST], []),
    "there is another reason to refuse": (plan(answer(), expected_epoch=2), [TEST], []),
    "no answer": (plan({"msg": "no route"}), [], []),
    "it is the master already": (plan(answer(master="m2", mastership="active")), [], []),
    "no secret": (plan(answer(held_key_ids=[])), [BACKUP, TEST], ["restore_secret"]),
    "a rollback": (plan(answer(rollback={"missing_key_ids": ["k0"]})), [BACKUP, TEST], ["restore_missing"]),
    "a plain server": (plan(answer(name="s1", **PLAIN), host="s1"), ["ask_peers", BACKUP, TEST], ["make_standby"]),
    "a standby that is listed as a plain server": (plan(answer(name="s1"), host="s1"), [TEST], ["keep_standby"]),
    "a cluster": (plan(answer(confirmed=1), topology="cluster"), ["ask_cluster"], ["move"]),
    "a member without the secret": (plan(answer(held_key_ids=[]), topology="cluster"), [BACKUP, "ask_cluster", TEST], ["restore_secret", "move"]),
}


@pytest.mark.parametrize("case", PLANS)
def test_activation_is_tested_unless_it_is_the_first_change(case: str) -> None:
    found, questions, preparations = PLANS[case]
    assert (found["questions"], found["preparations"]) == (questions, preparations)
    assert found["steps_down"] is (case == "the master acts")


def selftest(*, master: str = "m2", proved: bool = True, **more: t.Any) -> Fields:
    own = {"name": "m2", "answers": True, "state": "attached", "mastership": "active", "epoch": 4, "key_id": "k1", "proved": proved, "problem": "disk full"}
    return answer(master=master) | {"everywhere": {"servers": [{"name": "m1", "answers": False, "proved": None, "problem": "timeout"}, own]}} | more


def report(**changes: t.Any) -> Fields:
    distribution = {"distribution": {"key_id": "k1", "servers": [{"name": "m2", "key_id": "k1"}]}}
    run = Promotion(
        host="m2", variables={}, environment="prod", servers=GROUPS["sso_servers"], plan=plan(answer()), began=0, ended=2.5, check_mode=False,
        has_named_backup=False, backup={}, info=answer(), restore={}, step_down={}, activation={"master": {"epoch": 4}},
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

    request = {"host": "m33", "groups": GROUPS, "info": {}}
    assert plan_promotion(request=request, hostvars=HostVars(), check_mode=False, only_checks=False)["questions"] == []
    (reason,) = list_refusals(Answers(request=request, hostvars=HostVars(), dry_run={}, cluster_state={}, cluster_member={}, backup={}, backup_dir=""))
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
