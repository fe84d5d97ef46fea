# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Plans how the running cluster gets the members of the inventory: one member at a time, and with a quorum before and after each step.

A plan follows from the state of the hosts alone, and each step can be repeated. So the next run completes an interrupted one.
"""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import Nodes, has_quorum_device, with_nodes
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.failover import (
    DATABASE_CLONE,
    FENCE_PREFIX,
    MASTER_CLONE,
    NOT_SET_UP,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import (
    corosync_addresses,
    is_same_address,
    loopback_errors,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import HostVars, link_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import (
    LAST_RESORT,
    NO_QUORUM_ADVICE,
    REPLACE_RUNBOOK,
    Fields,
    Host,
    RunningCluster,
    find_running_cluster,
    read_hosts,
)

OUR_RESOURCES = (DATABASE_CLONE, "sso-database-address", MASTER_CLONE, "sso-master-address")


@dataclasses.dataclass(frozen=True)
class Inventory:
    """The input of `plan_members`: the members that the inventory wants, and what the hosts have reported.

    `results` are those of the module _cluster_info. `lost` are the members that rebuild_cluster.yml gives up. In site.yml, each of the `servers` has
    its status in the variable `__sso_info`.
    """

    members: t.Sequence[str]
    hostvars: HostVars
    results: t.Sequence[Fields]
    servers: t.Sequence[str] = ()
    lost: t.Sequence[str] = ()

    @property
    def statuses(self) -> list[Fields]:
        return [info for name in self.servers if "server" in (info := self.hostvars[name].get("__sso_info", {}))]

    def may_be_server(self, name: str) -> bool:
        """Whether `name` may still be an enrolled server. Without the SSO database, nobody knows which servers were removed."""
        lists = [{each["name"] for each in info["servers"]} for info in self.statuses if info.get("servers")]
        return name in lists[0] if lists else name in self.servers or bool(self.statuses)


def plan_members(inventory: Inventory) -> dict[str, t.Any]:
    """Plan how the cluster gets the members of the inventory. The result has these keys:

    errors       the reasons against the run
    steps        what tasks/members of the role cluster do, in this order
    is_changing  whether this run changes the members, or completes such a change
    nodes        the id and the address of each member afterwards
    key_holders  the members whose key for Corosync counts
    key          the member that is the `source` of that key, whether it `is_missing` there, and whether it `differs` on another member
    """
    hosts = read_hosts(inventory.results)
    running = find_running_cluster(hosts, leaving=set(hosts) - set(inventory.members))
    holders = [name for name in inventory.members if name in hosts and hosts[name].author == "ours"]
    holders.sort(key=lambda name: (not hosts[name].is_established, not hosts[name].is_quorate))
    addresses = corosync_addresses({name: link_address(name=name, hostvars=inventory.hostvars) for name in inventory.members}, hosts)
    if not any(host.is_established for host in hosts.values()):
        # An earlier run may have started Corosync at addresses that do not work. A reload cannot change them, so such a host begins again.
        holders = [name for name in holders if all(addresses.get(each, node["address"]) == node["address"] for each, node in hosts[name].nodes.items())]
    nodes = _number_nodes(addresses, {name: node for holder in reversed(holders) for name, node in hosts[holder].nodes.items()}, running)
    silent = [f"{name} does not answer: bring it back. If it is gone for good, see {REPLACE_RUNBOOK}" for name in inventory.members if name not in hosts]
    steps: list[Fields] = []
    if running is None:
        errors = [*_stopped_cluster_errors(inventory, hosts), *silent]
    elif not (errors := silent or running.split_errors() or _pause_errors(running)):
        errors, steps = _plan_changes(inventory, running, nodes)
    if begun := {host.given_up for host in hosts.values()} - {"", ",".join(sorted(inventory.lost))}:
        errors = [f"a rebuild of the cluster is not complete: run rebuild_cluster.yml -e sso_lost_members={min(begun)}"]
    is_changing = bool(steps or inventory.lost or (running and any(NOT_SET_UP in each["text"] for each in running.obstacles("unfit"))))
    errors += loopback_errors(addresses, hosts)
    key = _plan_key({name: hosts.get(name, Host()).key_checksum for name in (*holders, *inventory.members)})
    return {"errors": errors, "steps": [] if errors else steps, "is_changing": is_changing, "nodes": nodes, "key_holders": holders, "key": key}


def _plan_key(checksums: t.Mapping[str, str]) -> Fields:
    """The first key counts. So members that belong to this cluster come first, because a new member may have another key."""
    is_missing = not any(checksums.values())
    source = min(checksums, key=lambda name: not checksums[name], default="")
    return {"source": source, "is_missing": is_missing, "differs": is_missing or len(set(checksums.values())) > 1}


def _pause_errors(running: RunningCluster) -> list[str]:
    """The run restarts services and waits for the cluster, which a person has told not to act."""
    return [f"somebody has paused the cluster, so ask that person first: {each['text']}" for each in running.obstacles("paused")]


def _number_nodes(addresses: t.Mapping[str, str], in_files: Nodes, running: RunningCluster | None) -> Nodes:
    """Return the id and the address of each node. A member keeps its id. A new one gets an id that no list has."""
    ids = {name: node["id"] for name, node in (running.nodes if running else {}).items()}
    for name, node in in_files.items():
        if node["id"] not in ids.values():
            ids.setdefault(name, node["id"])
    for name in addresses:
        ids.setdefault(name, max(ids.values(), default=0) + 1)
    return {name: {"id": ids[name], "address": address} for name, address in addresses.items()}


def _stopped_cluster_errors(inventory: Inventory, hosts: t.Mapping[str, Host]) -> t.Iterator[str]:
    """Yield the reasons against a run while no cluster has a quorum. Such a run may only form the first cluster, or start the same members again."""
    members, established = set(inventory.members), {name: host for name, host in hosts.items() if host.is_established}
    if not established:
        enrolled = [each for info in inventory.statuses if info["server"].get("managed_by") == "cluster" for each in info.get("servers") or ()]
        if former := sorted({each["name"] for each in enrolled if each["may_become_master"]} - members - set(inventory.lost)):
            yield f"this run would form a second cluster beside that of {', '.join(former)}. {NO_QUORUM_ADVICE}"
        return
    listed = [host for name, host in established.items() if name in members]
    known = {name for host in listed or established.values() for name in host.nodes}
    if not (known == members <= set(established)) or all(host.joined for host in listed):
        yield f"the cluster of {', '.join(sorted(known))} has no quorum, so a change could split it in two. {NO_QUORUM_ADVICE}"


def _plan_changes(inventory: Inventory, running: RunningCluster, wanted: Nodes) -> tuple[list[str], list[Fields]]:
    missing = sorted(running.traces - set(wanted))
    newcomers = [name for name in wanted if name not in running.agreed or not (running.hosts[name].is_established or name in running.view.joined)]
    errors = [error for name in missing for error in _missing_member_errors(name, running, inventory)]
    errors += [error for name in wanted for error in _identity_errors(name, running, wanted[name]["address"])]
    if running.runs_database:
        errors += _database_errors(running, list(wanted))
    if missing or newcomers:
        errors += running.change_errors()
    nodes, present, steps = dict(running.nodes), set(running.view.joined), []
    for name in missing:
        nodes.pop(name, None)
        steps.append(_drop_step(name, running, nodes))
    for name in newcomers:
        nodes[name] = wanted[name]
        # The quorum must hold even if the newcomer never joins.
        if not errors and not running.view.is_majority(len(present), len(nodes)):
            errors.append(f"the cluster would have no quorum while {name} joins: first bring back its other members and its quorum device")
        steps.append(_add_step(name, running, nodes, present))
        present.add(name)
    return errors, steps


def _removal_command(name: str, is_gone: bool = False) -> str:
    return f"remove_server.yml -e sso_removed_server={name} -e sso_rotate=yes{' -e sso_server_is_gone=true' * is_gone} ({REPLACE_RUNBOOK})"


def _missing_member_errors(name: str, running: RunningCluster, inventory: Inventory) -> t.Iterator[str]:
    """Yield the reason against dropping a member that the inventory no longer lists.

    A run drops only a member that a person has stopped, removed from Pacemaker, or removed from the environment.
    """
    host = running.hosts.get(name)
    if name in running.view.joined or (host and host.is_established and host.joined):
        yield f"{name} still runs in the cluster, and is not in group sso_cluster: put it back there, or first run {_removal_command(name)}"
    elif not (host and host.is_established) and name in running.view.pacemaker_nodes and inventory.may_be_server(name):
        yield f"{name} is a member that may only be off, and is not in group sso_cluster. If it is gone for good, run {_removal_command(name, is_gone=True)}"


def _identity_errors(name: str, running: RunningCluster, address: str) -> t.Iterator[str]:
    host, node = running.hosts[name], running.nodes.get(name)
    if node is None:
        if host.is_established:
            yield f"{name} has the files of a cluster, and is not a member of the running one: first wipe it with {_removal_command(name)}"
    elif name in running.view.joined and not (host.author == "ours" and host.joined):
        yield f"another host runs in the cluster as {name}, at {node['address']}: put that host back into the inventory, and run {_removal_command(name)}"
    elif is_same_address(node["address"], address, running.hosts):
        return
    elif host.is_established:
        yield f"{name} has the address {node['address']} in the cluster, and Corosync cannot change it to {address}: keep it, with sso_cluster_link_address"
    else:
        yield f"the earlier {name}, at {node['address']}, is a member that may only be off. If it is gone for good, run {_removal_command(name, is_gone=True)}"


def _database_errors(running: RunningCluster, members: t.Sequence[str]) -> t.Iterator[str]:
    primary = running.hosts.get(running.view.promoted[DATABASE_CLONE])
    if primary is None:
        return
    directory = primary.database["data"]
    mark = primary.data[directory]["mark"]
    for name in members:
        data = running.hosts[name].data
        if data and directory not in data:
            yield f"{name} has its PostgreSQL in {', '.join(data)}, and the cluster in {directory}: a member needs the same version and the same directory"
        elif data and data[directory]["is_used"] and data[directory]["mark"] != mark:
            yield (
                f"PostgreSQL on {name} has data of its own in {directory}, which a copy of the primary would replace. Use another host. If nobody"
                " needs the data, delete it yourself (pg_dropcluster, then pg_createcluster)"
            )
    # Each write waits for a majority of the new size, from before the newcomers have their copies.
    copies = [name for name in members if running.hosts[name].data.get(directory, {}).get("mark") == mark]
    if len(members) > _database_size(primary) and len(copies) * 2 <= len(members):
        yield f"only {', '.join(copies)} of {len(members)} members have the data, so writes would stop: first go back to {_database_size(primary)} members"
    behind = [each for each in running.obstacles("unfit", "ban") if each["member"] in copies and each["resource"] in ("", DATABASE_CLONE)]
    if len(members) > _database_size(primary) and len(set(copies) - {each["member"] for each in behind}) * 2 <= len(members):
        yield from (f"with more members, writes would stop while {each['text']}" for each in behind)
    if len(members) < _database_size(primary):
        yield from (f"the database cannot do with fewer members while {each['text']}" for each in behind)


def _database_size(host: Host) -> int:
    """The number of members that elections and writes count on. It stays the same while a member is being replaced."""
    return int(host.database.get("size") or len(host.database["members"]))


def _add_step(name: str, running: RunningCluster, nodes: Nodes, present: set[str]) -> Fields:
    return {
        "action": "add",
        "text": f"add {name} to the cluster{', with a copy of the database' * running.runs_database}. Then its members are {', '.join(sorted(nodes))}",
        "member": name,
        "asked": running.asked,
        "others": sorted(present - {name}),
        "config": with_nodes(running.view.config, nodes),
        "has_joined": name in present,
        "banned": [] if running.hosts[name].is_established else [each for each in OUR_RESOURCES if each in running.view.resources],
    }


def _drop_step(name: str, running: RunningCluster, nodes: Nodes) -> Fields:
    view, device = running.view, FENCE_PREFIX + name
    others = sorted(set(view.joined) - {name})
    moved = [clone for clone, member in view.promoted.items() if member == name]
    locations = [each["id"] for each in view.locations if each["rsc"] == device or (each["node"] == name and each["id"].startswith(("sso-", "cli-")))]
    databases = {
        other: {**host.database, "size": _database_size(host), "members": {each: at for each, at in host.database["members"].items() if each in nodes}}
        for other, host in running.hosts.items()
        if running.runs_database and other in others and host.database
    }
    first = f"move {' and '.join(moved)} away from {name}, " * bool(moved) + f"stop the cluster on {name}, and " * (name in view.joined)
    return {
        "action": "drop",
        "text": f"{first}take {name} out of the cluster. Then its members are {', '.join(sorted(nodes))}",
        "member": name,
        "asked": running.asked,
        "others": others,
        "config": with_nodes(view.config, nodes),
        "absent": sorted(set(nodes) - set(others)),
        "has_device": has_quorum_device(view.config),
        "moved": moved,
        "answers": name in running.hosts and running.hosts[name].author == "ours",
        "locations": sorted({*locations, *(f"cli-ban-{clone}-on-{name}" for clone in moved)}),
        "databases": databases,
    }


def plan_removal(*, name: str, members: t.Sequence[str], results: t.Sequence[Fields], is_gone: bool) -> dict[str, t.Any]:
    """Plan how to take the server `name` out of the cluster. The result has these keys:

    errors     the reasons against the removal
    steps      one step, or none if the server is no member
    is_member  whether the host still has the files of a member
    skipped    the hosts of sso_cluster that have no running part of the database afterwards
    """
    hosts = read_hosts(results)
    running, host = find_running_cluster(hosts, leaving=[name]), hosts.get(name, Host())
    plan = {"errors": [], "steps": [], "is_member": host.author == "ours", "skipped": [name]}
    if running is None:
        is_concerned = name in members or any(name in each.nodes for each in hosts.values())
        return plan | {"errors": [f"the cluster has no quorum, so the removal of {name} could split it in two. {NO_QUORUM_ADVICE}"] * is_concerned}
    plan["skipped"] = [name, *(each for each in members if each in hosts and not (hosts[each].database and each in running.nodes))]
    if name not in running.traces:
        return plan | {"errors": running.split_errors(ignored=name)}
    errors = running.split_errors() or [*running.change_errors(), *_leaving_errors(name, running, is_gone), *_remaining_errors(name, running)]
    nodes = {other: node for other, node in running.nodes.items() if other != name}
    return plan | {"errors": errors, "steps": [] if errors else [_drop_step(name, running, nodes)]}


def _leaving_errors(name: str, running: RunningCluster, is_gone: bool) -> t.Iterator[str]:
    host = running.hosts.get(name, Host())
    if name in running.view.joined:
        if host.author != "ours" or not host.joined:
            yield f"{name} is not gone: it runs in the cluster. Let the inventory reach that host, so that this can stop it, or power it off"
    elif host.author != "ours" and name in running.view.pacemaker_nodes and not is_gone:
        yield f"the member {name} may only be off: bring it back. If it is gone for good, add -e sso_server_is_gone=true"


def _remaining_errors(name: str, running: RunningCluster) -> t.Iterator[str]:
    view, others = running.view, sorted(set(running.view.joined) - {name})
    for other in (each for each in others if running.hosts.get(each, Host()).author != "ours"):
        yield f"{other} runs in the cluster, and must learn of the change: make sure that it is in the inventory, and answers"
    # The member stops first, while the cluster still counts its vote.
    if name in view.joined and not view.is_majority(len(others), len(running.nodes)):
        yield f"without {name}, the cluster would have no quorum: first bring back or replace its missing member or quorum device ({REPLACE_RUNBOOK})"
        return
    primary = running.hosts.get(view.promoted.get(DATABASE_CLONE, ""))
    size = _database_size(primary) if primary else 0
    for clone, needed in ((DATABASE_CLONE, size // 2 + 1 if size > 2 else 1), (MASTER_CLONE, 1)):
        reasons = [each for each in running.obstacles("unfit", "ban") if each["member"] in others and each["resource"] in ("", clone)]
        if clone in view.resources and len(set(others) - {each["member"] for each in reasons}) < needed:
            details = "; ".join(each["text"] for each in reasons) or "first run site.yml with the remaining members"
            yield f"without {name}, too few members could run {clone}: {details}" + f". {LAST_RESORT}" * (name not in view.joined)
