# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which variables become fields."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._variable_import import find_variables, own_secret_warnings


def test_variables_are_taken_by_prefix_and_by_name_from_the_hosts_that_have_them() -> None:
    hosts = {"db1": {}, "web1": {"vault_b_key": "k", "token": "t", "other": 1}, "web2": {"vault_b_key": "k"}}
    found = find_variables(hosts, "vault_b", ["token"])
    assert (found.values, found.fields, found.errors) == ({"key": "k", "token": "t"}, {"vault_b_key": "key", "token": "token"}, [])


@pytest.mark.parametrize(
    ("hosts", "names", "reason"),
    [
        ({"a": {"v_x": "canary1"}, "b": {"v_x": "canary1"}, "c": {"v_x": "canary2"}}, [], "v_x differs between the hosts a, c."),
        ({"a": {"v_x": 470}}, [], "v_x is a number, a boolean or a date"),
        ({"a": {"v_x": None}}, [], "v_x is empty"),
        ({"a": {"v_x": {"user": "canary"}}}, [], "v_x is a dictionary"),
        ({"a": {"v_x": "canary\udcff"}}, [], "v_x is binary"),
        ({"a": {"v_": "canary"}}, [], "v_ leaves no name"),
        ({"a": {"v_x": "canary", "x": "canary"}}, ["x"], "would both be the field x"),
        ({"a": {"v_x": "canary"}}, ["y"], "no host has the variable y"),
        ({"a": {"w_x": "canary"}}, [], "no host has a variable that begins with v_"),
    ],
)
def test_unfit_variable_is_refused_without_its_value(hosts: dict[str, t.Any], names: list[str], reason: str) -> None:
    (error,) = find_variables(hosts, "v_", names).errors
    assert reason in error
    assert "canary" not in error


def test_nothing_is_imported_without_a_prefix_or_a_name() -> None:
    assert "no variable is named" in find_variables({"a": {"x": "y"}}, "", []).errors[0]


def test_secrets_of_holdfast_itself_get_a_warning() -> None:
    assert [each.split()[1] for each in own_secret_warnings(["vault_sso_database_password", "vault_espresso_key"])] == ["vault_sso_database_password"]
