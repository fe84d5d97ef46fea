# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each host tests the ports that it needs, and a closed one is named once."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks import ports

STANDBY = {"sso_servers": ["m1", "m2", "s1"], "sso_master": ["m1"], "sso_standbys": ["m2"], "sso_database": ["db1"], "sso_monitoring": ["p1"]}
CLUSTER = {"sso_servers": ["c1", "c2", "s1"], "sso_cluster": ["c1", "c2"], "sso_database": ["c1", "c2"], "sso_quorum_device": ["q1"]}
CLOSED = {"target": "m1", "host": "192.0.2.1", "port": 7443, "protocol": "tcp", "service": "ssod", "is_required": True, "reason": "nothing answers"}


def plan(name: str, groups: dict[str, list[str]], variables: dict[str, dict[str, str | None]] | None = None, **own: t.Any) -> list[str]:
    """The probes. Those that only warn end with a question mark."""
    own = {"address": f"{name}:7443", "port": 7443, "topology": "standby_promotion", "engine": "postgresql", "database_host": "db"} | own
    source = ports.Source(name, groups, lambda host, key: (variables or {}).get(host, {}).get(key, ""), database_port=5432, **own)
    return [f"{each['host']} {each['port']}{'' if each['is_required'] else '?'}" for each in ports.plan_probes(source)]


def test_a_server_needs_the_database_and_every_server_that_may_become_master() -> None:
    assert plan("s1", STANDBY) == ["m1 7443", "m2 7443", "db 5432"]
    assert plan("m1", STANDBY) == ["m2 7443", "s1 7443?", "db 5432"]
    assert plan("p1", STANDBY) == ["m1 7443?", "m2 7443?", "s1 7443?"]
    assert plan("db1", STANDBY) == []
    assert plan("s1", STANDBY, engine="external") == ["m1 7443", "m2 7443"]


def test_a_member_needs_the_other_members_and_the_quorum_device_but_no_floating_address() -> None:
    variables: dict[str, dict[str, str | None]] = {"c2": {"sso_cluster_link_address": "link2", "sso_database_member_address": "data2"}}
    assert plan("c1", CLUSTER, variables, topology="database_cluster") == ["c2 7443", "s1 7443?", "data2 5432", "link2 5405", "q1 5403"]
    assert plan("c1", CLUSTER, topology="database_cluster", engine="external") == ["c2 7443", "s1 7443?"]


def test_each_server_is_tested_at_its_own_address() -> None:
    probes = plan("s1", STANDBY, {"m1": {"ansible_host": "2001:db8::1", "sso_port": "8443"}, "m2": {"sso_address": "[::2]:9"}})
    assert probes[:2] == ["2001:db8::1 8443", "::2 9"]


def test_an_address_that_is_unknown_or_wrong_is_not_tested() -> None:
    assert plan("s1", STANDBY, {"m1": {"sso_address": None}, "m2": {"sso_address": "m2:70000"}}) == ["db 5432"]
    assert plan("s1", STANDBY, address="from-the-play:7443") == ["db 5432"]


def test_one_sentence_names_all_hosts_that_miss_a_port() -> None:
    found = ports.closed_ports({"s2": {"closed_ports": [CLOSED]}, "s1": {"closed_ports": [CLOSED, CLOSED | {"port": 1, "is_required": False}]}}, ["m1"])
    assert [[each.partition(". Open")[0] for each in found[kind]] for kind in ("errors", "warnings")] == [
        ["s1, s2 cannot reach port 7443/tcp of m1 (192.0.2.1): nothing answers"],
        ["s1 cannot reach port 1/tcp of m1 (192.0.2.1): nothing answers"],
    ]


def test_a_closed_port_is_refused_only_if_one_of_the_two_hosts_is_new() -> None:
    def kinds(is_set_up: bool, **targets: dict[str, bool]) -> list[str]:
        found = ports.closed_ports({"s1": {"closed_ports": [CLOSED], "is_set_up": is_set_up}, **targets}, ["m1"])
        return [kind for kind, sentences in found.items() if sentences]

    assert kinds(True, m1={"is_set_up": True}) == kinds(True) == ["warnings"]
    assert kinds(True, m1={"is_set_up": False}) == kinds(False, m1={"is_set_up": True}) == kinds(False) == ["errors"]


def test_a_new_plain_server_is_refused_if_the_master_cannot_resolve_its_name() -> None:
    def kinds(reason: str, is_set_up: bool) -> list[str]:
        closed = CLOSED | {"target": "s1", "is_required": False, "reason": reason}
        found = ports.closed_ports({"m1": {"closed_ports": [closed], "is_set_up": True}, "s1": {"is_set_up": is_set_up}}, ["s1"])
        return [kind for kind, sentences in found.items() if sentences]

    assert kinds(ports.NO_ADDRESS, is_set_up=False) == ["errors"]
    assert kinds(ports.NO_ADDRESS, is_set_up=True) == kinds("nothing answers", is_set_up=False) == ["warnings"]


def test_a_host_that_is_down_has_no_closed_port() -> None:
    assert ports.closed_ports({"s1": {"closed_ports": [CLOSED]}}, ["s1"]) == {"errors": [], "warnings": []}


def test_a_firewall_that_the_run_opens_counts_only_afterwards() -> None:
    checks = {"s1": {"closed_ports": [CLOSED]}, "m1": {"has_firewalld": True, "opens_firewalld": True}}
    assert [len(ports.closed_ports(checks, ["m1"], is_open)["errors"]) for is_open in (False, True)] == [0, 1]
