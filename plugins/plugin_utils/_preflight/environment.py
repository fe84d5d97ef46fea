# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a run may start. It compares the groups of the inventory with each other, and with what the caller has found on
the hosts and in the SSO database. It changes nothing.

Each sentence that it returns is one reason against the run, with a solution.
"""

from __future__ import annotations

import os
import typing as t

STANDBY = "standby_promotion"
# Hosts of these groups are SSO servers too.
SERVER_GROUPS = ("sso_master", "sso_standbys", "sso_cluster")


class Inventory(t.NamedTuple):
    """The content of the inventory. `topologies` has the sso_topology of each host of the run. `sources` are the values of -i."""

    groups: t.Mapping[str, t.Sequence[str]]
    topologies: t.Mapping[str, str]
    engine: str = "postgresql"
    database_address: str = ""
    sources: t.Sequence[str] = ()

    def hosts(self, group: str) -> list[str]:
        return list(self.groups.get(group, ()))

    @property
    def topology(self) -> str:
        return next(iter(self.topologies.values()), STANDBY)

    @property
    def first_master(self) -> str:
        """The master of a new environment."""
        return next(iter(self.hosts("sso_master") or self.hosts("sso_servers")), "")


class Seen(t.NamedTuple):
    """What was found on the hosts. `looks` has the results of server_info on SSO servers. `managed` lists the hosts on which Pacemaker
    manages the master. `silent` lists all hosts that did not answer. `parts` lists what each host has: "keyring" for a sealed copy of the
    master secret, "sqlite" for an SSO database that its ssod uses, and "postgresql" for any PostgreSQL.
    """

    looks: t.Mapping[str, t.Mapping[str, t.Any]]
    managed: t.Sequence[str] = ()
    silent: t.Sequence[str] = ()
    parts: t.Mapping[str, t.Sequence[str]] = {}

    @property
    def environments(self) -> dict[str, t.Mapping[str, t.Any]]:
        """The environment of each server that reaches the SSO database."""
        return {name: look["environment"] for name, look in self.looks.items() if look.get("environment")}

    @property
    def master(self) -> str:
        return next((each["master"] for each in self.environments.values() if each.get("master")), "")

    @property
    def enrolled(self) -> list[str]:
        return sorted({server["name"] for look in self.looks.values() for server in look.get("servers") or ()})

    @property
    def members(self) -> list[str]:
        """The servers that hold a master secret, even if their ssod does not run."""
        return sorted(
            {name for name, look in self.looks.items() if (look.get("server") or {}).get("key_id")}
            | {name for name, parts in self.parts.items() if "keyring" in parts}
        )

    @property
    def is_new(self) -> bool:
        """Whether no server that answers has ever had a master secret."""
        return not any(each.get("current_key_id") for each in self.environments.values()) and not any(
            (look.get("server") or {}).get("key_id") for look in self.looks.values()
        )


def faults(inventory: Inventory, seen: Seen) -> list[str]:
    """Every reason not to start. If groups are incomplete, only that is returned, because the other reasons may follow from it."""
    return incomplete(inventory) or [
        *_topology(inventory, seen),
        *_other_environment(inventory, seen),
        *_new_database(inventory, seen),
        *_silent(inventory, seen),
    ]


def incomplete(inventory: Inventory) -> list[str]:
    """Faults of the groups. If a group is missing or not part of sso_servers, lists made from the groups would lack servers."""
    servers = inventory.hosts("sso_servers")
    strays = {group: [name for name in inventory.hosts(group) if name not in servers] for group in SERVER_GROUPS}
    found = [f"{_names(names)} in group {group} and not in group sso_servers" for group, names in strays.items() if names]
    if not found and servers:
        return []
    return [f"{'; '.join(found) or 'no host is in group sso_servers'}. {_way_to_groups(inventory.sources)}"]


def _way_to_groups(sources: t.Sequence[str]) -> str:
    for source in sources:
        directory = os.path.dirname(source)
        beside = os.path.join(directory, "groups.yml")
        if os.path.isfile(source) and os.path.isfile(beside) and not any(os.path.realpath(beside) == os.path.realpath(each) for each in sources):
            return f"{beside} says which group is part of which, and was not read: name the folder, -i {directory or '.'}, and not the file {source}"
    return "Make these groups children of sso_servers, as groups.yml in the collection's inventories does, and name the inventory's folder with -i"


def _topology(inventory: Inventory, seen: Seen) -> t.Iterator[str]:
    topology, members, databases = inventory.topology, inventory.hosts("sso_cluster"), inventory.hosts("sso_database")
    others = sorted(set(inventory.topologies.values()) - {topology})
    if others:
        yield (
            f"sso_topology is {topology} on some hosts and {', '.join(others)} on others: an environment has one way to be available; set it "
            "once, for all hosts"
        )
    if topology == STANDBY:
        yield from _standby(inventory, seen)
        return
    named = sorted({*inventory.hosts("sso_master"), *inventory.hosts("sso_standbys")})
    if named:
        yield (
            f"sso_topology is {topology}, and {_names(named)} in group sso_master or sso_standbys: in a cluster every member of sso_cluster can "
            "be master; empty both groups"
        )
    if len(members) < 2:
        yield f"sso_topology is {topology}, and group sso_cluster has {len(members)} hosts: name two members and a quorum device, or three"
    if topology != "database_cluster" or inventory.engine == "external":
        return
    different = sorted(set(databases) ^ set(members))
    if different:
        yield (
            f"sso_topology is database_cluster: the groups sso_cluster and sso_database name the same hosts, and differ in {', '.join(different)}. "
            "For a database cluster that others run, set sso_database_engine to external and sso_cluster_database_resource"
        )
    if not inventory.database_address:
        yield "sso_topology is database_cluster: give the database an address of its own with sso_database_address, such as 192.0.2.40/24"


def _standby(inventory: Inventory, seen: Seen) -> t.Iterator[str]:
    members, masters = inventory.hosts("sso_cluster"), inventory.hosts("sso_master")
    if seen.managed:
        yield (
            f"sso_topology is standby_promotion, and Pacemaker still manages the master on {', '.join(seen.managed)}: remove it from the cluster first "
            "(remove_cluster_master.yml, with the topology as it was), or set sso_topology back"
        )
    if members:
        yield (f"group sso_cluster has {len(members)} hosts, and sso_topology is standby_promotion: set it to cluster or database_cluster, or empty the group")
    if len(masters) == 1 or (not masters and len(inventory.hosts("sso_servers")) == 1):
        return
    if seen.master:
        yield (
            f"group sso_master has {len(masters)} hosts, but must have exactly one. {seen.master} is the master of this environment: write it there"
            f"{', and take it out of group sso_standbys' if seen.master in inventory.hosts('sso_standbys') else ''}"
        )
    else:
        yield (
            f"group sso_master has {len(masters)} hosts: name exactly one, the master of a new environment (the only host of sso_servers needs not be named)"
        )


def _other_environment(inventory: Inventory, seen: Seen) -> t.Iterator[str]:
    members: dict[str, list[str]] = {}
    for name, environment in sorted(seen.environments.items()):
        members.setdefault(str(environment.get("id")), []).append(name)
    if len(members) > 1:
        yield (
            f"these servers belong to different environments: {'; '.join(', '.join(names) for names in members.values())}. Name the servers of "
            "one environment in this inventory; to move a server, remove it from its environment first (remove_server.yml)"
        )
        return
    called = {name: look["server"]["name"] for name, look in seen.looks.items() if name in seen.environments}
    renamed = {server: name for name, server in called.items() if server != name and server in seen.enrolled}
    for server, name in sorted(renamed.items()):
        yield (
            f"the server on host {name} is {server}: call it that in the inventory, where ansible_host has its address; to give it another name, "
            "remove it and add it (docs/operations/servers.md)"
        )
    unknown = [name for name in seen.enrolled if name not in inventory.hosts("sso_servers") and name not in renamed]
    # site.yml writes the list of servers that PostgreSQL lets in, but only if it manages PostgreSQL.
    if unknown and inventory.engine == "postgresql":
        yield (
            f"{_names(unknown)} enrolled in this environment and not in group sso_servers, and this run would lock out every server that the "
            f"inventory does not name. Add {'it' if len(unknown) == 1 else 'them'} to the inventory; or remove what is gone: "
            f"remove_server.yml -e sso_removed_server={unknown[0]}"
        )


def _new_database(inventory: Inventory, seen: Seen) -> t.Iterator[str]:
    """A fault if the run would begin a new, empty environment, although these servers already have one."""
    looked_at = [name for name in seen.members if name in seen.parts]
    in_sqlite = [name for name in looked_at if "sqlite" in seen.parts[name]]
    if inventory.engine == "sqlite":
        strays = [] if in_sqlite else looked_at
    else:
        databases = [seen.parts[name] for name in inventory.hosts("sso_database") if name in seen.parts]
        strays = in_sqlite or (looked_at if databases and not any("postgresql" in parts for parts in databases) else [])
    if strays:
        yield (
            f"{', '.join(strays)} {'has' if len(strays) == 1 else 'have'} an environment already, and the SSO database of this inventory is a new "
            "one: the run would begin an empty environment there. To keep the data, run backup_environment.yml with the inventory as it was, then "
            "recover.yml with the new one (docs/operations/topologies.md, From one server to several); to delete it, see docs/operations/removal.md"
        )


def _silent(inventory: Inventory, seen: Seen) -> t.Iterator[str]:
    databases = [name for name in inventory.hosts("sso_database") if name in seen.silent]
    members = [name for name in (*inventory.hosts("sso_cluster"), *inventory.hosts("sso_quorum_device")) if name in seen.silent]
    if members:
        yield f"{_do_not(members)} answer: a cluster is configured with all its members and its quorum device. Bring the host back first"
    elif databases and inventory.engine == "postgresql":
        yield f"{_do_not(databases)} answer, and the SSO database is there: without it, servers get no new data. Bring the host back first"
    if inventory.topology == STANDBY and inventory.first_master in seen.silent and seen.is_new:
        yield (
            f"{inventory.first_master} does not answer, and is to be the master of this new environment: bring it back, or name another host in "
            "group sso_master"
        )


def _listed(names: t.Sequence[str], most: int = 10) -> str:
    """The first names, and the number of the others, because an environment can have hundreds of servers."""
    return ", ".join(names) if len(names) <= most else f"{', '.join(names[:most])} and {len(names) - most} more"


def _names(names: t.Sequence[str]) -> str:
    return f"{_listed(names)} {'is' if len(names) == 1 else 'are'}"


def _do_not(names: t.Sequence[str]) -> str:
    return f"{_listed(names)} {'does' if len(names) == 1 else 'do'} not"
