# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A certificate has the address at which others reach the host, also if Ansible reaches it at another one."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.own_files import plan_own_files, read_own_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import read_service

SERVER = {"sso_certificate_directory": "/etc/ssod/tls", "ansible_host": "192.0.2.1"}
POSTGRESQL = {"sso_certificate_directory": "/etc/postgresql/tls", "sso_certificate_takes_crl": True, "ansible_host": "192.0.2.9"}
CLUSTER = {"sso_topology": "database_cluster", "sso_database_address": "192.0.2.40/24", "sso_certificate_names": "192.0.2.8"}
FILES = {"sso_certificate_file": "/a.pem", "sso_certificate_key_file": "/a.key", "sso_certificate_ca_file": "/ca.pem"}
GROUPS = {"sso_servers": ["m1"], "sso_monitoring": ["m1"], "sso_cluster": ["c1"]}


def plan(host: str, variables: dict[str, t.Any]) -> dict[str, t.Any]:
    return plan_own_files(read_own_files(read_service(host, GROUPS, variables.get), GROUPS, variables.get))


@pytest.mark.parametrize(
    ("host", "variables", "addresses", "reached_at"),
    [
        ("m1", SERVER, ["192.0.2.1"], ["192.0.2.1"]),
        ("m1", SERVER | {"sso_address": "198.51.100.2:7443"}, ["198.51.100.2"], ["198.51.100.2"]),
        ("m1", SERVER | {"sso_address": "[2001:db8:1::3]:7443"}, ["[2001:db8:1::3]"], ["[2001:db8:1::3]"]),
        ("db1", POSTGRESQL, ["192.0.2.9"], ["192.0.2.9"]),
        ("db1", POSTGRESQL | {"sso_database_host": "db.example.com"}, ["db.example.com"], ["db.example.com"]),
        ("c1", POSTGRESQL | CLUSTER, ["192.0.2.40", "192.0.2.8"], ["192.0.2.40"]),
        ("m1", {"sso_certificate_directory": "/etc/prometheus/holdfast/tls", "ansible_host": "alias"}, [], []),
    ],
)
def test_certificate_needs_the_address_for_others(host: str, variables: dict[str, t.Any], addresses: list[str], reached_at: list[str]) -> None:
    assert read_service(host, GROUPS, variables.get).names == [f"DNS:{host}", *addresses]
    assert plan(host, variables)["requirements"]["reached_at"] == reached_at


@pytest.mark.parametrize(
    ("host", "service", "key_file", "taken"),
    [
        ("m1", POSTGRESQL, "", None),
        ("m1", POSTGRESQL, "/a.key", None),
        ("m1", POSTGRESQL, "/b.key", "/b.key"),
        ("db1", POSTGRESQL, "", "/a.key"),
        ("m1", SERVER, "/b.key", "/a.key"),
    ],
)
def test_postgresql_beside_ssod_needs_another_key(host: str, service: dict[str, t.Any], key_file: str, taken: str | None) -> None:
    planned = plan(host, service | FILES | {"sso_service_certificate_file": "/b.pem", "sso_service_certificate_key_file": key_file})
    assert (None if "m1 also runs ssod" in str(planned["errors"]) else planned["sources"]["key"]) == taken
