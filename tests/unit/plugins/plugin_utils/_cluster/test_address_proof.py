# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which addresses a cluster uses, and which it refuses."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import with_nodes
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import cluster_errors, database_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import link_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.plan import Inventory, plan_members

Fields = dict[str, t.Any]
NAMES, IPV4, IPV6 = {"a": "a", "b": "b"}, {"a": "192.0.2.1", "b": "192.0.2.2"}, {"a": "2001:db8::1", "b": "2001:db8::2"}
DNS = {"a": [IPV4["a"]], "b": [IPV4["b"]], "a2": [IPV6["a"]], "q": ["192.0.2.9"], "other": ["198.51.100.1"], "alias": [], "localhost": ["127.0.0.1"]}
DUAL_STACK = {name: [IPV4[name], IPV6[name]] for name in NAMES}


def survey(*, in_use: Fields | None = None, dns: Fields | None = None, debian: str = "ab", **fields: t.Any) -> list[Fields]:
    """The answers of a and b. With `in_use`, they run a cluster with these addresses. The hosts in `debian` have the line with 127.0.1.1."""
    if in_use:
        config = with_nodes("nodelist {\n}\n  host: q\n", {name: {"id": ord(name), "address": each} for name, each in in_use.items()})
        running = {"author": "ours", "config": config, "has_resources": True, "loaded": ["a", "b"], "joined": ["a", "b"], "is_quorate": True}
        fields = running | {"database": {"members": in_use}, "floating": {"sso-master-address": "192.0.2.50"}} | fields
    resolved = DNS | {each: [each] for each in IPV4.values()} | (dns or {})
    return [
        {"item": name, "member": fields | {"own_addresses": DUAL_STACK[name], "resolved": resolved | ({name: ["127.0.1.1"]} if name in debian else {})}}
        for name in NAMES
    ]


def plan(wanted: Fields, results: list[Fields]) -> Fields:
    return plan_members(Inventory(list(wanted), {name: {"ansible_host": each} for name, each in wanted.items()}, results))


@pytest.mark.parametrize(
    ("wanted", "results", "written"),
    [
        (NAMES, survey(), IPV4),
        (NAMES, survey(debian=""), NAMES),
        (NAMES, survey(debian="a"), IPV4 | {"b": "b"}),
        (NAMES, survey(dns=DUAL_STACK), IPV6),
        (NAMES, survey(dns={"a": DUAL_STACK["a"]}), IPV4),
        (NAMES, survey(in_use=IPV4, dns=DUAL_STACK), IPV4),
        (NAMES, survey(in_use=NAMES), IPV4),
        (NAMES, survey(in_use=NAMES, debian="a"), IPV4 | {"b": "b"}),
        (NAMES, survey(in_use=NAMES, debian=""), NAMES),
        (NAMES, survey(in_use=NAMES, dns=DUAL_STACK), IPV6),
        (IPV4, survey(in_use=NAMES), IPV4),
        (NAMES, survey(in_use={"a": "203.0.113.1", "b": "203.0.113.2"}, joined=[], is_quorate=False), IPV4),
    ],
)
def test_corosync_gets_addresses_at_which_it_can_listen(wanted: Fields, results: list[Fields], written: Fields) -> None:
    planned = plan(wanted, results)
    assert {name: node["address"] for name, node in planned["nodes"].items()} == written
    assert (planned["errors"], planned["steps"]) == ([], [])


def test_member_that_finds_only_its_loopback_address_is_refused_if_its_address_is_not_known() -> None:
    (error,) = plan(NAMES, survey(in_use=NAMES, debian="a", dns={"a": []}))["errors"]
    assert error.startswith("a resolves a to a loopback address") and "set sso_cluster_link_address" in error


@pytest.mark.parametrize(("in_use", "kept"), [(NAMES, []), (IPV4, ["a", "b"])])
def test_cluster_that_has_never_formed_begins_again_only_with_other_addresses(in_use: Fields, kept: list[str]) -> None:
    assert plan(NAMES, survey(in_use=in_use, has_resources=False))["key_holders"] == kept


@pytest.mark.parametrize(
    ("given", "results", "reason"),
    [
        ({}, survey(), None),
        ({}, survey(in_use=NAMES, dns={"a": [], "q": []}), None),
        ({"a": "alias"}, survey(), "b cannot resolve alias, or only to a loopback address: set sso_cluster_link_address of a"),
        ({"a": "localhost"}, survey(), "b cannot resolve localhost"),
        ({"a": "other"}, survey(), "other is not an address of a"),
        ({"q": "alias"}, survey(in_use=IPV4), "set sso_cluster_link_address of q"),
        ({"q": "other"}, survey(in_use=IPV4, answers={"other": False}), "a, b cannot reach q"),
        ({"q": "other"}, survey(in_use=IPV4, answers={"other": True}), None),
        ({"floating": "203.0.113.5/24"}, survey(remote=["203.0.113.5"]), "sso_cluster_address is 203.0.113.5/24, which is in no network of a, b"),
        ({"floating": "203.0.113.5/24", "interface": "eth1"}, survey(remote=["203.0.113.5"]), None),
        ({"floating": "192.0.2.50/24"}, survey(in_use=IPV4, remote=["192.0.2.50"]), None),
        ({"floating": "192.0.2.9/24"}, survey(in_use=IPV4, answers={"192.0.2.9": True}), "a host has that address already"),
        ({"floating": "192.0.2.51/24"}, survey(in_use=IPV4, answers={"192.0.2.51": False}), None),
    ],
)
def test_new_address_of_the_cluster_needs_a_proof(given: Fields, results: list[Fields], reason: str | None) -> None:
    hostvars = {name: {"ansible_host": given.get(name, name)} for name in "abq"}
    floating = {name: given.get(name, "") for name in ("floating", "interface")}
    errors = cluster_errors(members=["a", "b"], devices=["q"], hostvars=hostvars, results=results, **floating)
    assert [reason and reason in each for each in errors] == ([True] if reason else [])


@pytest.mark.parametrize(
    ("address", "results", "reason"),
    [
        ("a", survey(), None),
        ("alias", survey(in_use=NAMES), "set sso_database_member_address of a"),
        ("a", survey(in_use=NAMES, dns={"a": []}), "b cannot resolve a"),
        ("a2", survey(in_use=NAMES, answers={"a2": False}), "b cannot reach a"),
        ("a2", survey(in_use=NAMES, answers={"a2": True}), None),
    ],
)
def test_new_address_for_replication_needs_a_proof(address: str, results: list[Fields], reason: str | None) -> None:
    hostvars = {each["item"]: {"__sso_addresses": each} for each in results}
    errors = database_errors(addresses=NAMES | {"a": address}, hostvars=hostvars, floating="", interface="")
    assert [reason and reason in each for each in errors] == ([True] if reason else [])


@pytest.mark.parametrize(
    ("variables", "address"),
    [({"ansible_host": "192.0.2.9", "sso_cluster_link_address": "fd77::9"}, "fd77::9"), ({"ansible_host": "192.0.2.9"}, "192.0.2.9"), ({}, "q")],
)
def test_address_for_the_members_need_not_be_the_one_for_ansible(variables: Fields, address: str) -> None:
    assert link_address(name="q", hostvars={"q": variables}) == address
