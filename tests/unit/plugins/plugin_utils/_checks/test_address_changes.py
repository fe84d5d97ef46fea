# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which host must prove which new address."""

from __future__ import annotations

import dataclasses
import json
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import plan_proofs, port_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._monitoring.settings import (
    list_address_changes,
    list_listener_changes,
    list_targets,
    list_webhooks,
)

GROUPS = {"sso_servers": ["m1", "s1"], "sso_database": ["db1"], "sso_clients": ["web1"]}
PRESENT = {"address": "192.0.2.1:7443", "listen": "0.0.0.0:7443", "database": "192.0.2.9:5432"}
FLAGS = ("is_required", "listens_later", "exists_later")


def plan(wanted: dict[str, str], present: dict[str, str] = PRESENT, opens_firewalld: bool = False) -> dict[str, list[str]]:
    """The flags of each host's proof, in a run that is limited to m1 and db1."""
    database = Host(name="db1", found={}, is_set_up=True, opens_firewalld=opens_firewalld)
    server = dataclasses.replace(database, name="m1", found={"addresses": present}, wanted_addresses=PRESENT | wanted, is_listed=True)
    proofs = plan_proofs(hosts=[server, database], groups=GROUPS, database_variables={"sso_database_address": "192.0.2.40/24"}, is_restoring=False)
    return {each["host"]: [flag for change in each["changes"] for flag in FLAGS if change[flag]] for each in proofs}


def test_unchanged_and_new_hosts_need_no_proof() -> None:
    assert plan({}) == plan({"address": "new:7443"}, present={}) == {}


def test_hosts_outside_the_limit_prove_the_address_of_a_master() -> None:
    assert plan({"address": "new:7443", "listen": "[::]:7443"}) == {"m1": ["is_required", "exists_later"], "s1": ["is_required"], "web1": []}


@pytest.mark.parametrize(
    ("wanted", "options", "host", "flags"),
    [
        ({"address": "[2001:db8::1]:7443", "listen": "[::]:7443"}, {}, "web1", ["listens_later"]),
        ({"address": "192.0.2.1:7444", "listen": "0.0.0.0:7444"}, {}, "web1", ["listens_later"]),
        ({"address": "192.0.2.1:7444", "listen": "0.0.0.0:7444"}, {"opens_firewalld": True}, "web1", ["listens_later", "exists_later"]),
        ({"database": "new:5432"}, {"opens_firewalld": True}, "m1", ["is_required"]),
        ({"database": "192.0.2.9:5433"}, {}, "m1", ["is_required", "listens_later"]),
        ({"database": "192.0.2.40:5432"}, {}, "m1", ["is_required", "exists_later"]),
    ],
)
def test_proof_does_not_demand_what_the_run_sets_up(wanted: dict[str, str], options: dict[str, t.Any], host: str, flags: list[str]) -> None:
    assert plan(wanted, **options)[host] == flags


def test_prometheus_proves_only_the_addresses_that_change() -> None:
    present = json.dumps(list_targets(servers=["m1", "m2"], hostvars={"m1": {}, "m2": {}}, environment="e"))
    changes = list_address_changes(present=present, servers=["m1", "m2", "s1"], hostvars={"m1": {"ansible_host": "alias"}, "m2": {}, "s1": {}})
    assert [(each["server"], each["old"], each["new"]) for each in changes] == [("m1", "m1:7443", "alias:7443")]


def test_alertmanager_proves_only_an_address_that_replaces_another() -> None:
    def changes(**hostvars: dict[str, str]) -> list[tuple[str, str]]:
        return [(each["old"], each["new"]) for each in list_listener_changes(present=present, listeners=list(hostvars), hostvars=hostvars)]

    present = json.dumps(list_webhooks(listeners=["control"], hostvars={"control": {}}, tls="/tls"))
    assert changes(control={}) == changes(control={}, second={}) == []
    assert changes(control={"ansible_host": "alias"}) == [("control:5005", "alias:5005")]


def test_server_checks_its_own_new_listener() -> None:
    assert list(plan({"listen": "m1:7443"})) == ["m1"]


def test_listener_cannot_leave_the_port_of_the_address() -> None:
    moved = PRESENT | {"listen": "0.0.0.0:8443"}
    assert "write the new port there too" in port_errors(name="m1", present=PRESENT, wanted=moved)[0]
    assert port_errors(name="m1", present=PRESENT, wanted=moved | {"address": "192.0.2.1:8443"}) == []
    assert port_errors(name="m1", present=moved, wanted=moved) == port_errors(name="m1", present={}, wanted=moved) == []
