# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules credential_mapping and credential_mapping_info show the names of fields, but no credentials."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_mappings import sealed
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-password-91bd"
ALICE: dict[str, t.Any] = {"application": "gateway", "principal": "user:alice"}
ACCOUNT: dict[str, t.Any] = {**ALICE, "external_id": "A4711", "credentials": {"password": CANARY}}


@pytest.fixture
def gateway(ssod: FakeSsod) -> None:
    """An application for mappings."""
    ssod.put_application("gateway", body={"description": "", "fields": [{"name": "password", "masked": True}]})


@pytest.fixture
def alice(rig: Rig, ssod: FakeSsod, gateway: None) -> None:
    """An existing mapping."""
    assert rig.run("credential_mapping", **ACCOUNT).changed
    ssod.calls.clear()


@pytest.mark.usefixtures("gateway")
def test_a_mapping_is_created_once(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode uses the daemon's dry run, and no value is in any output."""
    predicted, result = rig.assert_idempotent("credential_mapping", **ACCOUNT)
    assert predicted["mapping"] == result["mapping"]
    assert result["mapping"] == {
        **ALICE,
        "state": "present",
        "external_id": "A4711",
        "position": 0,
        "enabled": True,
        "disabled_by_user": False,
        "disabled_by_administrator": False,
        "fields": ["password"],
        "version": 1,
    }
    assert result["changes"] == {"added": ["password"], "changed": [], "removed": [], "mapping": []}
    assert result["diff"]["before"] == {**ALICE, "state": "absent"}
    assert ssod.state["mappings"]["gateway", "user:alice"]["credentials"] == {"password": CANARY}
    assert CANARY not in rig.output


@pytest.mark.usefixtures("alice")
@pytest.mark.parametrize(
    ("options", "changes", "fields"),
    [
        ({"credentials": {"password": CANARY + "-new"}}, {"changed": ["password"]}, ["password (changed)"]),
        ({"credentials": {"pin": "1234"}, "data_loss": "accept"}, {"added": ["pin"], "removed": ["password"]}, ["pin (added)"]),
        ({"credentials": {}, "data_loss": "accept"}, {"removed": ["password"]}, []),
        ({"external_id": "A0815"}, {"mapping": ["external_id"]}, ["password"]),
        ({"position": 3}, {"mapping": ["position"]}, ["password"]),
        ({"disabled_by_administrator": True}, {"mapping": ["disabled_by_administrator"]}, ["password"]),
    ],
)
def test_unset_options_are_kept(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], changes: dict[str, t.Any], fields: list[str]) -> None:
    """The result contains only the names of changed fields. The module sends the version that it has read, so that ssod can refuse to
    overwrite a newer one.
    """
    before = dict(ssod.state["mappings"]["gateway", "user:alice"])
    predicted, result = rig.assert_idempotent("credential_mapping", **ALICE, **options)
    assert predicted["diff"] == result["diff"]
    assert result["changes"] == {"added": [], "changed": [], "removed": [], "mapping": [], **changes}
    assert result["diff"]["after"]["fields"] == fields
    after = ssod.state["mappings"]["gateway", "user:alice"]
    assert {name for name in before if before[name] != after[name]} == {*options.keys() - {"data_loss"}, "version"}
    assert next(body for method, _target, body in ssod.calls if method == "PUT")["if_version"] == 1
    assert CANARY not in rig.output


@pytest.mark.usefixtures("alice")
def test_module_does_not_read_stored_values(rig: Rig, ssod: FakeSsod) -> None:
    """The daemon compares the values. The module reads only names."""
    rig.run("credential_mapping", **ACCOUNT)
    reading = [target for method, target, _body in ssod.calls if method == "GET"]
    assert reading == ["/v1/applications/gateway/mappings/user%3Aalice"]


@pytest.mark.usefixtures("alice")
def test_a_mapping_is_deleted_once(rig: Rig, ssod: FakeSsod) -> None:
    _predicted, result = rig.assert_idempotent("credential_mapping", **ALICE, state="absent")
    assert result["mapping"] == {**ALICE, "state": "absent"}
    assert result["changes"]["removed"] == ["password"]
    assert ssod.state["mappings"] == {}


@pytest.mark.usefixtures("alice")
def test_administrator_cannot_enable_a_mapping_that_its_user_disabled(rig: Rig, ssod: FakeSsod) -> None:
    """An administrator and the user can disable a mapping independently."""
    ssod.state["mappings"]["gateway", "user:alice"]["disabled_by_user"] = True
    result = rig.run("credential_mapping", **ALICE, disabled_by_administrator=False)
    assert not result.changed
    assert result["mapping"]["enabled"] is False


@pytest.mark.usefixtures("gateway")
def test_first_credentials_do_not_enable_a_disabled_mapping(rig: Rig) -> None:
    assert rig.run("credential_mapping", **ALICE, external_id="A4711", disabled_by_administrator=True)["mapping"]["enabled"] is False
    assert rig.run("credential_mapping", **ACCOUNT)["mapping"]["enabled"] is False


@pytest.mark.usefixtures("gateway")
def test_new_mapping_needs_an_external_id(rig: Rig, ssod: FakeSsod) -> None:
    """Without external_id, the mapping has no target."""
    result = rig.run("credential_mapping", **ALICE, credentials={"password": CANARY})
    assert result["problem"] == "invalid-value"
    assert "needs external_id" in result["msg"]
    assert ssod.write_requests() == []


@pytest.mark.usefixtures("gateway")
def test_exported_ciphertexts_can_be_imported(rig: Rig, ssod: FakeSsod) -> None:
    """They create the same mapping, so a later run with the plain values changes nothing. Ciphertexts and plain values together are refused."""
    options = {**ALICE, "external_id": "A4711", "ciphertexts": {"password": sealed(CANARY)}}
    rig.assert_idempotent("credential_mapping", **options)
    assert not rig.run("credential_mapping", **ACCOUNT).changed
    assert rig.run("credential_mapping", **ACCOUNT, ciphertexts={"password": "x"}).failed


@pytest.mark.usefixtures("gateway")
def test_boolean_credential_is_refused(rig: Rig, ssod: FakeSsod) -> None:
    """YAML has changed the text that somebody wrote, such as `yes`."""
    result = rig.run("credential_mapping", **ALICE, external_id="A4711", credentials={"password": True})
    assert result["conditions"] == ["password is bool"]
    assert ssod.calls == []


def test_an_absent_application_is_an_error_except_in_check_mode(rig: Rig) -> None:
    """In check mode, an earlier task may have only predicted the application. So the module only warns."""
    predicted = rig.run("credential_mapping", check=True, **ACCOUNT)
    assert predicted.changed
    assert predicted["mapping"]["enabled"] is True
    assert "gateway is absent" in predicted.output
    assert rig.run("credential_mapping", **ACCOUNT)["problem"] == "application-not-found"
    assert not rig.run("credential_mapping", **ALICE, state="absent").changed
    assert CANARY not in rig.output


@pytest.mark.usefixtures("alice")
def test_value_in_a_daemon_error_is_masked(rig: Rig, ssod: FakeSsod) -> None:
    """Additional protection: longer values are removed from all messages."""
    leak = Problem(422, "invalid-value", f"password cannot be {CANARY}")
    ssod.overrides["PUT /v1/applications/gateway/mappings/user%3Aalice"] = leak
    assert "password cannot be ****" in rig.run("credential_mapping", **ACCOUNT)["msg"]
    assert CANARY not in rig.output


@pytest.mark.usefixtures("alice")
def test_info_returns_field_names_but_no_values(rig: Rig) -> None:
    """The module can return one mapping or all of them. The result names only the fields that are set."""
    for options in (ALICE, {"application": "gateway"}, {"application": "gateway", "external_id": "A4711"}):
        (info,) = rig.run("credential_mapping_info", **options)["mappings"]
        assert {**ALICE, "external_id": "A4711", "fields": ["password"], "state": "present"}.items() <= info.items()
    assert CANARY not in rig.output


@pytest.mark.usefixtures("alice")
def test_info_reads_every_page(rig: Rig, ssod: FakeSsod) -> None:
    """The number of mappings has no limit."""
    for number in range(2500):
        ssod.state["mappings"]["gateway", f"user:u{number:04d}"] = ssod.state["mappings"]["gateway", "user:alice"]
    info = rig.run("credential_mapping_info", application="gateway")["mappings"]
    assert [mapping["principal"] for mapping in info[::2500]] == ["user:alice", "user:u2499"]
    assert len(info) == 2501


@pytest.mark.usefixtures("alice")
def test_info_returns_an_empty_list_for_absent_objects(rig: Rig) -> None:
    """The mapping or the whole application can be absent."""
    assert rig.run("credential_mapping_info", application="gateway", principal="user:bob")["mappings"] == []
    assert rig.run("credential_mapping_info", application="gateway", external_id="none")["mappings"] == []
    assert rig.run("credential_mapping_info", application="none")["mappings"] == []


def test_masked_credential_is_removed_only_with_consent(rig: Rig, ssod: FakeSsod) -> None:
    ssod.generate()
    rig.run("application", name="bank", type="individual", fields=[{"name": name, "masked": True} for name in ("password", "pin")])
    mapping: dict[str, t.Any] = {"application": "bank", "principal": "user:ann", "external_id": "A"}
    assert rig.run("credential_mapping", **mapping, credentials={"password": "first-one", "pin": "4711"}).changed
    for check in (True, False):
        result = rig.run("credential_mapping", check=check, **mapping, credentials={"password": "second-one"})
        assert result.get("conditions") == ["the masked field pin would be removed"]
    assert rig.run("credential_mapping", **mapping, credentials={"password": "second-one"}, data_loss="accept")["changes"]["removed"] == ["pin"]
