# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a run may start. It compares the groups of the inventory with each other, and with what the caller has found on
the hosts and in the SSO database. It changes nothing.

Each sentence that it returns is one reason against the run, with a solution.
"""

import dataclasses
import functools
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.new_environment import RESTORE, Survey, new_environment_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.releases import old_release_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import list_attached
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import describe_several_inventories, inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import (
    STANDBY_TOPOLOGY,
    Groups,
    ServerInfo,
    ServerInfos,
    abbreviate_names,
)


@dataclasses.dataclass(frozen=True)
class EnvironmentPreflight:
    """The inventory, and what its hosts have. Without `looks`, the results of server_info, only the groups are compared with each other.

    `managed` are the hosts on which Pacemaker manages the master. `silent` hosts are outside the run, and did not answer. `lost` are the members
    that the run gives up. If the run `restores_database`, the database may be empty, and servers may have left the inventory.
    """

    groups: Groups
    looks: ServerInfos | None = None
    topologies: t.Mapping[str, str] | None = None
    managed: t.Sequence[str] = ()
    engine: str = "postgresql"
    database_address: str = ""
    sources: t.Sequence[str] | None = None
    parts: t.Mapping[str, t.Sequence[str]] | None = None
    silent: t.Sequence[str] = ()
    backup_dir: str = ""
    may_be_new: bool = False
    restores_database: bool = False
    lost: t.Sequence[str] = ()
    others: t.Sequence[ServerInfo] = ()  # the states of hosts outside the play, each with its name as `item`
    configured: t.Sequence[str] = ()  # those of them on which an earlier play has run

    def hosts(self, group: str) -> list[str]:
        return list(self.groups.get(group, ()))

    @property
    def topology(self) -> str:
        return next(iter((self.topologies or {}).values()), STANDBY_TOPOLOGY)

    @property
    def first_master(self) -> str:
        """The master of a new environment."""
        return next(iter(self.hosts("sso_master") or self.hosts("sso_servers")), "")

    @functools.cached_property
    def unreachable(self) -> list[str]:
        return [name for name, info in (self.looks or {}).items() if info.get("unreachable")]

    @functools.cached_property
    def server_infos(self) -> ServerInfos:
        return {name: info for name, info in (self.looks or {}).items() if name in self.groups.get("sso_servers", ())}

    @functools.cached_property
    def server_environments(self) -> dict[str, t.Mapping[str, t.Any]]:
        """The environment of each server that reaches the SSO database."""
        return {name: info["environment"] for name, info in self.server_infos.items() if info.get("environment")}

    @property
    def master(self) -> str:
        return next((each["master"] for each in self.server_environments.values() if each.get("master")), "")

    @functools.cached_property
    def enrolled(self) -> list[str]:
        return sorted({server["name"] for info in self.server_infos.values() for server in info.get("servers") or ()})

    @property
    def survey(self) -> Survey:
        holders = [name for name, info in self.server_infos.items() if (info.get("server") or {}).get("key_id")]
        return Survey(self.groups, self.parts or {}, self.engine, [*self.unreachable, *self.silent], self.backup_dir, self.may_be_new, holders)

    @property
    def is_new(self) -> bool:
        """Whether no server that answers has ever had a master secret."""
        return not any(each.get("current_key_id") for each in self.server_environments.values()) and not any(
            (info.get("server") or {}).get("key_id") for info in self.server_infos.values()
        )


def environment_errors(env: EnvironmentPreflight) -> list[str]:
    """Every reason not to start. Incomplete groups or mixed environments are returned alone, because other reasons follow from them."""
    errors = inventory_group_errors(env.groups, env.sources or ())
    if errors or env.looks is None:
        return errors
    if not env.restores_database and (errors := _mixed_environment_errors(env)):
        return errors
    states = {**{each["item"]: each for each in env.others if each["item"] in env.hosts("sso_servers")}, **env.server_infos}
    errors = [*old_release_errors(states, lost=env.lost, is_restoring=env.restores_database), *_topology_errors(env)]
    if env.restores_database:
        return [*errors, *(_silent_database_errors(env) if env.topology != "database_cluster" else ())]
    return [*errors, *_environment_membership_errors(env), *new_environment_errors(env.survey), *_host_reachability_errors(env), *_limit_errors(env)]


def _topology_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    topology, members, databases = env.topology, env.hosts("sso_cluster"), env.hosts("sso_database")
    others = sorted(set((env.topologies or {}).values()) - {topology})
    if others:
        yield f"sso_topology is {topology} on some hosts and {', '.join(others)} on others: an environment has one topology; set it once, for all hosts"
    if topology == STANDBY_TOPOLOGY:
        yield from _standby_topology_errors(env)
        return
    named = sorted({*env.hosts("sso_master"), *env.hosts("sso_standbys")})
    if named:
        yield (
            f"sso_topology is {topology}, and {_names_with_is_or_are(named)} in group sso_master or sso_standbys: in a cluster every member of sso_cluster can "
            "be master; empty both groups"
        )
    if len(members) < (1 if env.restores_database else 2):
        yield f"sso_topology is {topology}, and group sso_cluster has {len(members)} hosts: name two members and a quorum device, or three"
    if topology != "database_cluster" or env.engine == "external":
        return
    different = sorted(set(databases) ^ set(members))
    if different:
        yield (
            f"sso_topology is database_cluster: the groups sso_cluster and sso_database name the same hosts, and differ in {', '.join(different)}. "
            "For a database cluster that others run, set sso_database_engine to external and sso_cluster_database_resource"
        )
    if not env.database_address:
        yield "sso_topology is database_cluster: give the database an address of its own with sso_database_address, such as 192.0.2.40/24"


def _standby_topology_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    members, masters = env.hosts("sso_cluster"), env.hosts("sso_master")
    if env.managed:
        yield (
            f"sso_topology is standby_promotion, and Pacemaker still manages the master on {', '.join(env.managed)}: remove it from the cluster first "
            "(remove_cluster_master.yml, with the topology as it was), or set sso_topology back"
        )
    if members:
        yield f"group sso_cluster has {len(members)} hosts, and sso_topology is standby_promotion: set it to cluster or database_cluster, or empty the group"
    if len(masters) == 1 or (not masters and len(env.hosts("sso_servers")) == 1):
        return
    if env.master:
        yield (
            f"group sso_master has {len(masters)} hosts, but must have exactly one. {env.master} is the master of this environment: write it there"
            f"{', and take it out of group sso_standbys' if env.master in env.hosts('sso_standbys') else ''}"
        )
    else:
        yield f"group sso_master has {len(masters)} hosts: name exactly one, the master of a new environment (the only host of sso_servers need not be named)"


def _mixed_environment_errors(env: EnvironmentPreflight) -> list[str]:
    members: dict[str, list[str]] = {}
    for name, environment in sorted(env.server_environments.items()):
        members.setdefault(str(environment.get("id")), []).append(name)
    if len(members) < 2:
        return []
    return [
        f"these servers belong to different environments: {'; '.join(', '.join(names) for names in members.values())}. Their ids are"
        f" {' and '.join(members)}. Name the servers of one environment in this inventory; to move a server, remove it from its environment"
        " first (remove_server.yml)",
        *describe_several_inventories(env.sources or ()),
    ]


def _environment_membership_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    server_names = {name: info["server"]["name"] for name, info in env.server_infos.items() if name in env.server_environments}
    renamed = {server: name for name, server in server_names.items() if server != name and server in env.enrolled}
    for server, name in sorted(renamed.items()):
        if server_names.get(server) == server:
            yield (
                f"{name} is a copy of the machine {server}, or both names lead to one machine: correct ansible_host, or remove Holdfast from"
                f" the copy (docs/operations/removal.md), and add it with add_server.yml -e sso_new_server={name}"
            )
            continue
        yield (
            f"the server on host {name} is {server}: call it that in the inventory, where ansible_host has its address; to give it another name, "
            "remove it and add it (docs/operations/servers.md)"
        )
    unknown = [name for name in env.enrolled if name not in (*env.hosts("sso_servers"), *renamed, *env.lost)]
    if unknown and (env.engine == "postgresql" or set(unknown) & set(env.hosts("sso_clients"))):
        yield (
            f"{_names_with_is_or_are(unknown)} enrolled in this environment and not in group sso_servers, so the inventory is partial or out of date. "
            f"Add {'it' if len(unknown) == 1 else 'them'} to the inventory; or remove what is gone: "
            f"remove_server.yml -e sso_removed_server={unknown[0]} -e sso_rotate=yes"
        )
    if env.master in unknown:
        otherwise = "" if list_attached(infos=env.server_infos) else ", or promote another server (promote_master.yml -e sso_new_master=HOST)"
        yield f"{env.master} is the master, and not in group sso_servers: add it there{otherwise}"


def _limit_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    """PostgreSQL admits servers by name. So a new one cannot start while --limit leaves out a host of the database that lacks its name."""
    new = [name for name, info in env.server_infos.items() if info.get("host", {}).get("rights_check") == "new"]
    left_out = [each for each in env.others if each["item"] in set(env.hosts("sso_database")) - set(env.configured) and env.engine == "postgresql"]
    if unknown := [name for name in new if any(name not in each["host"].get("admitted_servers", ()) for each in left_out)]:
        yield (
            f"{_names_with_is_or_are(unknown)} new, and --limit leaves out the group sso_database, which must let a new server in. Add sso_database"
            f" to --limit, or run add_server.yml -e sso_new_server={unknown[0]}"
        )


def _silent_database_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    databases = [name for name in env.hosts("sso_database") if name in env.unreachable]
    if databases and env.engine == "postgresql":
        yield (
            f"{_names_with_do_not(databases)} answer, and the SSO database is there: without it, servers get no new data. Bring the host back first."
            f" If it is gone for good, replace it in the inventory by a new host, and {RESTORE}"
        )


def _host_reachability_errors(env: EnvironmentPreflight) -> t.Iterator[str]:
    members = [name for name in (*env.hosts("sso_cluster"), *env.hosts("sso_quorum_device")) if name in env.unreachable]
    if members:
        yield (
            f"{_names_with_do_not(members)} answer: a cluster is configured with all its members and its quorum device. Bring the host back first."
            " If a member is gone for good, run remove_server.yml (docs/runbooks/cluster-replace-member.md). If most are, replace them in the"
            " inventory, and run rebuild_cluster.yml (docs/runbooks/cluster-rebuild.md)"
        )
    else:
        yield from _silent_database_errors(env)
    if env.topology == STANDBY_TOPOLOGY and env.first_master in env.unreachable and env.is_new:
        yield f"{env.first_master} does not answer, and is to be the master of this new environment: bring it back, or name another host in group sso_master"


def _names_with_is_or_are(names: t.Sequence[str]) -> str:
    return f"{abbreviate_names(names)} {'is' if len(names) == 1 else 'are'}"


def _names_with_do_not(names: t.Sequence[str]) -> str:
    return f"{abbreviate_names(names)} {'does' if len(names) == 1 else 'do'} not"
