# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters that convert a role's variables to their declared types, and write them to files."""

from __future__ import annotations

import os
import pathlib
import typing as t

import pytest

pytest.importorskip("ansible.errors")

from ansible.errors import AnsibleFilterError
from ansible_collections.holdfast.sso.plugins.filter.as_dict import as_dict
from ansible_collections.holdfast.sso.plugins.filter.as_list import as_list
from ansible_collections.holdfast.sso.plugins.filter.full_path import full_path
from ansible_collections.holdfast.sso.plugins.filter.host_port import host_port
from ansible_collections.holdfast.sso.plugins.filter.to_toml import to_toml


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        (["group:a"], ["group:a"]),
        ("group:a", ["group:a"]),
        ("group:a, user:b,", ["group:a", "user:b"]),
        ('["group:a", "user:b"]', ["group:a", "user:b"]),
        ("['group:a', 'user:b']", ["group:a", "user:b"]),
        ("[group:a, user:b]", ["group:a", "user:b"]),
        ("group:a; user:b", ["group:a", "user:b"]),
        (["group:a,user:b"], ["group:a", "user:b"]),
        ("", []),
        (None, []),
        (2026, ["2026"]),
        ([1, "a"], ["1", "a"]),
        ([{"host": "b1", "directory": "/srv"}], [{"host": "b1", "directory": "/srv"}]),
    ],
)
def test_as_list_accepts_common_notations(written: t.Any, expected: list[t.Any]) -> None:
    assert as_list(written) == expected


@pytest.mark.parametrize("written", ["['a'", {"a": 1}])
def test_as_list_refuses_other_values(written: t.Any) -> None:
    with pytest.raises(AnsibleFilterError, match="expected a list"):
        as_list(written)


@pytest.mark.parametrize(
    ("written", "expected"),
    [({"a": 1}, {"a": 1}), ('{"a": 1}', {"a": 1}), ("a=1,b=2", {"a": "1", "b": "2"}), ("", {}), (None, {})],
)
def test_as_dict_accepts_common_notations(written: t.Any, expected: dict[str, t.Any]) -> None:
    assert as_dict(written) == expected


def test_as_dict_refuses_other_values() -> None:
    with pytest.raises(AnsibleFilterError, match="this is not a dictionary"):
        as_dict("alice")


@pytest.mark.parametrize("value", ["Prod 🚀", "Zürich", 'a "quoted" \\ text', "a\tb\nc\x00\x1f\x7f", ["group:a", "user:ü"], [], True, False, 7443])
def test_to_toml_output_parses_to_the_same_value(value: t.Any) -> None:
    tomllib = pytest.importorskip("tomllib")
    assert tomllib.loads(f"value = {to_toml(value)}") == {"value": value}


@pytest.mark.parametrize("value", [None, {"a": 1}])
def test_to_toml_refuses_unsupported_types(value: t.Any) -> None:
    with pytest.raises(AnsibleFilterError):
        to_toml(value)


@pytest.mark.parametrize(
    ("host", "port", "joined"),
    [("192.0.2.11", 7443, "192.0.2.11:7443"), ("m1.example.com", "07443", "m1.example.com:7443"), ("2001:db8::11", 7443, "[2001:db8::11]:7443")],
)
def test_host_port_puts_ipv6_addresses_in_brackets(host: str, port: t.Any, joined: str) -> None:
    assert host_port(host, port) == joined


def test_a_relative_path_begins_where_the_playbook_was_started(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert full_path("./backup/prod.age") == f"{tmp_path}/backup/prod.age"
    assert full_path("~/x") == os.path.expanduser("~/x")
    assert (full_path("/srv/x"), full_path(""), full_path(None)) == ("/srv/x", "", "")


def test_roles_write_paths_of_the_control_node_in_full() -> None:
    """With a relative path, `is file` finds a file where the playbook was started, and a lookup does not."""
    roles = pathlib.Path(__file__).resolve().parents[4] / "roles"
    assert [str(path) for path in roles.glob("*/*/*.yml") if "expanduser" in path.read_text(encoding="utf-8")] == []
