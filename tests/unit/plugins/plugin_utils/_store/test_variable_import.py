# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which variables become fields."""

from __future__ import annotations

import datetime
import typing as t

import pytest
from ansible.template import trust_as_template
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.variable_import import find_unused_definitions, find_variables


def test_variables_are_taken_by_prefix_and_by_name_from_the_hosts_that_have_them() -> None:
    hosts = {"db1": {}, "web1": {"vault_b_key": "k", "token": "t", "other": 1}, "web2": {"vault_b_key": "k"}}
    found = find_variables(hosts, "vault_b", ["token"], "app", "main")
    assert (found.configs, list(found.lines), found.errors) == ({"main": {"key": "k", "token": "t"}}, ["token", "vault_b_key"], [])


@pytest.mark.parametrize(
    ("value", "text", "ending"),
    [
        ("470", "470", "field='x')"),
        ("a\0b", "a\0b", "field='x')"),
        (470, "470", "from_json"),
        (None, "null", "from_json"),
        ({"b": [True, 1.0], "a": "ü"}, '{"b": [true, 1.0], "a": "ü"}', "from_json"),
        ({80: "on"}, "80: 'on'\n", "from_yaml"),
        ([datetime.date(2027, 1, 2)], "- 2027-01-02\n", "from_yaml"),
    ],
)
def test_line_gives_back_the_type(value: object, text: str, ending: str) -> None:
    found = find_variables({"a": {"v_x": value}}, "v_", [], "app", "main")
    assert found.configs == {"main": {"x": text}} and found.lines["v_x"].endswith(f'{ending} }}}}"')


def test_each_host_gets_its_own_value_if_they_differ() -> None:
    found = find_variables({"a": {"v_x": "1"}, "b": {"v_x": 1}, "c": {}}, "v_", [], "app", "main")
    assert found.configs == {"main.a": {"x": '"1"'}, "main.b": {"x": "1"}}
    assert "'app/main.' ~ inventory_hostname" in found.lines["v_x"] and "staging and production" in found.warnings[0]


@pytest.mark.parametrize(
    ("hosts", "names", "reason"),
    [
        ({"a": {"v_x": "canary1"}, "next": {"v_x": "canary2"}}, [], "main.next cannot be the name"),
        ({"a": {"v_x": {"user": b"canary"}}}, [], "v_x is binary"),
        ({"a": {"v_x": ["canary" * 200_000]}}, [], "v_x has more than 1,048,576"),
        ({"a": {"v_x": "canary\udcff"}}, [], "v_x is binary"),
        ({"a": {"v_": "canary"}}, [], "v_ leaves no name"),
        ({"a": {"v_x": "canary", "x": "canary"}}, ["x"], "would both be the field x"),
        ({"a": {"v_x": "canary"}}, ["y"], "no host has the variable y"),
        ({"a": {"w_x": "canary"}}, [], "no host has a variable that begins with v_"),
    ],
)
def test_unfit_variable_is_refused_without_its_value(hosts: dict[str, t.Any], names: list[str], reason: str) -> None:
    (error,) = find_variables(hosts, "v_", names, "app", "main").errors
    assert reason in error
    assert "canary" not in error


def test_value_that_no_host_gets_is_named() -> None:
    groups = {"all": {"v_a": "de{%fault", "v_b": [trust_as_template("{{ x }}")], "other": 1}, "web": {"v_a": "own"}, "empty": {"v_c": "canary"}}
    warnings = find_unused_definitions(groups, {"web1": {"v_a": "own", "v_b": "x"}}, "v_", [])
    assert [each.partition("values of ")[2] for each in warnings] == ["all, so keep them there: v_a", "empty, so keep them there: v_c"]


def test_each_value_of_a_host_is_read_once() -> None:
    reads = []

    class Variables(dict[str, t.Any]):
        def __getitem__(self, name: str) -> t.Any:
            reads.append(name)
            return super().__getitem__(name)

    files = {f"web{number}": {"v_smtp": {"users": [number]}} for number in range(50)}
    assert find_unused_definitions(files, {name: Variables(each) for name, each in files.items()}, "v_", []) == []
    assert len(reads) == len(files)


def test_nothing_is_imported_without_a_prefix_or_a_name() -> None:
    assert "no variable is named" in find_variables({"a": {"x": "y"}}, "", [], "app", "main").errors[0]


def test_secrets_of_holdfast_itself_get_a_warning() -> None:
    found = find_variables({"a": {"vault_sso_database_password": "x", "vault_espresso_key": "y"}}, "vault_", [], "app", "main")
    assert [each.split()[1] for each in found.warnings] == ["vault_sso_database_password"]


def test_key_that_ansible_reserves_in_json_is_stored_as_yaml() -> None:
    assert "from_yaml" in find_variables({"a": {"v_x": {"__ansible_unsafe": 1}}}, "v_", [], "app", "main").lines["v_x"]
