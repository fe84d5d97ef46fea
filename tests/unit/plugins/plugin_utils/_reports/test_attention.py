# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What makes a run with sso_strict fail."""

from __future__ import annotations

import functools
import json
import operator
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.attention import find_concerns

GROUPS = {"sso_servers": ["m1", "m2"], "sso_master": ["m1"], "sso_standbys": ["m2"], "sso_database": ["db1"], "sso_clients": ["web1"]}
PLACE = {"name": "bucket", "error": None, "removal_error": None, "overdue": False}
DEAD = {"reachable": False, "msg": "no route"}


def server(mastership: str) -> dict[str, t.Any]:
    return {
        "server": {"state": "attached", "can_encrypt": True, "sentence": "attached: master m1", "mastership": mastership, "unfit": []},
        "database": {"reachable": True, "detail": None},
        "environment": {"backup_verified_at": "2026-11-23T12:00:00Z"},
        "servers": [{"name": "m1"}, {"name": "m2"}],
        "standbys": [{"name": "m2", "fit": True, "reasons": []}],
        "takeovers": {"prevented": []},
        "rights": {"checked": True},
        "snapshots": {"places": [PLACE], "loss": None},
        "local_copy": {"works": True, "problem": None, "warning": None, "newer_rows": 0},
        "forgotten_changes": {"count": 0},
        "unfinished_deletions": [],
    }


def deliveries(state: str = "current", **changes: t.Any) -> dict[str, str]:
    delivery = {"name": "nginx", "state": state, "detail": "", "versions": {}, "newest": {}}
    return {"status": json.dumps({"deliveries": [delivery], "is_running": True, "outage": None} | changes)}


def concerns(changes: dict[str, t.Any], groups: dict[str, list[str]] = GROUPS, remaining: t.Sequence[str] = ("m1", "m2", "db1", "web1")) -> list[str]:
    """`changes` has paths into the variables of a healthy environment."""
    hostvars = {
        "m1": {"__sso_health": server("active"), "__sso_rotation_health": {"secret": {"next_key_id": None}, "rotation": {"left": 0}}},
        "m2": {"__sso_health": server("inactive")},
        "db1": {"__sso_health": {"msg": "there is no socket"}},
        "web1": {"__sso_health": {}, "sso_deliveries": [{}], "__sso_client_deliveries": deliveries()},
    }
    for path, value in changes.items():
        *parents, last = path.split(".")
        functools.reduce(operator.getitem, parents, hostvars)[last] = value
    return find_concerns(groups=groups, remaining=remaining, hostvars=hostvars)


def test_healthy_environment_needs_no_attention() -> None:
    assert concerns({}) == []
    assert concerns({"web1.__sso_client_deliveries": deliveries("pending")}) == []


def test_features_that_are_off_need_no_attention() -> None:
    assert concerns({f"m1.__sso_health.{each}": None for each in ("snapshots", "local_copy", "takeovers", "standbys", "forgotten_changes")}) == []


@pytest.mark.parametrize(
    ("path", "value", "expected"),
    [
        ("db1.__sso_health", DEAD, "db1 does not answer: no route"),
        ("m1.__sso_rotation_health.secret.next_key_id", "ab", "run rotate_secret.yml"),
        ("m1.__sso_rotation_health.rotation.left", 2, "run rotate_secret.yml"),
        ("m1.__sso_rotation_health", {"msg": "not allowed"}, "not allowed"),
        ("web1.__sso_health", {"timedout": {}}, "web1 does not answer"),
        ("m2.__sso_health", {"msg": "there is no socket"}, "m2 does not answer"),
        ("m2.__sso_health.server.state", "detached", "m2: "),
        ("m2.__sso_health.server.can_encrypt", False, "m2: "),
        ("m2.__sso_health.server.sentence", "attached: master m1; its certificate expires in 3 days", "expires in 3 days"),
        ("m2.__sso_health.server.unfit", ["its disk is full"], "its disk is full"),
        ("m2.__sso_health.server.mastership", "active", "several servers"),
        ("m2.__sso_health.database.reachable", False, "cannot reach the SSO database"),
        ("m2.__sso_health.database.schema_fits", False, "schema"),
        ("m2.__sso_health.local_copy.works", False, "local copy"),
        ("m2.__sso_health.local_copy.warning", "no space", "no space"),
        ("m2.__sso_health.local_copy.newer_rows", 2, "docs/runbooks/rolled-back.md"),
        ("m1.__sso_health.server.mastership", "inactive", "no active master"),
        ("m1.__sso_health.environment", None, "no active master"),
        ("m1.__sso_health.environment.backup_verified_at", None, "no verified backup"),
        ("m1.__sso_health.environment.disabled_at", "2026-11-23", "disabled"),
        ("m1.__sso_health.database.collation_problem", "glibc 2.41", "sort order"),
        ("m1.__sso_health.forgotten_changes.count", 1, "pending"),
        ("m1.__sso_health.unfinished_deletions", ["application erp is partly deleted"], "erp is partly deleted"),
        ("m1.__sso_health.standbys", [{"name": "m2", "fit": False, "reasons": ["silent"]}], "m2 cannot become the master: silent"),
        ("m1.__sso_health.takeovers.prevented", ["paused"], "paused"),
        ("m1.__sso_health.snapshots.loss", {"sentence": "9 values are gone"}, "9 values are gone"),
        ("m1.__sso_health.snapshots.places", [PLACE | {"error": "denied"}], "bucket: denied"),
        ("m1.__sso_health.snapshots.places", [PLACE | {"removal_error": "locked"}], "bucket: locked"),
        ("m1.__sso_health.snapshots.places", [PLACE | {"overdue": True}], "overdue"),
        ("m1.__sso_health.servers", [{"name": "m1"}], "m2 is not enrolled"),
        ("m1.__sso_health.servers", [{"name": each} for each in ("m1", "m2", "s1")], "s1 is enrolled, but not in the inventory"),
        ("m1.sso_may_become_master", "false", "a plain server in the inventory"),
        ("web1.__sso_client_deliveries", deliveries("unit-failed"), "web1: nginx: UNIT-FAILED"),
        ("web1.__sso_client_deliveries", deliveries(is_running=False), "STOPPED"),
        ("web1.__sso_client_deliveries", deliveries(outage="refused"), "NO SERVER"),
        ("web1.__sso_client_deliveries", {"status": ""}, "NOT SET UP"),
        ("web1.__sso_client_deliveries", {"skipped": True}, "not asked"),
        ("web1.__sso_client_deliveries.has_old_servers", True, "OLD SERVERS"),
    ],
)
def test_each_fault_is_named_once(path: str, value: t.Any, expected: str) -> None:
    (concern,) = concerns({path: value})
    assert expected in concern


def test_host_that_was_not_seen_is_not_healthy() -> None:
    assert concerns({}, remaining=["m1", "db1"]) == ["not checked, because of --limit or a failure above: m2, web1"]


def test_master_in_no_group_of_candidates_is_a_plain_server_unless_a_variable_says_otherwise() -> None:
    groups = GROUPS | {"sso_master": []}
    (concern,) = concerns({}, groups)
    assert "m1 is the master, but a plain server" in concern
    assert concerns({"m1.sso_may_become_master": True}, groups) == []


def test_only_server_may_be_the_master() -> None:
    assert concerns({"m1.__sso_health.servers": [{"name": "m1"}]}, {"sso_servers": ["m1"]}, ["m1"]) == []
