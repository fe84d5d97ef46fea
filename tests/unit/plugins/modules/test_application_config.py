# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module application_config shows no values, and application_config_info shows no masked ones."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._store.overwrites import describe_overwrites, describe_returning_values
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-password-c04e"
# The module asks which fields are masked only if Ansible can hide their values.
READ_OF_FIELDS = ["/v1/applications/payroll"]
GATEWAY: dict[str, t.Any] = {"application": "payroll", "name": "gateway"}
PROPERTIES = {"host": "gw.example.com", "password": CANARY}


@pytest.fixture
def payroll(ssod: FakeSsod) -> None:
    """An application with fields, one of them masked."""
    fields = [{"name": "host", "masked": False}, {"name": "port", "masked": False}, {"name": "password", "masked": True}]
    ssod.generate()
    ssod.put_application("payroll", body={"description": "", "fields": fields})


@pytest.fixture
def gateway(rig: Rig, ssod: FakeSsod, payroll: None) -> None:
    """An existing configuration."""
    assert rig.run("application_config", **GATEWAY, properties=PROPERTIES).changed
    ssod.calls.clear()


@pytest.mark.usefixtures("payroll")
def test_a_configuration_is_created_once(rig: Rig, ssod: FakeSsod) -> None:
    """Check mode uses the daemon's dry run, and no value is in any output."""
    predicted, result = rig.assert_idempotent("application_config", **GATEWAY, properties=PROPERTIES)
    assert predicted["config"] == result["config"]
    assert result["config"] == {**GATEWAY, "state": "present", "version": 1, "fields": ["host", "password"]}
    assert result["changes"] == {"added": ["host", "password"], "changed": [], "removed": []}
    assert ssod.state["configs"]["payroll", "gateway"]["properties"] == PROPERTIES
    assert CANARY not in rig.output
    assert "gw.example.com" not in rig.output


@pytest.mark.usefixtures("gateway")
def test_diff_shows_field_names_but_no_values(rig: Rig, ssod: FakeSsod) -> None:
    """It marks the fields that were added or changed, and leaves out those that were removed."""
    properties = {"password": CANARY + "-new", "port": "8443"}
    predicted, result = rig.assert_idempotent("application_config", **GATEWAY, properties=properties)
    assert predicted["diff"] == result["diff"]
    assert result["diff"]["before"]["fields"] == ["host", "password"]
    assert result["diff"]["after"]["fields"] == ["password (changed)", "port (added)"]
    assert result["diff"]["after"]["version"] == 2
    assert result["changes"] == {"added": ["port"], "changed": ["password"], "removed": ["host"]}
    assert CANARY not in rig.output


@pytest.mark.usefixtures("gateway")
def test_a_configuration_is_deleted_once(rig: Rig, ssod: FakeSsod) -> None:
    """A deletion needs no properties."""
    _predicted, result = rig.assert_idempotent("application_config", **GATEWAY, state="absent")
    assert result["config"] == {**GATEWAY, "state": "absent"}
    assert result["changes"]["removed"] == ["host", "password"]
    assert ssod.state["configs"] == {}


@pytest.mark.usefixtures("gateway")
def test_configuration_that_the_database_has_lost_is_deleted(rig: Rig, ssod: FakeSsod) -> None:
    """The list comes from the database. The server still has the configuration in its local copy."""
    ssod.overrides["GET /v1/applications/payroll/config"] = {"configs": []}
    rig.assert_idempotent("application_config", **GATEWAY, state="absent")
    assert ssod.state["configs"] == {}


@pytest.mark.usefixtures("payroll")
def test_configuration_without_properties_can_be_created(rig: Rig) -> None:
    """An empty configuration is not the same as an absent one."""
    rig.assert_idempotent("application_config", **GATEWAY, properties={})


@pytest.mark.usefixtures("gateway")
def test_module_does_not_read_stored_values(rig: Rig, ssod: FakeSsod) -> None:
    """The daemon compares the values. The module reads only the list of names."""
    rig.run("application_config", **GATEWAY, properties=PROPERTIES)
    assert [target for method, target, _body in ssod.calls if method == "GET"] == [*READ_OF_FIELDS, "/v1/applications/payroll/config"]


@pytest.mark.usefixtures("gateway")
def test_update_does_not_overwrite_a_newer_version(rig: Rig, ssod: FakeSsod) -> None:
    """The module sends the version that it has read. If somebody else has written meanwhile, the task fails."""
    rig.run("application_config", **GATEWAY, properties=PROPERTIES | {"host": "h"})
    assert [body["if_version"] for method, _target, body in ssod.calls if method == "PUT"] == [1, 1]
    ssod.overrides["PUT /v1/applications/payroll/config/gateway"] = Problem(409, "version-conflict")
    assert rig.run("application_config", **GATEWAY, properties={"host": "i"})["problem"] == "version-conflict"


@pytest.mark.usefixtures("payroll")
def test_common_words_are_not_masked_in_error_messages(rig: Rig) -> None:
    """Values such as "payroll", "1" and "field" are not replaced by asterisks in error messages."""
    properties = {"host": "payroll", "port": "1", "prot": "field", "ports": "is"}
    result = rig.run("application_config", **GATEWAY, properties=properties)
    assert result["problem"] == "invalid-value"
    assert result["conditions"] == ["ports is not declared", "prot is not declared"]
    assert result["msg"].startswith("payroll has no such fields. (1) ports is not declared. (2) prot is not declared.")


@pytest.mark.usefixtures("payroll")
def test_error_about_a_list_is_readable(rig: Rig) -> None:
    result = rig.run("application_config", **GATEWAY, properties={"host": ["a", "s"], "port": {"e": "t"}})
    assert result["msg"].startswith("the values of properties must be strings. (1) host is list. (2) port is dict.")


@pytest.mark.usefixtures("payroll")
def test_invocation_hides_property_values(rig: Rig) -> None:
    """This does not depend on the values. Short and common ones are hidden too."""
    result = rig.run("application_config", **GATEWAY, properties={"host": "H7", "password": "x9y8z7"})
    assert result["invocation"]["module_args"]["properties"] == {
        "host": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER",
        "password": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER",
    }
    assert "x9y8z7" not in rig.output
    assert "H7" not in rig.output  # upper case, because the random part of the socket's path has none
    assert result["config"]["version"] == 1


@pytest.mark.usefixtures("payroll")
def test_value_in_a_daemon_error_is_masked(rig: Rig, ssod: FakeSsod) -> None:
    """Additional protection: longer values are removed from all messages."""
    leak = Problem(422, "invalid-value", f"password cannot be {CANARY}")
    ssod.overrides["PUT /v1/applications/payroll/config/gateway"] = leak
    result = rig.run("application_config", **GATEWAY, properties=PROPERTIES)
    assert "password cannot be ****" in result["msg"]
    assert CANARY not in rig.output


@pytest.mark.usefixtures("payroll")
def test_booleans_decimals_and_empty_values_are_refused(rig: Rig, ssod: FakeSsod) -> None:
    """YAML has changed the text that somebody wrote. The message names each field and the solution."""
    properties = {"host": None, "port": 8443, "password": True, "rate": 1.10}
    result = rig.run("application_config", **GATEWAY, properties=properties)
    assert result["conditions"] == ["host has no value", "password is bool", "rate is float"]
    assert result["next"] == "put them in quotes, or end their template with `| string`; leave out what has no value"
    assert ssod.calls == [("GET", target, None) for target in READ_OF_FIELDS]


@pytest.mark.usefixtures("payroll")
def test_whole_numbers_are_stored_as_text(rig: Rig, ssod: FakeSsod) -> None:
    """People usually write a port without quotes."""
    rig.assert_idempotent("application_config", **GATEWAY, properties={"port": 8443})
    assert ssod.state["configs"]["payroll", "gateway"]["properties"] == {"port": "8443"}


def test_an_absent_application_is_an_error_except_in_check_mode(rig: Rig, ssod: FakeSsod) -> None:
    """In check mode, an earlier task may have only predicted the application. So the module only warns."""
    predicted = rig.run("application_config", check=True, **GATEWAY, properties=PROPERTIES)
    assert predicted.changed
    assert "payroll is absent" in predicted.output
    assert rig.run("application_config", **GATEWAY, properties=PROPERTIES)["problem"] == "application-not-found"
    assert not rig.run("application_config", **GATEWAY, state="absent").changed


@pytest.mark.usefixtures("gateway")
def test_info_omits_masked_values(rig: Rig, ssod: FakeSsod) -> None:
    """Masked fields appear only by name. All other values can be passed back to the module."""
    for options in (GATEWAY, {"application": "payroll"}):
        (info,) = rig.run("application_config_info", **options)["configs"]
        assert info["properties"] == {"host": "gw.example.com"}
        assert info["masked"] == ["password"]
        assert info["state"] == "present"
    assert CANARY not in rig.output


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize(("has_batches", "requests"), [(True, 4), (False, 7)], ids=["this release", "0.5.0"])
def test_info_reads_all_configurations_in_batches_if_the_server_can(rig: Rig, ssod: FakeSsod, has_batches: bool, requests: int) -> None:
    names = [f"c{number}" for number in range(5)]
    for name in names:
        ssod.put_config("payroll", name, body={"properties": {"host": name}}, dry_run=False)
    if not has_batches:
        ssod.overrides["POST /v1/applications/payroll/config-batch"] = Undescribed(Problem(404, "no-such-path"), "release 0.5.0")
    configs = rig.run("application_config_info", application="payroll")["configs"]
    assert [each["properties"]["host"] for each in configs] == names
    assert len(ssod.calls) == requests


@pytest.mark.usefixtures("gateway")
def test_info_removes_masked_values_that_the_daemon_sends(rig: Rig, ssod: FakeSsod) -> None:
    """A masked value is removed even if the daemon sends it."""
    there = ssod.get_config("payroll", "gateway")
    there["properties"]["password"] = CANARY
    ssod.overrides["GET /v1/applications/payroll/config/gateway"] = there
    (info,) = rig.run("application_config_info", **GATEWAY)["configs"]
    assert info["properties"] == {"host": "gw.example.com"}
    assert CANARY not in rig.output


@pytest.mark.usefixtures("gateway")
def test_info_returns_an_empty_list_for_absent_objects(rig: Rig) -> None:
    """The configuration or the whole application can be absent."""
    assert rig.run("application_config_info", application="payroll", name="none")["configs"] == []
    assert rig.run("application_config_info", application="none")["configs"] == []


@pytest.mark.usefixtures("payroll")
def test_ssh_key_without_its_final_newline_is_refused(rig: Rig, ssod: FakeSsod) -> None:
    key = f"first\r\n{CANARY}\n-----END OPENSSH PRIVATE KEY-----"
    assert "rstrip=false" in rig.run("application_config", **GATEWAY, properties={"password": key})["next"]
    assert ssod.state["configs"] == {}
    assert rig.run("application_config", **GATEWAY, properties={"password": key + "\n"}).changed
    assert stored(ssod) == {"password": key + "\n"}
    assert CANARY not in rig.output


def stored(ssod: FakeSsod) -> dict[str, str]:
    return ssod.state["configs"]["payroll", "gateway"]["properties"]


@pytest.mark.usefixtures("gateway")
def test_merge_keeps_the_other_fields(rig: Rig, ssod: FakeSsod) -> None:
    _predicted, result = rig.assert_idempotent("application_config", **GATEWAY, properties={"port": "1"}, merge=True)
    assert (stored(ssod), result["config"]["fields"]) == ({**PROPERTIES, "port": "1"}, ["host", "password", "port"])
    assert "warnings" not in result


@pytest.mark.usefixtures("gateway")
def test_generate_alone_fills_only_empty_fields_and_removes_none(rig: Rig, ssod: FakeSsod) -> None:
    _predicted, result = rig.assert_idempotent("application_config", **GATEWAY, generate=["password", {"name": "port", "length": "4", "characters": "digits"}])
    assert (stored(ssod), result["changes"]["added"]) == ({**PROPERTIES, "port": "generated port"}, ["port"])
    assert ssod.calls[-1][2] == {"generate": {"password": {}, "port": {"length": 4, "characters": "digits"}}}
    assert "item 1 of generate" in rig.run("application_config", **GATEWAY, generate=[{"name": "port", "lenght": 4}])["msg"]


@pytest.mark.usefixtures("payroll")
def test_on_create_keeps_later_changes(rig: Rig, ssod: FakeSsod) -> None:
    rig.assert_idempotent("application_config", **GATEWAY, properties={"host": "first"}, update="on_create")
    assert not rig.run("application_config", **GATEWAY, properties={"host": "second"}, update="on_create").changed
    assert rig.run("application_config", **GATEWAY, properties={"host": "second"}, generate=["password"], update="on_create").changed
    assert stored(ssod) == {"host": "first", "password": "generated password"}


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize(("host", "update", "fails"), [("theirs", "always", False), ("ours", "on_create", False), ("ours", "always", True)])
def test_parallel_write_fails_the_task_only_if_it_would_be_overwritten(rig: Rig, ssod: FakeSsod, host: str, update: str, fails: bool) -> None:
    def write_first(_target: str, _body: t.Any) -> None:
        ssod.overrides.clear()
        ssod.put_config("payroll", "gateway", {"properties": {"host": "theirs", "password": CANARY}}, dry_run=False)

    ssod.overrides["PUT /v1/applications/payroll/config/gateway"] = write_first
    result = rig.run("application_config", **GATEWAY, properties={"host": host}, generate=["password"], update=update)
    assert (result.failed, result.get("changed", False), stored(ssod)) == (fails, False, {"host": "theirs", "password": CANARY})


def set_history(ssod: FakeSsod, *changes: dict[str, t.Any], older_state: str = "kept") -> None:
    """`changes` are newest first."""
    base = {"time": "2026-11-23T12:00:00Z", "application": "payroll", "kind": "config", "name": "gateway", "caller": "user:anna", "server": "m1"}
    base |= {"action": "change", "restored": None, "removed": [], "written_back_at": None, "former_version": None}
    versions = [
        {"version": number, "state": "current" if number == len(changes) else older_state, "written": base | each | {"version": number}}
        for number, each in zip(range(len(changes), 0, -1), changes, strict=True)
    ]
    history = {**ssod.get_config_history("payroll", "gateway"), "versions": [{**each, "deleted": None, "destroyed": None} for each in versions]}
    ssod.overrides["GET /v1/applications/payroll/config/gateway/history"] = history


ACTIVATION = {"fields": ["password", "the target"]}
NEW_PASSWORD = {"properties": {"password": "other"}, "merge": True}


@pytest.mark.usefixtures("gateway")
@pytest.mark.parametrize(
    ("changes", "options", "loss"),
    [
        ([], {"properties": {"host": "h"}}, "the masked field password would be removed"),
        ([], {"properties": {"password": ""}, "merge": True}, "the masked field password would become empty"),
        ([{"fields": ["host"]}, ACTIVATION], NEW_PASSWORD, "password would lose the value that a change of password has set in its target too"),
        ([{"fields": ["host"]}, {"fields": ["password"], "action": "rollback"}], NEW_PASSWORD, "password would lose the value that user:anna brought back"),
        ([{"fields": ["port"], "removed": ["port"]}, {"fields": ["port"]}], {"generate": ["port"]}, "the one in version 1 may still be in use"),
    ],
)
def test_task_fails_before_it_loses_a_value(rig: Rig, ssod: FakeSsod, changes: list[dict[str, t.Any]], options: dict[str, t.Any], loss: str) -> None:
    set_history(ssod, *changes)
    for check in (True, False):
        result = rig.run("application_config", check=check, **GATEWAY, **options)
        assert (result.failed, stored(ssod)) == (True, PROPERTIES)
        assert loss in result["msg"]
    assert rig.run("application_config", **GATEWAY, **options, data_loss="accept").changed


@pytest.mark.usefixtures("gateway")
@pytest.mark.parametrize("is_activation", [True, False])
def test_merge_checks_a_change_that_comes_between_its_check_and_its_write(rig: Rig, ssod: FakeSsod, is_activation: bool) -> None:
    route, theirs = "PUT /v1/applications/payroll/config/gateway", {"password" if is_activation else "host": "theirs"}

    def write_first(target: str, _body: t.Any) -> None:
        if "dry_run" not in target:
            del ssod.overrides[route]
            ssod.put_config("payroll", "gateway", {"properties": theirs, "merge": True}, dry_run=False)
            set_history(ssod, ACTIVATION if is_activation else {"fields": ["host"]})

    ssod.overrides[route] = write_first
    result = rig.run("application_config", **GATEWAY, **NEW_PASSWORD)
    assert stored(ssod) == {**PROPERTIES, "password": "other", **theirs}
    assert result.get("problem") == ("data-loss" if is_activation else None)


@pytest.mark.usefixtures("gateway")
def test_task_goes_on_if_no_value_in_use_is_lost(rig: Rig, ssod: FakeSsod) -> None:
    set_history(ssod, ACTIVATION)
    assert rig.run("application_config", **GATEWAY, properties={"host": "h"}, merge=True).changed
    set_history(ssod, {"fields": ["password"]}, ACTIVATION)
    assert rig.run("application_config", **GATEWAY, **NEW_PASSWORD).changed
    set_history(ssod, {"fields": ["port"], "removed": ["port"]}, {"fields": ["port"]}, older_state="destroyed")
    assert rig.run("application_config", **GATEWAY, generate=["port"]).changed


@pytest.mark.usefixtures("gateway")
def test_task_does_not_put_a_replaced_password_back(rig: Rig, ssod: FakeSsod) -> None:
    changes = {"added": [], "changed": ["password"], "removed": []}
    ssod.overrides["PUT /v1/applications/payroll/config/gateway"] = {"version": 2, "changes": changes, "new_dates": [], "former_values": ["password"]}
    assert "password would get a value back that somebody has replaced" in rig.run("application_config", **GATEWAY, **NEW_PASSWORD)["msg"]


@pytest.mark.parametrize(
    ("versions", "reason"),
    [
        ([(2, "current", "password"), (1, "kept", "password")], None),
        ([(2, "current", "host"), (1, "kept", "password")], None),
        ([(7, "current", "host")], None),  # the application keeps no history
        ([(2, "current", "password"), (1, "destroyed", "password")], "the destroyed version 1"),
        ([(3, "current", "password"), (2, "kept", "password"), (1, "destroyed", "password")], "the destroyed version 1"),
        ([(12, "current", "host"), (11, "kept", "host")], "the history no longer shows"),
        ([(12, "current", "host"), (11, "kept", "password")], "the history no longer shows"),
    ],
)
def test_any_password_counts_as_the_replaced_one_if_that_is_gone(versions: list[tuple[int, str, str]], reason: str | None) -> None:
    history = [{"version": number, "state": state, "written": {"fields": [field]}} for number, state, field in versions]
    assert [str(reason) in each for each in describe_returning_values(history, {"added": [], "changed": ["password"]}, ["password"], ())] == [True] * bool(
        reason
    )


@pytest.mark.usefixtures("gateway")
def test_task_does_not_create_a_destroyed_password_again(rig: Rig, ssod: FakeSsod) -> None:
    assert rig.run("application_config", **GATEWAY, state="absent").changed
    set_history(ssod, {"fields": ["host"]}, {"fields": ["password"]}, older_state="destroyed")
    assert "the destroyed version 1" in rig.run("application_config", **GATEWAY, properties=PROPERTIES)["msg"]
    assert rig.run("application_config", **GATEWAY, properties={"host": "h"}, generate=["password"]).changed


@pytest.mark.usefixtures("gateway")
def test_deleted_configuration_with_a_changed_password_is_not_created_again(rig: Rig, ssod: FakeSsod) -> None:
    assert rig.run("application_config", **GATEWAY, state="absent").changed
    set_history(ssod, {"fields": ["host"]}, ACTIVATION)
    assert "ssoctl config undelete" in rig.run("application_config", **GATEWAY, properties=PROPERTIES, update="on_create")["msg"]
    assert rig.run("application_config", **GATEWAY, properties=PROPERTIES, data_loss="accept").changed


@pytest.mark.usefixtures("gateway")
def test_pending_value_is_deleted_only_with_consent(rig: Rig) -> None:
    pending = {**GATEWAY, "name": "gateway.next"}
    assert rig.run("application_config", **pending, properties=PROPERTIES).changed
    assert "ssoctl config discard" in rig.run("application_config", **pending, state="absent")["msg"]
    assert rig.run("application_config", **pending, state="absent", data_loss="accept").changed


def test_change_by_the_own_user_of_a_mapping_counts_as_a_value_in_use() -> None:
    versions = [{"written": {"fields": ["password"], "action": "change", "caller": "user:ann", "time": "noon"}}]
    changes = {"changed": ["password"], "removed": []}
    assert describe_overwrites(versions, changes, (), "user:ann") == ["password would lose the value that its own user set at noon"]
    assert describe_overwrites(versions, changes, (), "user:bob") == []


@pytest.mark.usefixtures("gateway")
def test_task_writes_nothing_if_the_history_cannot_be_read(rig: Rig, ssod: FakeSsod) -> None:
    ssod.overrides["GET /v1/applications/payroll/config/gateway/history"] = Problem(503, "database-unavailable")
    assert (rig.run("application_config", **GATEWAY, **NEW_PASSWORD).failed, stored(ssod)) == (True, PROPERTIES)


@pytest.mark.usefixtures("gateway")
def test_configuration_that_a_unit_loads_is_deleted_only_with_consent(rig: Rig, ssod: FakeSsod) -> None:
    assert rig.run("unit_credential", application="payroll", unit="job.service", credential="pw", config="gateway", field="password").changed
    assert rig.run("application_config", **GATEWAY, state="absent").get("conditions") == ["job.service loads password as pw"]
    assert stored(ssod) == PROPERTIES
    assert rig.run("application_config", **GATEWAY, state="absent", data_loss="accept").changed
