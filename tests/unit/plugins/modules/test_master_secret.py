# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules master_secret and master_secret_info."""

from __future__ import annotations

import datetime

from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


def test_a_missing_secret_is_generated_once(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode cannot predict the key id."""
    predicted, result = rig.assert_idempotent("master_secret")
    assert predicted["secret"]["state"] == "present"
    assert predicted["secret"]["current_key_id"] is None
    assert result["secret"]["current_key_id"] == ssod.current_key_id()
    assert result["diff"] == {
        "before": {"state": "absent", "current_key_id": None, "next_key_id": None},
        "after": {"state": "present", "current_key_id": ssod.current_key_id(), "next_key_id": None},
    }
    assert ssod.write_requests() == ["POST /v1/secret/generate"]


def test_standby_leaves_an_existing_secret_unchanged(rig: Rig, ssod: FakeSsod) -> None:
    """If a secret exists, the module succeeds on every server."""
    ssod.generate()
    ssod.mastership = "passive"
    assert not rig.run("master_secret").changed


def test_standby_cannot_generate_a_secret(rig: Rig, ssod: FakeSsod) -> None:
    """The module's error contains the name and the next step of the daemon's error."""
    ssod.mastership = "passive"
    result = rig.run("master_secret")
    assert result.failed
    assert result["problem"] == "not-master"
    assert result["next"] == "mend not-master"
    assert result["tracking_id"] == "t-1"
    assert "Traceback" not in result.output


def test_a_next_secret_is_prepared_once(rig: Rig, ssod: FakeSsod) -> None:
    """The current secret does not change yet."""
    current = ssod.generate()
    predicted, result = rig.assert_idempotent("master_secret", state="prepared")
    assert predicted["secret"]["next_key_id"] is None
    assert result["secret"]["current_key_id"] == current
    assert result["diff"]["after"] == {"state": "present", "current_key_id": current, "next_key_id": ssod.state["next"]["key_id"]}
    assert ssod.write_requests() == ["POST /v1/secret/rotation/prepare"]


def test_secret_younger_than_max_age_is_not_rotated(rig: Rig, ssod: FakeSsod) -> None:
    """The age is given in days. A rotation that has already begun continues at any age."""
    ssod.generate()
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime(2026, 11, 23, 12, tzinfo=datetime.UTC)
    assert not rig.run("master_secret", state="prepared", max_age=age.days + 1).changed
    assert rig.run("master_secret", state="prepared", max_age=age.days).changed
    ssod.state["held"].pop()
    assert rig.run("master_secret", state="prepared", max_age=age.days + 1).changed


def test_next_secret_of_a_removed_server_is_replaced_at_any_age(rig: Rig, ssod: FakeSsod) -> None:
    ssod.generate()
    abandoned = ssod.prepare_rotation()["next_key_id"]
    ssod.state["held_by_removed_servers"] = [abandoned]
    assert rig.run("master_secret_info", rotation=True)["rotation"]["predates_removal"]
    _unused, result = rig.assert_idempotent("master_secret", state="prepared", max_age=99_999)
    assert result["secret"]["next_key_id"] not in (abandoned, None)


def test_rotation_makes_the_next_secret_current(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode asks every server and predicts the result."""
    ssod.generate()
    ssod.prepare_rotation()
    next_key_id = ssod.state["next"]["key_id"]
    predicted, result = rig.assert_idempotent("master_secret", state="rotated")
    assert predicted["secret"]["current_key_id"] == result["secret"]["current_key_id"] == next_key_id
    assert [server["name"] for server in result["rotation"]["servers"]] == ["m1", "m2", "s1"]
    assert result["rotation"]["left"] == 2500


def test_rotation_refusal_names_servers_without_the_next_secret(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode names them too. A server that the option `without` names is not an error."""
    ssod.generate()
    ssod.prepare_rotation()
    ssod.state["servers"]["s1"]["attached"] = False
    result = rig.run("master_secret", state="rotated", check=True)
    assert (result["problem"], result["conditions"]) == ("rotation-refused", ["s1 does not hold it"])
    assert rig.run("master_secret", state="rotated", without=["s1"]).changed


def test_values_are_renewed_in_batches_until_none_is_left(rig: Rig, ssod: FakeSsod) -> None:
    """The second run finds nothing to do."""
    ssod.generate()
    ssod.state["under_retired"] = 2500
    predicted, result = rig.assert_idempotent("master_secret", state="renewed")
    assert predicted["rotation"]["left"] == result["rotation"]["left"] == 0
    assert result["rotation"]["renewed"] == 2500
    assert ssod.write_requests() == ["POST /v1/secret/rotation/renew"] * 3


def test_renewal_stops_between_batches_at_its_time_limit(rig: Rig, ssod: FakeSsod) -> None:
    """The result contains the number of remaining values, for the task that continues."""
    ssod.generate()
    ssod.state["under_retired"] = 2500
    result = rig.run("master_secret", state="renewed", seconds=-1)
    assert (result["rotation"]["renewed"], result["rotation"]["left"]) == (1000, 1500)


def test_rotation_without_a_secret_is_refused(rig: Rig) -> None:
    """The error says what to do."""
    for state in ("prepared", "rotated", "renewed"):
        result = rig.run("master_secret", state=state)
        assert result["problem"] == "no-secret"
        assert "state=present" in result["next"]


def test_info_result_can_be_passed_back_to_the_module(rig: Rig, ssod: FakeSsod) -> None:
    """The state can be passed back to master_secret."""
    assert rig.run("master_secret_info")["secret"]["state"] == "absent"
    ssod.generate()
    info = rig.run("master_secret_info")["secret"]
    assert info["state"] == "present"
    assert info["current_key_id"] == ssod.current_key_id()
    assert [key["key_id"] for key in info["keyring"]] == [ssod.current_key_id()]
    assert not rig.run("master_secret", state=info["state"]).changed


def test_missing_socket_is_reported(rig: Rig) -> None:
    """Without a daemon, every module fails in the same way."""
    result = rig.run("master_secret_info", socket="/nowhere/ssod.sock")
    assert result.failed
    assert result["msg"] == ("there is no socket /nowhere/ssod.sock. Next: is ssod running on this host? systemctl status ssod.")
    assert result["problem"] == "ssod-unreachable"
    assert result["conditions"] == []


def test_unauthorized_caller_is_refused(rig: Rig, ssod: FakeSsod) -> None:
    """A forbidden request is an error. It must not look like a missing secret, which would then be generated."""
    ssod.overrides["GET /v1/secret"] = Problem(403, "forbidden", "user nobody is not an SSO administrator")
    result = rig.run("master_secret")
    assert result["problem"] == "forbidden"
    assert "user nobody is not an SSO administrator" in result["msg"]
    assert ssod.write_requests() == []
