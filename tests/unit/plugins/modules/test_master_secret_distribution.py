# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module master_secret_distribution succeeds only if every named server holds the current master secret. Otherwise, the error names the
servers that do not, with the reasons.
"""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


def test_server_with_an_old_key_gets_the_current_one(rig: Rig, ssod: FakeSsod) -> None:
    """The result shows the key that each server holds, and the diff shows key ids."""
    old = ssod.generate()
    ssod.give_current_key()
    new = ssod.generate()
    ssod.give_current_key("m1", "m2")
    predicted, result = rig.assert_idempotent("master_secret_distribution")
    assert predicted["diff"]["before"] == result["diff"]["before"] == {"m1": new, "m2": new, "s1": old}
    assert predicted["diff"]["after"] == result["diff"]["after"] == {"m1": new, "m2": new, "s1": new}
    assert result["distribution"]["key_id"] == new


def test_check_mode_only_reads(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode does not tell any server to refresh."""
    ssod.generate()
    assert rig.run("master_secret_distribution", check=True).changed
    assert [target for _method, target, _body in ssod.calls] == ["/v1/status"]


def test_only_named_servers_are_asked(rig: Rig, ssod: FakeSsod) -> None:
    """The names and the time limit are passed to the daemon."""
    ssod.generate()
    ssod.give_current_key("m2")
    assert not rig.run("master_secret_distribution", servers=["m2"], timeout=3).changed
    assert ssod.calls[-1][2] == {"servers": ["m2"], "timeout": 3}


def test_error_names_every_server_without_the_current_secret(rig: Rig, ssod: FakeSsod) -> None:
    """The message names all these servers, and the result contains the state of each."""
    current = ssod.generate()
    other = ssod.new_key_id()
    servers = [
        ssod.notification_result("m1"),
        {**ssod.notification_result("m2"), "reachable": False, "key_id": None, "held_key_ids": [], "detail": "no answer within 10 s"},
        {**ssod.notification_result("s1"), "key_id": other, "held_key_ids": [other]},
        {**ssod.notification_result("s2"), "key_id": None, "held_key_ids": []},
    ]
    ssod.overrides["POST /v1/secret/distribute"] = {"key_id": current, "next_key_id": None, "servers": servers}
    result = rig.run("master_secret_distribution")
    assert result.failed
    assert result["conditions"] == [
        "m2 cannot be reached: no answer within 10 s",
        f"s1 holds {other}",
        "s2 holds no secret",
    ]
    assert result["msg"].startswith(f"3 of 4 servers do not hold the current master secret {current}: m2 cannot")
    assert result["distribution"]["servers"] == servers


def test_server_without_the_next_secret_is_an_error(rig: Rig, ssod: FakeSsod) -> None:
    """During a rotation, the current secret is not enough."""
    current = ssod.generate()
    next_key_id = ssod.prepare_rotation()["next_key_id"]
    answer = ssod.distribute({"servers": ["m2", "s1"]})
    answer["servers"][1]["held_key_ids"] = [current]
    ssod.overrides["POST /v1/secret/distribute"] = answer
    assert rig.run("master_secret_distribution")["conditions"] == [f"s1 does not hold the next secret {next_key_id}"]


def test_server_missing_from_the_answer_is_an_error(rig: Rig, ssod: FakeSsod) -> None:
    """A missing answer does not prove that a server holds the secret."""
    ssod.overrides["POST /v1/secret/distribute"] = {"key_id": ssod.generate(), "next_key_id": None, "servers": []}
    assert rig.run("master_secret_distribution", servers=["s1"])["conditions"] == ["s1 was not asked"]


@pytest.mark.parametrize("check", [False, True])
def test_unknown_server_names_are_refused(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """Check mode refuses them too. No server is told to refresh before the names are checked."""
    ssod.generate()
    result = rig.run("master_secret_distribution", check=check, servers=["s9", "m1", "s8"])
    assert result["problem"] == "server-not-found"
    assert result["conditions"] == ["s8 is not enrolled", "s9 is not enrolled"]
    assert ssod.write_requests() == []


def test_unreachable_database_is_an_error(rig: Rig, ssod: FakeSsod) -> None:
    """An unknown list of servers must not look like a list of servers that all hold the secret."""
    database = {"reachable": False, "kind": "postgresql", "detail": "db1 refuses the connection", "schema_fits": None}
    database |= {"collation_problem": None, "newest_snapshot": None}
    ssod.overrides["GET /v1/status"] = {**ssod.get_status(), "database": database, "environment": None, "servers": None}
    result = rig.run("master_secret_distribution")
    assert result["problem"] == "database-unavailable"
    assert "db1 refuses the connection" in result["msg"]


def test_daemon_errors_are_reported(rig: Rig, ssod: FakeSsod) -> None:
    """In this example, the server is not the master."""
    ssod.generate()
    ssod.overrides["POST /v1/secret/distribute"] = Problem(409, "not-master")
    assert rig.run("master_secret_distribution")["problem"] == "not-master"


@pytest.mark.parametrize("check", [False, True])
def test_missing_secret_is_an_error(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """Otherwise, every server would seem to hold the current secret. Check mode fails too."""
    result = rig.run("master_secret_distribution", check=check)
    assert result.failed
    assert result["problem"] == "no-secret"
    assert ssod.write_requests() == []
