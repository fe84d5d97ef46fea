# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules server and server_info."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


def test_a_server_is_enrolled_once(rig: Rig, ssod: FakeSsod) -> None:
    """A new server is not a standby by default."""
    predicted, result = rig.assert_idempotent("server", name="s2", address="10.0.0.9:7443")
    assert predicted["server"] == result["server"]
    assert result["server"] == {"name": "s2", "state": "enrolled", "address": "10.0.0.9:7443", "may_become_master": False}
    assert ssod.calls[-1][1] == "/v1/servers"


def test_a_server_is_removed_once(rig: Rig, ssod: FakeSsod) -> None:
    """A removal needs no address, and revokes the server's certificate."""
    _predicted, result = rig.assert_idempotent("server", name="s1", state="removed")
    (revoked,) = result["server"].pop("revoked")
    assert result["server"] == {"name": "s1", "state": "removed"}
    assert revoked["name"] == "s1"
    assert rig.run("server_info", revocations=True)["revocations"] == [revoked]
    assert "s1" not in ssod.state["servers"]


@pytest.mark.parametrize("changes", [{"address": "10.0.0.2:7443"}, {"may_become_master": False}])
def test_changed_address_or_standby_role_updates_the_server(rig: Rig, changes: dict) -> None:
    rig.assert_idempotent("server", **{"name": "m2", "address": "m2.example.com:7443", "may_become_master": True, **changes})


def test_server_keeps_its_standby_role_by_default(rig: Rig) -> None:
    result = rig.run("server", name="m2", address="m2.example.com:7443")
    assert not result.changed
    assert result["server"]["may_become_master"] is True


def test_an_enrolment_without_a_valid_signature_is_signed(rig: Rig, ssod: FakeSsod) -> None:
    ssod.state["servers"]["s1"]["signed"] = False
    rig.assert_idempotent("server", name="s1", address="s1.example.com:7443")


def test_a_standby_role_without_a_valid_signature_is_not_kept_by_default(rig: Rig, ssod: FakeSsod) -> None:
    ssod.state["servers"]["m2"]["signed"] = False
    assert "set the option may_become_master" in rig.run("server", name="m2", address="m2.example.com:7443")["msg"]
    assert ssod.write_requests() == []


def test_nothing_changes_if_ssod_cannot_check_the_signature(rig: Rig, ssod: FakeSsod) -> None:
    ssod.state["servers"]["s1"]["signed"] = None
    assert not rig.run("server", name="s1", address="s1.example.com:7443").changed


def test_info_returns_the_places_of_snapshots(rig: Rig, ssod: FakeSsod) -> None:
    snapshots = {"places": [], "sentence": "no place has a snapshot", "loss": None}
    ssod.overrides["GET /v1/status"] = ssod.get_status() | {"snapshots": snapshots}
    assert rig.run("server_info")["snapshots"] == snapshots


def test_info_returns_the_check_of_rights_or_none_from_an_older_ssod(rig: Rig, ssod: FakeSsod) -> None:
    assert rig.run("server_info")["rights"] == ssod.get_status()["rights"]
    older = {name: value for name, value in ssod.get_status().items() if name != "rights"}
    ssod.overrides["GET /v1/status"] = Undescribed(older, "release 0.1.0")
    assert rig.run("server_info")["rights"] is None


@pytest.mark.parametrize("check", [False, True])
def test_the_master_is_not_removed(rig: Rig, ssod: FakeSsod, check: bool) -> None:
    """Check mode refuses it too, although the daemon has no dry run for a removal."""
    result = rig.run("server", check=check, name="m1", state="removed")
    assert result.failed
    assert result["problem"] == "server-is-master"
    assert "m1 is the master" in result["msg"]
    assert "m1" in ssod.state["servers"]


def test_unreachable_database_is_not_an_empty_server_list(rig: Rig, ssod: FakeSsod) -> None:
    """If the list of servers cannot be read, no server is enrolled, and none counts as removed."""
    ssod.overrides["GET /v1/servers"] = Problem(503, "database-unavailable")
    for options in ({"state": "removed"}, {"address": "a:1"}):
        assert rig.run("server", name="s1", **options)["problem"] == "database-unavailable"
    assert ssod.write_requests() == []


def test_info_result_can_be_passed_back_to_the_module(rig: Rig) -> None:
    """This changes nothing."""
    info = rig.run("server_info")
    assert info["environment"]["master"] == "m1"
    assert info["server"]["name"] == "m1"
    assert info["database"]["reachable"] is True
    for server in info["servers"]:
        own = {option: server[option] for option in ("name", "address", "may_become_master", "state")}
        assert not rig.run("server", **own).changed


def test_info_returns_the_server_status_unchanged(rig: Rig, ssod: FakeSsod) -> None:
    """So a play can check what manages the mastership, and why a member is unfit to be the master."""
    member = {**ssod.this_server(), "managed_by": "cluster", "mandate": False, "unfit": ["its certificate expired"]}
    ssod.overrides["GET /v1/status"] = {**ssod.get_status(), "server": member}
    assert rig.run("server_info")["server"] == member


def test_info_returns_none_if_the_servers_are_unknown(rig: Rig, ssod: FakeSsod) -> None:
    """The last known servers are not returned as the current ones."""
    database = {"reachable": False, "kind": "postgresql", "detail": "away", "schema_fits": None, "collation_problem": None, "newest_snapshot": None}
    ssod.overrides["GET /v1/status"] = {**ssod.get_status(), "database": database, "environment": None, "servers": None}
    info = rig.run("server_info")
    assert info["servers"] is None
    assert info["environment"] is None


def test_server_that_does_not_answer_cannot_become_the_master(rig: Rig, ssod: FakeSsod) -> None:
    """The database still has its last report. Otherwise a playbook would choose a standby that was lost together with the master."""
    state = {"state": "attached", "mastership": "passive", "epoch": 3, "key_id": ssod.generate(), "version": "0.1.0", "proved": None}
    ssod.overrides["POST /v1/look"] = {
        "servers": [
            {"name": "m2", "answers": False, "problem": "no route to host", "sentence": "", **dict.fromkeys(state)},
            {"name": "m3", "answers": True, "problem": "", "sentence": "attached", **state},
        ]
    }
    candidates = [{"name": name, "fit": True, "after": 10.0, "reasons": []} for name in ("m2", "m3")]
    ssod.overrides["GET /v1/master/candidates"] = {"master": "m1", "epoch": 3, "managed_by": "operator", "prevented": [], "candidates": candidates}
    lost, fit = rig.run("server_info", everywhere=True)["everywhere"]["candidates"]
    assert lost == {"name": "m2", "fit": False, "after": None, "reasons": ["it does not answer: no route to host"]}
    assert fit["fit"]
