# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role master does, and what it refuses."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Protection
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import (
    MasterRun,
    master_errors,
    plan_master,
    server_to_ask,
)

HOSTS = ["m1", "m2", "s1"]
RUN = MasterRun("site", asked="m1", servers=HOSTS, play_hosts=HOSTS, remaining_hosts=HOSTS, first_master="m1")
PASSPHRASE = Protection()
KEPT = "/control/backup.age"
Changes = dict[str, t.Any]


def state(master: str | None = "m1", key_id: str | None = "k1", seconds: float = 1, backup_of: str = "k1", **key: t.Any) -> Changes:
    """What m1 reports."""
    backup = {"key_id": backup_of, "sha256": "b1", "protection": "passphrase", "place": "m1:/var/backups"} if key_id else None
    return {
        "database": {},
        "environment": {"master": master, "epoch": 3, "current_key_id": key_id, "master_confirmed_seconds": seconds},
        "servers": [{"name": name, "may_become_master": name != "s1"} for name in HOSTS],
        "secret": {"current_key_id": key_id, "backup": backup} if master == "m1" else None,
        "snapshot_key": {"wanted": True, "backup": "b1", "has_wrong_permissions": False} | key if master == "m1" else None,
    }


NEW = state(master=None, key_id=None)
NO_DATABASE = state() | {"environment": None, "database": {"detail": "connection refused"}}
ONLY_M1 = {"play_hosts": ["m1"], "remaining_hosts": ["m1"]}
M2_IS_DEAD = {"remaining_hosts": ["m1", "s1"], "silent": {"m2": "No route to host\n"}}


@pytest.mark.parametrize(
    ("run", "found", "reason"),
    [
        ({}, NO_DATABASE, "m1 cannot reach the SSO database, which names the master (connection refused)"),
        ({}, state(master=None), "the environment has a master secret (k1): run promote_master.yml"),
        ({"is_cluster": True}, NEW, "the cluster decides"),
        ({"is_cluster": True, "check_mode": True}, NEW, None),
        ({"is_cluster": True, "check_mode": True, "purpose": "rotate"}, state(master=None), "the cluster decides"),
        ({"remaining_hosts": ["m2"]}, NEW, "m1 must become the master of this new environment"),
        ({"servers": ["m1", "m2"]}, NEW, "servers that the inventory does not name: s1."),
        ({"servers": ["m1", "m2"]}, state(), None),
        ({}, state(master="m9"), "the master is m9, which is not in group sso_servers"),
        ({"must_be_master": True}, state(master="m2"), "the master has moved from m1 to m2"),
        ({"must_be_master": True}, NEW, "m1 has stopped being the master"),
        ({"must_be_master": True, "check_mode": True}, NEW, None),
        (ONLY_M1, state(master="m2", seconds=15), "the master m2 is not active"),
        (ONLY_M1, state(master="m2", seconds=14), None),
        (M2_IS_DEAD, state(master="m2", seconds=99), None),
        (M2_IS_DEAD | {"purpose": "backup"}, state(master="m2"), "m2 is the master and does not answer (No route to host)"),
        ({"purpose": "rotate"}, NEW, "no master secret to rotate"),
    ],
)
def test_a_run_is_refused_for_its_one_reason(run: Changes, found: Changes, reason: str | None) -> None:
    errors = master_errors(dataclasses.replace(RUN, **run), found)
    assert [reason in each for each in errors] == [True] if reason else errors == []


@pytest.mark.parametrize(
    ("run", "found", "kept", "needs"),
    [
        ({}, state(), KEPT, set()),
        ({}, NEW, None, {"setup", "secret"}),
        ({"check_mode": True}, NEW, None, {"setup"}),
        ({"check_mode": True, "is_cluster": True}, NEW, None, set()),
        ({}, state(key_id=None), None, {"setup", "secret", "backup"}),
        ({}, state(master="m2"), None, {"setup"}),
        (M2_IS_DEAD, state(master="m2"), None, set()),
        ({}, state(), None, {"backup"}),
        ({}, state(backup_of="k0"), KEPT, {"backup"}),
        ({}, state(backup=None), KEPT, {"backup"}),
        ({}, state(backup=None, wanted=False), KEPT, set()),
        ({"predicted_snapshots": True}, state(backup=None, wanted=False), KEPT, {"backup"}),
        ({"predicted_snapshots": False}, state(backup=None), KEPT, set()),
    ],
)
def test_only_what_is_missing_is_made(run: Changes, found: Changes, kept: str | None, needs: set[str]) -> None:
    plan = plan_master(dataclasses.replace(RUN, **run), found, PASSPHRASE, kept)
    assert {name for name in ("setup", "secret", "backup") if getattr(plan, f"needs_{name}")} == needs


@pytest.mark.parametrize(
    ("own", "of_all", "needs_backup"),
    [("intact", ["intact"], False), ("different", [], True), ("unreadable", [], True), (None, ["missing"], True), (None, ["unreadable"], False)],
)
def test_a_backup_whose_file_is_in_doubt_is_checked_or_made_again(own: str | None, of_all: list[str], needs_backup: bool) -> None:
    found = state()
    found["environment"]["backup_file"] = own
    assert plan_master(dataclasses.replace(RUN, backup_files=of_all), found, PASSPHRASE, KEPT).needs_backup is needs_backup


@pytest.mark.parametrize(
    ("run", "standbys"),
    [({}, ["m2"]), (ONLY_M1, []), (M2_IS_DEAD, []), ({"silent": {"m2": ""}}, []), ({"silent": {"m2": ""}, "configured": ["m2"]}, ["m2"])],
)
def test_the_key_for_snapshots_goes_to_the_standbys_that_run(run: Changes, standbys: list[str]) -> None:
    plan = plan_master(dataclasses.replace(RUN, **run), state(), PASSPHRASE, KEPT)
    assert (plan.standbys, plan.needs_snapshot_key_copies) == (standbys, bool(standbys))


@pytest.mark.parametrize(
    ("keys", "is_copied"),
    [
        ({"m1": {"sha256": "a"}, "m2": {"sha256": "a"}}, False),
        ({"m1": {"sha256": "a"}, "m2": {"sha256": "b"}}, True),
        ({"m1": {"sha256": "a"}, "m2": None}, True),
        ({"m2": None}, True),
    ],
)
def test_the_key_for_snapshots_is_copied_unless_the_survey_has_found_it(keys: Changes, is_copied: bool) -> None:
    assert plan_master(dataclasses.replace(RUN, snapshot_keys=keys), state(), PASSPHRASE, KEPT).needs_snapshot_key_copies == is_copied


def test_wrong_permissions_of_the_key_are_repaired_without_a_standby() -> None:
    assert plan_master(dataclasses.replace(RUN, **ONLY_M1), state(has_wrong_permissions=True), PASSPHRASE, KEPT).needs_snapshot_key_copies


def test_the_master_is_asked_before_the_others() -> None:
    named = {"server": {}, "environment": {"master": "d"}}
    states: Changes = {"a": {"unreachable": True}, "b": {"server": {}, "environment": None}, "c": named, "d": named}
    assert [server_to_ask(dict(list(states.items())[:count])) for count in (4, 3, 2, 1)] == ["d", "c", "b", ""]
