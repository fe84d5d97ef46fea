# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lookups config and credential return values to the template, and show them nowhere else.

Each test runs ansible itself with its most verbose output, so that any leaked value becomes visible.
"""

from __future__ import annotations

import hashlib
import json
import os
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-password-5ad0 {{ lookup('env', 'HOME') }}"
ROOT = pathlib.Path(__file__).resolve().parents[4]


@pytest.fixture
def payroll(ssod: FakeSsod) -> None:
    """A configuration, and a mapping of the caller."""
    fields = [{"name": "host", "masked": False}, {"name": "password", "masked": True}]
    ssod.generate()
    ssod.put_application("payroll", body={"description": "", "fields": fields})
    ssod.put_config("payroll", "gateway", {"properties": {"host": "gw", "password": CANARY}}, dry_run=False)
    body = {"external_id": "A4711", "position": 0, "disabled_by_administrator": None, "credentials": {"password": CANARY}}
    ssod.put_mapping("payroll", "user:alice", body, dry_run=False)


def ansible(rig: Rig, directory: pathlib.Path, expression: str) -> subprocess.CompletedProcess[str]:
    """The output of ansible for an assertion with this expression."""
    collection = directory / "ansible_collections" / "holdfast" / "sso"
    collection.parent.mkdir(parents=True)
    collection.symlink_to(ROOT)
    task = {"ansible.builtin.assert": {"that": [expression]}, "vars": {"sso_lookup_socket": rig.socket_path}}
    play = [{"hosts": "localhost", "connection": "local", "gather_facts": False, "tasks": [task]}]
    (directory / "play.yml").write_text(json.dumps(play))
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "SSOD_"))}
    environment = {**kept, "ANSIBLE_COLLECTIONS_PATH": str(directory), "ANSIBLE_NOCOLOR": "1", "HOME": str(directory)}
    command = [sys.executable, "-m", "ansible", "playbook", "-vvvvv", "-i", "localhost,", str(directory / "play.yml")]
    result = subprocess.run(command, env=environment, cwd=directory, capture_output=True, text=True, check=False)
    assert CANARY.partition(" ")[0] not in result.stdout + result.stderr
    return result


def digest(value: str) -> str:
    return hashlib.sha256(value.encode()).hexdigest()


@pytest.mark.medium
@pytest.mark.usefixtures("payroll")
def test_config_lookup_returns_all_fields_or_one(rig: Rig, tmp_path: pathlib.Path) -> None:
    """Masked values are included by default. No value is evaluated as a template, and none is printed."""
    result = ansible(
        rig,
        tmp_path,
        "(lookup('holdfast.sso.config', 'payroll/gateway').host == 'gw')"
        f" and (lookup('holdfast.sso.config', 'payroll/gateway', field='password') | hash('sha256') == '{digest(CANARY)}')"
        " and (lookup('holdfast.sso.config', 'payroll/gateway', reveal=false) == {'host': 'gw'})"
        " and (query('holdfast.sso.config', 'payroll/gateway', 'payroll/gateway') | length == 2)",
    )
    assert result.returncode == 0, result.stdout


@pytest.mark.medium
@pytest.mark.usefixtures("payroll")
def test_credential_lookup_returns_the_callers_mapping(rig: Rig, tmp_path: pathlib.Path) -> None:
    """The lookup returns the external account with all values, or a single value."""
    result = ansible(
        rig,
        tmp_path,
        "(lookup('holdfast.sso.credential', 'payroll').external_id == 'A4711')"
        f" and (lookup('holdfast.sso.credential', 'payroll').credentials.password | hash('sha256') == '{digest(CANARY)}')"
        f" and (lookup('holdfast.sso.credential', 'payroll', field='password') | hash('sha256') == '{digest(CANARY)}')",
    )
    assert result.returncode == 0, result.stdout
    assert "cannot be reached" not in result.stderr


@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize("lookup", ["'holdfast.sso.config', 'payroll/gateway'", "'holdfast.sso.credential', 'payroll'"])
def test_lookup_warns_of_a_value_that_may_be_out_of_date(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path, lookup: str) -> None:
    ssod.cached_at = "2026-11-23T12:00:00Z"
    result = ansible(rig, tmp_path, f"lookup({lookup}) is mapping")
    assert result.returncode == 0, result.stdout
    assert f"values that a server had at {ssod.cached_at}" in " ".join(result.stderr.split())


@pytest.mark.medium
@pytest.mark.usefixtures("payroll")
def test_terms_can_be_a_list_or_numbers(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path) -> None:
    """Playbooks pass variables as terms, and a variable may contain a list or a number."""
    ssod.put_application("4711", body={"description": "", "fields": [{"name": "password", "masked": True}]})
    body = {"external_id": "B1", "position": 0, "disabled_by_administrator": None, "credentials": {"password": CANARY}}
    ssod.put_mapping("4711", "user:alice", body, dry_run=False)
    result = ansible(
        rig,
        tmp_path,
        "(query('holdfast.sso.config', ['payroll/gateway', 'payroll/gateway'], field='host') == ['gw', 'gw'])"
        " and (lookup('holdfast.sso.credential', 4711).external_id == 'B1')",
    )
    assert result.returncode == 0, result.stdout


@pytest.mark.medium
@pytest.mark.usefixtures("payroll")
def test_variable_with_the_socket_can_be_a_template(rig: Rig, tmp_path: pathlib.Path) -> None:
    rig.socket_path = "{{ '" + rig.socket_path + "' }}"
    result = ansible(rig, tmp_path, "lookup('holdfast.sso.config', 'payroll/gateway', field='host') == 'gw'")
    assert result.returncode == 0, result.stdout


@pytest.mark.slow
@pytest.mark.usefixtures("payroll")
@pytest.mark.parametrize(
    ("expression", "words"),
    [
        ("lookup('holdfast.sso.config', 'payroll')", "'payroll' is not the name of a configuration. Next: write APPLICATION/NAME"),
        ("lookup('holdfast.sso.config', field='password')", "has field=password, but no name to look up"),
        ("lookup('holdfast.sso.config', [], field='password')", "has field=password, but no name to look up"),
        ("lookup('holdfast.sso.credential', field='password')", "has field=password, but no name to look up"),
        ("lookup('holdfast.sso.credential', none)", "a term must be text, and one is empty"),
        ("lookup('holdfast.sso.config', 'payroll/gateway', field='prot')", "name one of its fields: host, password"),
        ("lookup('holdfast.sso.config', 'payroll/gateway', feild='host')", "the option feild does not exist: did you mean field?"),
        ("lookup('holdfast.sso.config', 'none/gateway')", "there is no application none"),
        ("lookup('holdfast.sso.credential', 'payroll', field='pin')", "the mapping of user:alice in payroll has no readable field pin"),
        ("lookup('holdfast.sso.config', 'a/b', socket='/none.sock')", "there is no socket /none.sock"),
    ],
)
def test_lookup_error_names_the_missing_object_but_no_value(rig: Rig, tmp_path: pathlib.Path, expression: str, words: str) -> None:
    """The message says what is missing, and what to do next."""
    result = ansible(rig, tmp_path, f"{expression} is defined")
    assert result.returncode != 0
    assert words in " ".join((result.stdout + result.stderr).split())
