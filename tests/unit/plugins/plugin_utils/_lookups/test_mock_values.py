# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""sso_mock_values answers only in a test, and fills placeholders as a real delivery does."""

from __future__ import annotations

import base64
import json
import os
import pathlib
import re
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.mock import MockFiles, list_credential_files, make_mock_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock import MockValues, find_mock_values
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock_probe import Target, probe_real_setup
from ansible_collections.holdfast.sso.tests.unit.support.rig import run_module

VALUES = {"billing/db": {"password": "it's", "key": "AP8="}, "billing/odd": {"port": 5432}, "tax": {"external_id": "A1", "credentials": {"pin": "1"}}}


@pytest.mark.parametrize(
    ("switch", "variables", "reason"),
    [
        ("", {}, "HOLDFAST_MOCK=1 is not in"),
        ("0", {"sso_mock_values": {}}, "HOLDFAST_MOCK=1 is not in"),
        ("1", {"groups": {"sso_servers": ["m1"]}}, "has the SSO server m1"),
        ("1", {"groups": {"sso_master": ["m1"]}}, "has the SSO server m1"),
        ("1", {"sso_lookup_servers": ["m1:7443"]}, "sso_lookup_servers names"),
    ],
)
def test_variable_is_refused_in_a_run_that_may_be_real(monkeypatch: pytest.MonkeyPatch, switch: str, variables: dict[str, t.Any], reason: str) -> None:
    monkeypatch.setenv("HOLDFAST_MOCK", switch)
    with pytest.raises(SsodError, match=reason):
        find_mock_values({"sso_mock_values": VALUES} | variables, lambda value: value)


def test_lookup_refuses_a_host_that_it_cannot_ask() -> None:
    with pytest.raises(SsodError, match="web1 does not answer"):
        probe_real_setup(Target("web1", {"ansible_connection": "no_such_plugin"}, {}), lambda value: value)


def test_lookups_give_no_test_value_to_a_real_host_or_in_place_of_a_named_server(tmp_path: pathlib.Path) -> None:
    ssh = tmp_path / "ssh"  # it answers the probe as a real client does
    ssh.write_text("#!/bin/sh\necho found /etc/ssoctl/tls; echo found no more\n")
    ssh.chmod(0o755)
    lookups = ["'holdfast.sso.config', 'billing/db'", "'holdfast.sso.credential', 'tax'", "'holdfast.sso.config', 'billing/db', servers=['m1:7443']"]
    tasks = [{"debug": {"msg": "{{ lookup(" + each + ") }}"}, "ignore_errors": True} for each in lookups]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "vars": {"sso_mock_values": VALUES}, "tasks": tasks}]))
    environment = os.environ | {"HOME": str(tmp_path), "HOLDFAST_MOCK": "1", "ANSIBLE_SSH_EXECUTABLE": str(ssh)}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "web1,", "play.json"]
    printed = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False).stdout
    config, credential, with_server = (line for line in printed.splitlines() if line.startswith("fatal:"))
    assert "is a real client or server" in config and "is a real client or server" in credential
    assert "the option servers names an SSO server" in with_server


@pytest.mark.medium
def test_lookup_asks_each_host_that_a_delegated_task_gives_its_value_to(tmp_path: pathlib.Path) -> None:
    ssh = tmp_path / "ssh"  # only the host at real.invalid answers the probe as a real client does
    ssh.write_text('#!/bin/sh\ncase "$*" in *real.invalid*) echo found /etc/ssoctl/tls ;; esac; echo found no more\n')
    ssh.chmod(0o755)
    hosts = {"web1": {"address": "real.invalid"}, "test1": {"address": "test.invalid"}}
    lookup = "{{ lookup('holdfast.sso.config', 'billing/db', field='password') }}"
    shared = {"ansible_host": "{{ address }}", "sso_mock_values": VALUES, "password": lookup}
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts, "vars": shared}}))
    show, loop = {"debug": {"msg": lookup}}, {"debug": {"msg": "{{ item }}"}, "loop": [lookup]}
    of_localhost = {"debug": {"msg": "{{ hostvars.localhost.password }}"}}
    cases = [
        ("localhost", show | {"delegate_to": "web1"}, "refused"),
        ("localhost", show | {"delegate_to": "test1"}, "given"),
        ("test1", show | {"delegate_to": "web1"}, "refused"),
        ("test1", show | {"delegate_to": "localhost"}, "given"),
        ("test1", show | {"delegate_to": "{{ item }}", "loop": ["test1", "web1", "localhost"]}, "given refused given"),
        ("test1", loop | {"delegate_to": "web1"}, "refused"),
        ("test1", loop | {"delegate_to": "localhost"}, "given"),
        ("test1", loop | {"delegate_to": "{{ 'web1' if item else 'test1' }}"}, "refused"),
        ("test1", of_localhost | {"delegate_to": "web1"}, "refused"),
        ("test1", of_localhost, "given"),
        ("web1", of_localhost, "refused"),
        ("web1", show | {"delegate_to": "localhost"}, "refused"),
        ("web1", show | {"connection": "local"}, "refused"),
    ]
    plays = [{"hosts": host, "gather_facts": False, "tasks": [task | {"ignore_errors": True}]} for host, task, _expected in cases]
    (tmp_path / "play.json").write_text(json.dumps(plays))
    environment = os.environ | {"HOME": str(tmp_path), "HOLDFAST_MOCK": "1", "ANSIBLE_SSH_EXECUTABLE": str(ssh)}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    printed = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False).stdout
    results = [re.findall(r"^(ok):|^(?:fatal|failed):.*web1 is a real", each, re.MULTILINE) for each in printed.split("PLAY [")[1:]]
    seen = [" ".join("given" if is_ok else "refused" for is_ok in each) for each in results]
    assert seen == [expected for _host, _task, expected in cases], printed


@pytest.mark.parametrize("path", ["/etc/ssod", "/etc/ssoctl/tls"])
def test_delivery_writes_no_test_value_on_a_real_host(monkeypatch: pytest.MonkeyPatch, path: str) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os.path, "lexists", lambda each: each == path)
    result = run_module("_mock_deliveries", request=json.dumps({"files": [], "absent": []}))
    assert (result.changed, result["real_setup"]) == (False, path)


def test_environment_alone_changes_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_MOCK", "1")
    assert find_mock_values({}, lambda value: value) is None


def test_mapping_has_the_form_of_a_real_one() -> None:
    assert MockValues(VALUES).get("applications", "tax", "credentials").items() >= VALUES["tax"].items()


def test_removal_finds_the_files_of_a_credential_for_an_escaped_unit() -> None:
    deliveries, _errors = read_deliveries([{"credential": "key", "value": "billing/db/key", "unit": r"vpn@head\x2doffice"}], [])
    written = {each["dest"] for each in make_mock_files(deliveries, {}, MockValues(VALUES)).files}
    assert written == set(list_credential_files(deliveries[0]["name"]))


def make_file(text: str) -> MockFiles:
    deliveries, _errors = read_deliveries([{"template": __file__, "dest": "/etc/a/b"}], ["/"])
    return make_mock_files(deliveries, {"/etc/a/b": text}, MockValues(VALUES))


@pytest.mark.parametrize(("text", "content"), [("P=@sso(billing/db/password|shell)", b"P='it'\"'\"'s'"), ("@sso(billing/db/key|base64decode)\n", b"\0\xff")])
def test_file_has_the_real_escapes(text: str, content: bytes) -> None:
    assert base64.b64decode(make_file(text).files[0]["content"]) == content


@pytest.mark.parametrize(
    ("placeholder", "reason"),
    [("db/password", "does not fit"), ("db/user", "has no user in billing/db"), ("web/user", "no values for billing/web"), ("odd/port", "are not text")],
)
def test_missing_or_unfit_value_is_an_error(placeholder: str, reason: str) -> None:
    made = make_file(f"P=@sso(billing/{placeholder})")
    assert made.files == [] and reason in made.errors[0]
