# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When restore_database.yml may start, which server fills the database, and when it continues an interrupted run."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.restore_plan import (
    EPOCH_INCREASE,
    MAX_NOTE_SECONDS,
    Restore,
    choose_backups,
    plan_restore,
)

Fields = dict[str, t.Any]
GROUPS = {"sso_servers": ["m1", "m2", "s1"], "sso_master": ["m1"], "sso_standbys": ["m2"], "sso_database": ["db1"]}
EMPTY = {"environment": None, "epoch": 0, "has_secret": False, "has_data": False}
RESTORED = {"environment": "e1", "epoch": EPOCH_INCREASE + 3, "has_secret": True, "has_data": True}
NOTE = {"environment_id": "e1", "min_epoch": EPOCH_INCREASE + 3, "began": 0, "request": {"snapshot": "", "dump": "", "replace": False}}


def server(*parts: str, epoch: int = 3, keys: str = "a", database: Fields | None = EMPTY, note: Fields | None = None, **status: t.Any) -> Fields:
    ledger = {"environments": {"e1": {"epoch": epoch, "key_ids": list(keys)}} if keys else {}, "sha256": f"{epoch}{keys}"}
    return {"host": {"ledger": ledger, "database": database, "restore_note": note, "parts": list(parts)}, "server": status}


NEW = server(keys="", database=None)


def plan(states: dict[str, Fields], **arguments: t.Any) -> Fields:
    silent: dict[str, Fields] = {name: {"unreachable": True} for name in ("m1", "m2", "s1")}
    return plan_restore(Restore(silent | {"db1": {"host": {}}} | states, **{"groups": GROUPS, "now": 60.0, **arguments}))


@pytest.mark.parametrize(
    ("states", "chosen", "is_master"),
    [
        ({"m1": server("keyring"), "m2": server("keyring", mastership="lapsed")}, "m2", True),
        ({"m1": NEW, "m2": server("keyring")}, "m2", False),
        ({"m1": NEW, "s1": server()}, "m1", False),
    ],
)
def test_master_fills_the_database_or_else_a_standby_or_else_the_new_host(states: dict[str, Fields], chosen: str, is_master: bool) -> None:
    result = plan(states)
    assert (result["errors"], result["server"], result["is_master"]) == ([], chosen, is_master)


def test_promoted_server_stays_the_master_although_the_inventory_lists_it_as_a_plain_one() -> None:
    promoted = server("keyring", mastership="unconfirmed")
    promoted["host"]["may_become_master"] = True
    assert [plan(others | {"s1": promoted})["server"] for others in ({}, {"m1": server("keyring")})] == ["s1", "s1"]


def test_every_different_ledger_counts() -> None:
    result = plan({"m1": server(), "m2": server(), "s1": server(epoch=5, keys="ab")})
    assert result["ledger_hosts"] == ["s1", "m1"]
    assert result["environments"] == {"e1": {"key_ids": ["a", "b"], "min_epoch": EPOCH_INCREASE + 5}}


@pytest.mark.parametrize(
    ("states", "arguments", "reason"),
    [
        ({"m1": NEW}, {}, "no server that answers has an environment"),
        ({"s1": server()}, {}, "no host answers that may become the master"),
        ({"m1": server(database=RESTORED)}, {}, "the SSO database has data. To save"),
        ({"m1": server(database={"error": "malformed", "has_data": True})}, {}, "has data that cannot be read (malformed)"),
        ({"m1": server() | {"environment": {"current_key_id": "a"}}}, {}, "m1 still uses a database that has data"),
        ({"m1": server(database={"error": "no route", "has_data": False})}, {"engine": "external"}, "sso_database_url: no route"),
        ({"m1": server()}, {"snapshot": "a.snapshot", "dump": __file__}, "name only one"),
        ({"m1": server()}, {"dump": "/no/such/file"}, "not a file on this control node"),
        ({"m1": server()}, {"groups": GROUPS | {"sso_servers": ["m1", "s2"]}}, "--limit leaves out s2"),
    ],
)
def test_refusals(states: dict[str, Fields], arguments: Fields, reason: str) -> None:
    (error,) = plan(states, **arguments)["errors"]
    assert reason in error


def test_run_continues_only_after_the_database_was_filled() -> None:
    assert plan({"m1": server(), "m2": server(database=RESTORED, note=NOTE)})["note"] == NOTE
    assert plan({"m2": server(note=NOTE)})["note"] == {}
    # The run was killed before it replaced the data, so the next one must not take that data for the restored one.
    assert "has data" in plan({"m2": server(database=RESTORED | {"epoch": 3}, note=NOTE)})["errors"][0]


def test_other_request_with_replace_begins_a_new_restore() -> None:
    states = {"m1": server(database=RESTORED, note=NOTE)}
    assert plan(states, snapshot="older.snapshot")["note"] == NOTE
    assert plan(states, snapshot="older.snapshot", replace=True)["note"] == {}


@pytest.mark.parametrize(("works", "is_refused"), [(True, True), (False, False)])
def test_old_note_counts_only_while_the_environment_does_not_work(works: bool, is_refused: bool) -> None:
    result = plan({"m1": server(database=RESTORED, note=NOTE, can_encrypt=works)}, now=MAX_NOTE_SECONDS + 1.0)
    assert bool(result["errors"]) == is_refused


def test_only_backups_with_a_missing_secret_are_restored() -> None:
    backups = [{"key_ids": list(each)} for each in ("a", "ab", "b", "bc", "d")]
    assert choose_backups(backups, needed=list("abc"), held=["a"]) == [backups[1], backups[3]]


@pytest.mark.parametrize(
    ("arguments", "choice"),
    [
        ({}, "restore"),
        ({"snapshot": "offsite:bucket"}, "restore"),
        ({"snapshot": "offsite:bucket/a.snapshot"}, "keep"),
        ({"snapshot": __file__}, "keep"),
        ({"dump": __file__}, "keep"),
        ({"snapshot": "a.snapshot", "newer_rows": "discard"}, "discard"),
    ],
)
def test_newer_rows_are_restored_unless_the_user_names_an_older_state(arguments: Fields, choice: str) -> None:
    assert plan({"m1": server("keyring")}, **arguments)["newer_rows"] == choice


def test_run_that_completes_the_restore_of_a_named_snapshot_keeps_the_newer_rows_too() -> None:
    note = NOTE | {"request": {"snapshot": "a.snapshot", "dump": "", "replace": False}}
    assert plan({"m1": server("keyring", database=RESTORED, note=note)})["newer_rows"] == "keep"


@pytest.mark.parametrize(("members", "devices", "lacks_member"), [("a", "q", True), ("a", "", True), ("ab", "", True), ("ab", "q", False), ("", "", False)])
def test_cluster_lacks_a_member_after_a_removal(members: str, devices: str, lacks_member: bool) -> None:
    groups = {"sso_cluster": list(members), "sso_quorum_device": list(devices)}
    assert Restore({}, groups=groups, now=0.0, topology="cluster").lacks_member == lacks_member


@pytest.mark.parametrize(
    ("configured", "listed", "refused"),
    [({"a": "ab"}, "a", "b"), ({"a": "ab", "c": ""}, "ac", "b"), ({"a": "ab"}, "ab", ""), ({"a": "abc", "c": "ac"}, "ac", "")],
)
def test_inventory_must_have_all_members_of_the_cluster(configured: dict[str, str], listed: str, refused: str) -> None:
    states = {name: {"unreachable": True} for name in listed} | {name: server("agent") for name in configured}
    for name, members in configured.items():
        states[name]["host"]["cluster_members"] = list(members)
    errors = plan_restore(Restore(states, groups={"sso_servers": list(listed), "sso_cluster": list(listed)}, now=0.0, topology="cluster"))["errors"]
    assert [error.partition(" is a member of the cluster")[0] for error in errors] == list(refused)
