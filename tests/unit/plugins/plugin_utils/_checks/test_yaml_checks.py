# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Values that YAML changes are found by reading the file that they come from."""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.holdfast.sso.plugins.action._role_variables import (
    NON_ROLE_VARIABLES,
    VARIABLE_RANGES,
    load_variable_specs,
    unknown_dict_key_errors,
    variable_range_errors,
    variable_typo_warnings,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import (
    FileReader,
    number_variable_yaml_errors,
    text_option_yaml_errors,
    text_variable_yaml_errors,
)


def option_errors(file: pathlib.Path, text: str) -> list[str]:
    """The misread values of the options `text` and `texts` when Ansible loads them from a file."""
    file.write_text(text)
    loader = DataLoader()
    options: dict[str, t.Any] = loader.load_from_file(str(file))
    return text_option_yaml_errors(options, ("text", "texts"), loader.get_text_file_contents)


@pytest.mark.parametrize(
    "value", ["0470", "00123", "12:30", "+49301234", "0x1F", "1_000", "1.10", "yes", "&k7 horse", "2026-12-24 10:30:00", "\u201chorse\u201d"]
)
def test_a_value_that_yaml_changes_is_found(tmp_path: pathlib.Path, value: str) -> None:
    """The message contains name and line, but not the value."""
    for text in (f"text: {value}\n", f"texts: {{other: x, pin: {value}}}\n", f"# first\ntexts:\n  pin: {value} # why\n"):
        (errors,) = option_errors(tmp_path / "v.yml", text)
        assert errors.startswith(("text ", "texts.pin "))
        assert value not in errors


@pytest.mark.parametrize(
    ("name", "written", "is_refused"),
    [
        ("text", "horse #7", True),
        ("text", "horse # 7", False),
        ("credentials", "horse # why", False),
        ("credentials", "horse #7", True),
        ("credentials", "horse  # why", False),
        ("credentials", "horse #gitleaks:allow", False),
    ],
)
def test_value_that_yaml_cuts_off_at_a_hash_is_found(tmp_path: pathlib.Path, name: str, written: str, is_refused: bool) -> None:
    """A space after the hash means that the rest of the line is a real comment."""
    file = tmp_path / "v.yml"
    file.write_text(f"{name}:\n  pin: {written}\n")
    loader = DataLoader()
    errors = text_option_yaml_errors(loader.load_from_file(str(file)), (name,), loader.get_text_file_contents)
    assert [f"{name}.pin " in each and "begins a comment" in each for each in errors] == [True] * is_refused


@pytest.mark.parametrize(
    "value", ["5432", "-1", "1.5", '"0470"', "'&k7 horse'", "horse", "A&B", "A#7", "2026-12-24", "'horse #7'", "'\u201chorse\u201d'", "{a: &x horse, b: *x}"]
)
def test_values_that_yaml_keeps_are_accepted(tmp_path: pathlib.Path, value: str) -> None:
    """Examples are numbers in their usual form, quoted text, and anchors that an alias uses."""
    assert option_errors(tmp_path / "v.yml", f"texts: {value if value[0] == '{' else f'{{pin: {value}}}'}\n") == []


@pytest.mark.parametrize("account", ["alice", "bob", "nina"])
def test_account_with_a_single_backslash_in_quotes_is_refused(tmp_path: pathlib.Path, account: str) -> None:
    """YAML takes it for the start of a control character."""
    file = tmp_path / "v.yml"
    loader = DataLoader()
    for written, is_refused in (f'"CORP\\{account}"', True), (f'"CORP\\\\{account}"', False), (f"CORP\\{account}", False):
        file.write_text(f"external_id: {written}\n")
        errors = text_option_yaml_errors(loader.load_from_file(str(file), cache="none"), ("external_id",), loader.get_text_file_contents)
        assert ["control character" in each for each in errors] == [True] * is_refused


def variable_errors(file: pathlib.Path, check: t.Callable[[str, t.Any, FileReader], list[str]], written: str) -> list[str]:
    """The errors in a role's variable when Ansible loads it from a file."""
    file.write_text(f"sso_x: {written}\n")
    loader = DataLoader()
    return check("sso_x", loader.load_from_file(str(file))["sso_x"], loader.get_text_file_contents)


@pytest.mark.parametrize(
    ("written", "error"),
    [
        ("0470", "read as a number"),
        ("00123", "read as a number"),
        ("0x1F", "read as a number"),
        ("0b11", "read as a number"),
        ("1_000", "read as a number"),
        ("+49301234", "read as a number"),
        ("1.10", "read as a number"),
        ("12:30:45", "read as a number"),
        ("[group:a, 0470]", "read as a number"),
        ("{passwd: 0470}", "read as a number"),
        ("on", "read as a boolean"),
        ("No", "read as a boolean"),
        ("[group:a, off]", "read as a boolean"),
        ("2026-12-24 10:30:00", "read as a date"),
        ("[group: a]", "read as a dictionary"),
        ("[\u201cgroup:a\u201d]", "in curly quotes, which"),
    ],
)
def test_text_that_yaml_changes_is_refused(tmp_path: pathlib.Path, written: str, error: str) -> None:
    (errors,) = variable_errors(tmp_path / "v.yml", text_variable_yaml_errors, written)
    assert errors.startswith("sso_x")
    assert f"is {error}" in errors
    assert "YAML" in errors


@pytest.mark.parametrize(
    "written", ["2026", "-1", "1.5", "2026-12-24", '"0470"', "'on'", "m1 #master", "&a m1", "[group:a, 2026]", "{ssl: true, ipport: 623}", "", "[]"]
)
def test_text_that_yaml_keeps_is_accepted(tmp_path: pathlib.Path, written: str) -> None:
    assert variable_errors(tmp_path / "v.yml", text_variable_yaml_errors, written) == []


def test_variable_with_an_invisible_character_is_refused(tmp_path: pathlib.Path) -> None:
    """It comes along when people copy an address from a web page."""
    (errors,) = variable_errors(tmp_path / "v.yml", text_variable_yaml_errors, "[m1, m2\u200b]")
    assert errors.startswith("sso_x[1] ")
    assert "an invisible character" in errors


@pytest.mark.parametrize(
    ("written", "is_refused"),
    [("07443", True), ("1:30", True), ("7443", False), ("0", False), ("0.5", False), ("1_000", False), ("0x1F", False), ('"07443"', False)],
)
def test_octal_and_base_60_numbers_are_refused(tmp_path: pathlib.Path, written: str, is_refused: bool) -> None:
    assert len(variable_errors(tmp_path / "v.yml", number_variable_yaml_errors, written)) == is_refused


@pytest.mark.medium
def test_variables_are_checked_wherever_they_are_set(tmp_path: pathlib.Path) -> None:
    """They can be set in a YAML or INI inventory, in a play, with -e, or through another variable."""
    (tmp_path / "a.yml").write_text("all: {vars: {sso_environment: 0470, sso_listen: '{{ own }}', own: 12:30, sso_port: 07443, sso_cluster_name: 2026}}\n")
    (tmp_path / "b.ini").write_text(
        "h1 sso_address=1_000 sso_fence_agent='\"0x1F\"'\nh2 sso_operator=0x1F sso_database_port=0470 sso_database_host=2026\n"
        '[all:vars]\nsso_alert_runbooks=1_000\nsso_page_listen="1_000"\nsso_auditors=group:a # why\nsso_sealing_provider="a # b"\n'
    )
    (tmp_path / "play.yml").write_text(
        "- hosts: all\n  gather_facts: false\n  vars: {sso_new_master: 007, sso_rotate: yes}\n  tasks:\n"
        "    - holdfast.sso._role_variables: {hosts: '{{ ansible_play_hosts_all }}'}\n      run_once: true\n"
    )
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "a.yml", "-i", "b.ini", "play.yml", "-e", '{"sso_index_url": 0470}', "-e", "x=1"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    reasons = json.JSONDecoder().raw_decode(done.stdout.partition("FAILED! => ")[2])[0]["reasons"]
    assert all("put it in quotes" in each for each in reasons)
    named = {each.partition(": ")[2].split()[0] for each in reasons}
    assert " ".join(reasons).count("""write '"VALUE"'""") == 2
    assert named == {
        "sso_environment",
        "sso_listen",
        "sso_port",
        "sso_address",
        "sso_operator",
        "sso_new_master",
        "sso_index_url",
        "sso_alert_runbooks",
        "sso_auditors",
    }


@pytest.mark.medium
def test_a_variable_without_a_value_does_not_replace_its_default(tmp_path: pathlib.Path) -> None:
    """People copy a list of variables, and leave the values open. Some variables may stay empty."""
    (tmp_path / "a.yml").write_text(
        "all: {hosts: {h1: {sso_port: , sso_control_dir: '', sso_administrators: }}, vars: {sso_environment: , sso_page_listen: , sso_fence_agent: ,"
        " sso_database_host: , sso_address: '{{ ansible_facts.x.y }}:1', sso_event_port: 70000, sso_backup_shares: {treshold: 2}}}\n"
    )
    (tmp_path / "play.yml").write_text("- hosts: all\n  gather_facts: false\n  tasks: [{holdfast.sso._role_variables: {hosts: [h1]}}]\n")
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "a.yml", "play.yml"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    empty = [line.split()[0].strip('"') for line in result.stdout.splitlines() if "has no value. Next: write one" in line]
    assert empty == ["sso_administrators", "sso_control_dir", "sso_environment", "sso_port"]
    assert '"sso_backup_shares.treshold does not exist: did you mean threshold?",\n' in result.stdout
    assert '"sso_event_port is 70000: use 1 to 65535"' in result.stdout


@pytest.mark.medium
@pytest.mark.parametrize(("entry_point", "refused"), [(None, []), ("password/main", ["sso_test"]), ("server/import_variables", ["sso_config.version"])])
def test_variables_of_another_job_may_be_the_users_own(tmp_path: pathlib.Path, entry_point: str | None, refused: list[str]) -> None:
    (tmp_path / "a.yml").write_text("all: {hosts: {h1: {sso_test: no, sso_config: {version: 1.10}, sso_principal: 007, sso_newer_rows: }}}\n")
    task = {"holdfast.sso._role_variables": {"hosts": ["h1"], "entry_point": entry_point}}
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "a.yml", "play.yml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert sorted(set(re.findall(r"not what was written: ([\w.]+)", done.stdout))) == refused
    assert (done.returncode != 0) == bool(refused), done.stdout


def test_misspelt_variable_names_cause_a_warning() -> None:
    """People may have other variables that begin with sso_."""
    known = load_variable_specs().keys() | NON_ROLE_VARIABLES
    assert variable_typo_warnings({"sso_databse_host", "sso_team", "sso_port", "sso_store_host", "port"}, known) == [
        "no role uses the variable sso_databse_host: did you mean sso_database_host?"
    ]


def test_every_number_has_limits() -> None:
    assert {name for name, option in load_variable_specs().items() if option["type"] in ("int", "float")} == set(VARIABLE_RANGES)


@pytest.mark.parametrize(
    ("value", "is_refused"), [(0, True), (1, False), (65535, False), ("65535", False), (65536, True), ("99999", True), (-7443, True), ("x", False)]
)
def test_a_port_is_at_most_65535(value: t.Any, is_refused: bool) -> None:
    """The role's argument specification already refuses values that are not numbers."""
    assert bool(variable_range_errors("sso_port", value)) == is_refused


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("sso_original_options", {"witout": ["A"], "replace": True}, ["sso_original_options.witout does not exist: did you mean without?"]),
        ("sso_original_options", "replace=yes,encodng=cp1252", ["sso_original_options.encodng does not exist: did you mean encoding?"]),
        ("sso_backup_copies", [{"directory": "/a"}, {"directory": "/b", "hots": "h1"}], ["sso_backup_copies.hots does not exist: did you mean host?"]),
        ("sso_backup_copies", [{"directory": "/a", "x": 1}], ["sso_backup_copies.x does not exist: use directory, host"]),
    ],
)
def test_misspelt_key_is_refused_with_the_nearest_one(name: str, value: t.Any, expected: list[str]) -> None:
    assert unknown_dict_key_errors(name, value, load_variable_specs()[name]["options"]) == expected


@pytest.mark.medium
def test_names_that_yaml_changes_are_refused(tmp_path: pathlib.Path) -> None:
    """They would be stored under another name. A comment after a name is only a comment."""
    (tmp_path / "play.yml").write_text(
        "- hosts: localhost\n  gather_facts: false\n  tasks:\n"
        "    - holdfast.sso.application:\n        name: 0470\n        description: payroll #old\n        contact: +49301234\n"
        "        fields: [{name: on, masked: true}, {name: host, label: 1.10}, {name: 2026}]\n"
    )
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "play.yml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    result = json.loads(done.stdout.partition("FAILED! => ")[2].partition("\n")[0])
    assert [condition.split()[0] for condition in result["conditions"]] == ["name", "contact", "fields[0].name", "fields[1].label"]


# Runs Ansible as if a later version had moved its private code: the collection cannot import it, and Ansible itself can.
ANSIBLE_WITHOUT_INTERNALS = """
import builtins, runpy
real_import = builtins.__import__
def restricted_import(name, globals=None, *args, **kwargs):
    if name.startswith("ansible._internal") and (globals or {}).get("__name__", "").startswith("ansible_collections.holdfast."):
        raise ImportError(name)
    return real_import(name, globals, *args, **kwargs)
builtins.__import__ = restricted_import
runpy.run_module("ansible", run_name="__main__")
"""


@pytest.mark.medium
@pytest.mark.parametrize("has_internals", [True, False])
@pytest.mark.parametrize(
    "task",
    [
        "holdfast.sso.credential_mapping: {socket: none.sock, application: a, principal: 'user:b', credentials: {password: 0470}}",
        "{holdfast.sso._role_variables: {hosts: []}, vars: {sso_environment: 0470}}",
    ],
    ids=["module", "role variable"],
)
def test_a_warning_says_if_ansible_does_not_allow_the_check(tmp_path: pathlib.Path, task: str, has_internals: bool) -> None:
    (tmp_path / "play.yml").write_text(f"- hosts: localhost\n  connection: local\n  gather_facts: false\n  tasks:\n    - {task}\n")
    program = ["-m", "ansible"] if has_internals else ["-c", ANSIBLE_WITHOUT_INTERNALS]
    command = [sys.executable, *program, "playbook", "-i", "localhost,", "play.yml"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ("is read as a number by YAML" in result.stdout) == has_internals, result.stdout
    assert result.stderr.count("cannot detect values that YAML has changed") == (0 if has_internals else 1), result.stderr
