# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which edits of the inventory change the members of a cluster, and which are refused."""

from __future__ import annotations

import base64
import itertools
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import parse_nodes, with_nodes
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.plan import Inventory, plan_members, plan_removal
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.rebuild import (
    Rebuild,
    list_old_fence_requests,
    list_running_members,
    old_fence_errors,
    plan_rebuild,
)

Fields = dict[str, t.Any]
Hosts = dict[str, Fields]
CLONES = ["sso-database-clone", "sso-master-clone"]
OWN_DATA = {"data": {"/data": {"mark": "", "is_used": True}}}
STOPPED = {"joined": [], "loaded": [], "is_quorate": False, "resources": []}


def config(nodes: str, device: bool = False) -> str:
    return with_nodes("nodelist {\n}\n" + "    device {\n" * device, {name: {"id": ord(name) - 96, "address": name} for name in nodes})


def cluster(nodes: str, running: str | None = None, *, device: bool = False, **fields: t.Any) -> Hosts:
    """The hosts that run. Each letter is a host, and the first one is active."""
    running = running or nodes
    host = {
        "author": "ours",
        "config": config(nodes, device),
        "has_resources": True,
        "loaded": list(nodes),
        "joined": list(running),
        "votes": len(running) + device,
        "is_quorate": len(running) + device > (len(nodes) + device) / 2,
        "pacemaker_nodes": list(nodes),
        "resources": [*CLONES, *(f"sso-fence-{name}" for name in nodes)],
        "promoted": dict.fromkeys(CLONES, running[0]),
        "database": {"data": "/data", "size": 2 if device else max(3, len(nodes)), "members": {name: name for name in nodes}},
        "data": {"/data": {"mark": "ours", "is_used": True}},
    }
    return dict.fromkeys(running, host | fields)


def obstacle(kind: str, member: str = "") -> list[Fields]:
    return [{"kind": kind, "text": f"it is {kind}", "member": member, "resource": ""}]


def results(hosts: Hosts) -> list[Fields]:
    return [{"item": name, "member": host} for name, host in hosts.items()]


def site(members: str, hosts: Hosts, enrolled: str = "abc", **variables: Fields) -> Fields:
    """Members that are not in `hosts` are new hosts."""
    info = {"server": {"managed_by": "cluster"}, "servers": [{"name": name, "may_become_master": True} for name in enrolled]}
    blank: Hosts = {name: {} for name in members}
    return plan_members(Inventory(list(members), blank | variables | {"s": {"__sso_info": info}}, results(blank | hosts), servers=["s"]))


def remove(name: str, hosts: Hosts, is_gone: bool = False) -> Fields:
    return plan_removal(name=name, members=list("abc"), results=results(hosts), is_gone=is_gone)


def rebuild(lost: str, members: str, hosts: Hosts) -> Fields:
    blank: Hosts = {name: {} for name in members}
    return plan_rebuild(Rebuild(list(lost), list(members), list(members), blank, results(blank | hosts), runs_database=True))


PLANS = {
    "first run": (lambda: site("abc", {}, enrolled=""), ""),
    "second run": (lambda: site("abc", cluster("abc")), ""),
    "all stopped": (lambda: site("abc", cluster("abc", **STOPPED)), ""),
    "all stopped, beside a former member": (lambda: site("abd", cluster("abc", "c", **STOPPED) | cluster("abd", **STOPPED)), ""),
    "dropped node is back": (lambda: site("abd", cluster("abd", pacemaker_nodes=list("abcd"), obstacles=obstacle("stuck", "c")), enrolled="abd"), "drop c"),
    "newcomer": (lambda: site("abd", cluster("ab")), "add d"),
    "second of two": (lambda: site("ad", cluster("a", device=True)), "add d"),
    "three become five": (lambda: site("abcde", cluster("abc")), "add d, add e"),
    "reinstalled": (lambda: site("abc", cluster("abc", "ab")), "add c"),
    "stopped by hand": (lambda: site("abd", cluster("abc", "ab") | cluster("abc", "c", **STOPPED)), "drop c, add d"),
    "no server any more": (lambda: site("abd", cluster("abc", "ab"), enrolled="ab"), "drop c, add d"),
    "addition not reloaded": (lambda: site("abd", cluster("ab", config=config("abd"))), "add d"),
    "active member": (lambda: remove("a", cluster("abc")), "drop a"),
    "dead member": (lambda: remove("c", cluster("abc", "ab"), is_gone=True), "drop c"),
    "removed from Pacemaker by hand": (lambda: remove("c", cluster("abc", "ab", pacemaker_nodes=["a", "b"])), "drop c"),
    "only its fence device is left": (lambda: remove("c", cluster("ab", resources=[*CLONES, "sso-fence-c"])), "drop c"),
    "one of two": (lambda: remove("a", cluster("ab", device=True)), "drop a"),
    "plain server": (lambda: remove("s", cluster("abc", "a")), ""),
}
REFUSALS = {
    "has no quorum, so a change": lambda: site("ade", cluster("abc", "a")),
    "cluster of a, b, c has no quorum": lambda: site("abc", cluster("abc", "a")),
    "second cluster": lambda: site("def", {}),
    "two clusters": lambda: site("ade", cluster("ade") | cluster("abc", "bc")),
    "run rebuild_cluster.yml -e sso_lost_members=b,c": lambda: site("ade", {"a": {"given_up": "b,c"}}, enrolled=""),
    "a still runs": lambda: site("bc", cluster("abc")),
    "c is a member that may only be off": lambda: site("abd", cluster("abc", "ab")),
    "may only be off, and is not": lambda: site("abd", cluster("abc", "ab"), enrolled=""),
    "the earlier c": lambda: site("abc", cluster("abc", "ab"), c={"ansible_host": "other"}),
    "another host runs in the cluster as c": lambda: site("abc", cluster("abc") | {"c": {}}),
    "Corosync cannot change it": lambda: site("abc", cluster("abc"), c={"ansible_host": "other"}),
    "first wipe it": lambda: site("abc", cluster("ab") | cluster("abc", "c")),
    "data of its own": lambda: site("abd", cluster("ab") | {"d": OWN_DATA}),
    "same version": lambda: site("abd", cluster("ab") | {"d": {"data": {"/other": {}}}}),
    "writes would stop": lambda: site("ade", cluster("a", device=True)),
    "with more members, writes would stop": lambda: site("abcde", cluster("abc", obstacles=obstacle("unfit", "b"))),
    "cannot do with fewer members": lambda: site("abc", cluster("abcde", "abc", obstacles=obstacle("unfit", "b"))),
    "cluster-rebuild.md": lambda: remove("c", cluster("abc", "ab", obstacles=obstacle("unfit", "b")), is_gone=True),
    "ask that person first: it is paused": lambda: site("abc", cluster("abc", obstacles=obstacle("paused"))),
    "removal of b could split": lambda: remove("b", cluster("abc", "a"), is_gone=True),
    "quorum that was forced": lambda: remove("b", cluster("abc", "a", is_quorate=True), is_gone=True),
    "add -e sso_server_is_gone": lambda: remove("c", cluster("abc", "ab")),
    "c is not gone": lambda: remove("c", cluster("abc") | {"c": {}}, is_gone=True),
    "while it is stuck": lambda: remove("c", cluster("abc", "ab", obstacles=obstacle("stuck")), is_gone=True),
    "without b, the cluster would have no quorum": lambda: remove("b", cluster("abc", "ab")),
    "without a, the cluster would have no quorum": lambda: remove("a", cluster("ab", device=True, votes=2)),
    "too few members could run sso-database-clone": lambda: remove("a", cluster("abc", obstacles=obstacle("unfit", "b"))),
    "b runs in the cluster, and must learn": lambda: remove("c", cluster("abc") | {"b": {}}),
    "has a quorum, so nothing": lambda: rebuild("c", "abd", cluster("abc", "ab")),
    "are a majority": lambda: rebuild("c", "abd", cluster("abc", "ab", **STOPPED)),
    "sso_lost_members=b,c": lambda: rebuild("b", "ade", cluster("abc", "a")),
    "b is not lost": lambda: rebuild("bc", "ade", cluster("abc", "a", switched_on=["b"])),
    "still in the inventory": lambda: rebuild("bc", "abc", cluster("abc", "a")),
    "d needs an empty PostgreSQL": lambda: rebuild("bc", "ade", cluster("abc", "a") | {"d": OWN_DATA}),
    "only one can go on": lambda: rebuild("cde", "abf", cluster("abcde", "ab")),
}


@pytest.mark.parametrize("case", PLANS)
def test_safe_change_is_planned(case: str) -> None:
    make_plan, steps = PLANS[case]
    plan = make_plan()
    assert (plan["errors"], ", ".join(f"{step['action']} {step['member']}" for step in plan["steps"])) == ([], steps)


@pytest.mark.parametrize("reason", REFUSALS)
def test_unsafe_change_is_refused(reason: str) -> None:
    plan = REFUSALS[reason]()
    assert reason in plan["errors"][0]
    assert not plan.get("steps")


def test_rebuild_gives_up_the_old_cluster_only_once() -> None:
    first, second = rebuild("bc", "ade", cluster("abc", "a")), rebuild("bc", "ade", cluster("ade"))
    assert (first["errors"], list(first["survivors"])) == ([], ["a"])
    assert second == {"errors": [], "survivors": {}}


def test_first_master_of_a_rebuild_is_neither_a_new_host_nor_a_plain_server() -> None:
    hostvars = {name: {"__sso_info": {"server": {"managed_by": "cluster", "may_become_master": name == "a"}}} for name in "as"}
    assert list_running_members(members=list("ads"), hostvars=hostvars | {"d": {"__sso_info": {}}}) == ["a"]


def test_members_keep_their_ids_and_their_key() -> None:
    plan = site("abc", cluster("bc") | {"a": {"author": "ours"}})
    assert {name: node["id"] for name, node in plan["nodes"].items()} == {"a": 4, "b": 2, "c": 3}
    assert plan["key_holders"] == ["b", "c", "a"]


@pytest.mark.parametrize(
    ("hosts", "key"),
    [
        ({}, {"source": "a", "is_missing": True, "differs": True}),
        ({"b": {"key_checksum": "made"}}, {"source": "b", "is_missing": False, "differs": True}),
        (cluster("abc", key_checksum="ours"), {"source": "a", "is_missing": False, "differs": False}),
        (cluster("bc", key_checksum="ours") | {"a": {"key_checksum": "foreign"}}, {"source": "b", "is_missing": False, "differs": True}),
    ],
)
def test_key_is_made_once_and_never_taken_from_a_newcomer(hosts: Hosts, key: Fields) -> None:
    assert site("abc", hosts, enrolled="")["key"] == key


def subsets(names: str) -> list[str]:
    return ["".join(each) for size in range(1, len(names) + 1) for each in itertools.combinations(names, size)]


@pytest.mark.medium
@pytest.mark.parametrize("nodes", ["abc", "abcde"])
def test_no_inventory_leaves_a_quorum_to_the_hosts_that_are_off(nodes: str) -> None:
    """The hosts that are off are no servers any more, so only the quorum can refuse."""
    accepted = 0
    for running, members in itertools.product(subsets(nodes), subsets(nodes + "xy")):
        before, present = set(nodes), set(running)
        for step in site(members, cluster(nodes, running), enrolled=running)["steps"]:
            after = set(parse_nodes(step["config"]))
            assert len(before ^ after) <= 1 and present <= after
            assert len(present) > len(before - present) and len(present) > len(after - present)
            before, present, accepted = after, present | ({step["member"]} & after), accepted + 1
    assert accepted > 0


@pytest.mark.parametrize(("node", "agent", "askers"), [("b", "fence_old", ["d"]), ("b", "fence_new", ["a"]), ("d", "fence_old", [])])
def test_one_host_tries_the_fence_password_of_a_cluster_with_the_lost_members(node: str, agent: str, askers: list[str]) -> None:
    device = '<primitive id="sso-fence-a" type="fence_old"><instance_attributes><nvpair name="password" value="p&amp;"/></instance_attributes></primitive>'
    cib = f'<cib><configuration><nodes><node uname="{node}"/></nodes><resources>{device}</resources></configuration></cib>'
    hostvars: Hosts = {name: {"sso_fence_agent": agent} for name in "ade"}
    hostvars["a"]["__sso_old_cib"] = {"content": base64.b64encode(cib.encode()).decode()}
    requests = list_old_fence_requests(lost=["b", "c"], members=list("ade"), hostvars=hostvars)
    assert [each["asker"] for each in requests if "password=p&\n" in each["input"]] == askers
    refused = [code for code in (0, 1, 2, 124) if old_fence_errors(lost=["b"], results=[{"item": each, "rc": code} for each in requests])]
    assert refused == ([0, 2, 124] if askers else [])
