# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A recovery or a restore succeeds only if the environment works and has a backup."""

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.outcome import Verdict, describe_rights, judge_environment
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.restore_plan import choose_plays
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.restore_snapshot import advise_on_bad_copies, list_attempts

WORKING = {"connected": {"server": {}, "database": {"reachable": True}}, "undelivered": {}}


def master_says(verified_at: str | None = "today", **server: t.Any) -> dict[str, t.Any]:
    servers = [{"name": "m1", "answers": True, "proved": True, **server}, {"name": "dead", "answers": False, "proved": None}]
    return {"server": {}, "environment": {"backup_verified_at": verified_at}, "everywhere": {"servers": servers}}


def judge(**changed: t.Any) -> Verdict:
    healthy = {"tested": master_says(), "distribution": {}, "hosts": {"m1": WORKING}, "health": {"rc": 0, "stdout": "SSO OK"}}
    return judge_environment(**healthy | changed)


def test_dead_server_does_not_fail_the_run() -> None:
    assert judge() == Verdict(proved=["m1"], silent=["dead"], is_working=True, errors=[], attention=[])


@pytest.mark.parametrize(
    ("changed", "words", "is_working"),
    [
        ({"tested": master_says(None)}, "no verified backup", True),
        ({"hosts": {"m1": WORKING | {"undelivered": {"msg": "failed"}}}}, "the deliveries of m1 have failed", True),
        ({"hosts": {"m1": WORKING | {"connected": {"server": {}, "database": {"reachable": False}}}}}, "m1 serves old values", False),
        ({"hosts": {"m1": WORKING | {"connected": {"msg": "no socket"}}}}, "ssod does not answer on m1: no socket", False),
        ({"tested": master_says(proved=False, problem="no keyring")}, "m1: no keyring", False),
        ({"tested": {"failed": True, "msg": "no socket"}}, "has not tested the servers: no socket", False),
        ({"distribution": {"failed": True, "msg": "m1 lacks it"}}, "m1 lacks it", False),
    ],
)
def test_what_is_left_fails_the_run(changed: dict[str, t.Any], words: str, is_working: bool) -> None:
    verdict = judge(**changed)
    assert ([words in each for each in verdict.errors], verdict.is_working) == ([True], is_working)


def test_other_findings_of_the_master_are_shown_without_their_figures() -> None:
    verdict = judge(health={"rc": 1, "stdout": "SSO WARNING - the database is slow | epoch=3"})
    assert (verdict.errors, verdict.attention) == ([], ["the master reports: SSO WARNING - the database is slow"])


def test_a_critical_master_fails_the_run() -> None:
    verdict = judge(health={"rc": 2, "stdout": "SSO CRITICAL - 1 row is rejected | epoch=3"})
    assert (verdict.errors, verdict.is_working) == (["the master reports: SSO CRITICAL - 1 row is rejected"], True)


def test_rows_that_were_not_adopted_come_with_the_way_to_adopt_them() -> None:
    heading, row = describe_rights(adopted=[], unsigned=["role_member auditor/user:eve"])
    assert (heading.endswith("-e sso_adopt_rights=true"), row) == (True, "  role_member auditor/user:eve")


@pytest.mark.parametrize(
    ("changed", "topology", "check_mode", "plays"),
    [
        ({}, "standby_promotion", False, ["snapshot", "database", True, False]),
        ({}, "standby_promotion", True, ["snapshot", "", False, False]),
        ({"note": {"began": 1}}, "standby_promotion", False, ["", "", True, False]),
        ({"request": {"dump": "file"}, "silent_members": ["c1"]}, "cluster", False, ["dump", "database", False, True]),
        ({"lacks_member": True}, "database_cluster", False, ["snapshot", "database_cluster", False, False]),
    ],
)
def test_restore_runs_only_the_plays_that_have_work(changed: dict[str, t.Any], topology: str, check_mode: bool, plays: list[object]) -> None:
    plan = {"note": {}, "request": {"dump": ""}, "sets_up_database": True, "silent_members": [], "lacks_member": False} | changed
    assert list(choose_plays(plan, topology=topology, check_mode=check_mode).values()) == plays


def test_copy_of_another_host_is_carried_just_before_it_is_opened() -> None:
    attempts = list_attempts([{"host": "m1", "label": "own"}, {"host": "m2", "label": "other"}], "m1")
    assert [(each["label"], each["host"], each["only_carries"]) for each in attempts] == [("own", "m1", False), ("other", "m2", True), ("other", "m1", False)]


def test_earlier_snapshot_is_offered_only_if_the_key_is_not_the_cause() -> None:
    assert advise_on_bad_copies(["it is cut off"], "old", ["key", "file"]) == "to use the one before it, add -e sso_snapshot=old"
    assert advise_on_bad_copies(["it has another passphrase"], "old", ["key", "file"]).startswith("no passphrase in key, file opens it")
    assert advise_on_bad_copies(["set sso_backup_share_files"], "old", ["key", "file"]) == ""
