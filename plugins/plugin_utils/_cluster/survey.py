# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What the hosts have reported of their cluster, as one picture. A host that did not answer is missing from it."""

import dataclasses
import functools
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import Nodes, has_quorum_device, parse_nodes
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.failover import DATABASE_CLONE, FENCE_PREFIX

Fields = t.Mapping[str, t.Any]
REPLACE_RUNBOOK = "docs/runbooks/cluster-replace-member.md"
NO_QUORUM_ADVICE = "Bring the members back, and start Pacemaker there. If most are gone for good, run rebuild_cluster.yml (docs/runbooks/cluster-no-quorum.md)"
LAST_RESORT = "If that cannot be repaired, power off all members but the one with the newest data, and see docs/runbooks/cluster-rebuild.md"


@dataclasses.dataclass(frozen=True)
class Host:
    """The result of the module _cluster_info."""

    author: str = "none"  # of corosync.conf: none, package, ours or other
    config: str = ""  # that file, if it is ours
    has_resources: bool = False  # in Pacemaker's file on the disk
    key_checksum: str = ""  # of Corosync's key, if the host has one
    given_up: str = ""  # the lost members of a rebuild that is not complete, as in sso_lost_members
    clock: int = 0  # seconds ahead of the control node
    # From the running Corosync: the nodes that it knows, and those that it sees.
    loaded: t.Sequence[str] = ()
    joined: t.Sequence[str] = ()
    is_quorate: bool = False
    votes: int = 0
    # From the running Pacemaker.
    pacemaker_nodes: t.Sequence[str] = ()
    resources: t.Sequence[str] = ()
    locations: t.Sequence[Fields] = ()
    promoted: Fields = dataclasses.field(default_factory=dict)
    obstacles: t.Sequence[Fields] = ()
    # About the addresses that the task has named.
    resolved: Fields = dataclasses.field(default_factory=dict)  # the IP addresses of each
    remote: t.Sequence[str] = ()  # those that are in none of the host's networks
    own_addresses: t.Sequence[str] = ()
    answers: Fields = dataclasses.field(default_factory=dict)  # whether a host has accepted or refused a connection, if one was tried
    floating: Fields = dataclasses.field(default_factory=dict)  # the present address of each of our resources that has one
    switched_on: t.Sequence[str] = ()
    database: Fields = dataclasses.field(default_factory=dict)  # /etc/holdfast/sso-database.json
    data: Fields = dataclasses.field(default_factory=dict)  # the `mark` of each data directory of PostgreSQL, and whether it `is_used`

    @functools.cached_property
    def nodes(self) -> Nodes:
        return parse_nodes(self.config)

    @property
    def is_established(self) -> bool:
        """Whether the host has ever been part of a complete cluster of ours."""
        return self.author == "ours" and self.has_resources

    def is_majority(self, present: int, nodes: int) -> bool:
        """Whether so many members, with the vote that the quorum device gives now, have a quorum in a cluster of this size."""
        return (present + max(0, self.votes - len(self.joined))) * 2 > nodes + has_quorum_device(self.config)


def read_hosts(results: t.Sequence[Fields]) -> dict[str, Host]:
    """Return a Host for each host that has answered, by its name. `results` are those of a loop of _cluster_info over hosts."""
    return {each["item"]: Host(**each["member"]) for each in results if "member" in each}


@dataclasses.dataclass(frozen=True)
class RunningCluster:
    """The part of a cluster that has the quorum, as the member `asked` sees it."""

    asked: str
    hosts: t.Mapping[str, Host]

    @property
    def view(self) -> Host:
        return self.hosts[self.asked]

    @property
    def runs_database(self) -> bool:
        return DATABASE_CLONE in self.view.resources

    @functools.cached_property
    def _lists(self) -> list[set[str]]:
        """The lists of nodes of the running members, on disk and in memory. They differ after an interrupted change."""
        hosts = [self.hosts[name] for name in self.view.joined if name in self.hosts and self.hosts[name].author == "ours"]
        return [set(each) for host in (self.view, *hosts) for each in (host.nodes, host.loaded)]

    @property
    def agreed(self) -> set[str]:
        return set.intersection(*self._lists)

    @property
    def nodes(self) -> Nodes:
        """The nodes that run, or that every running member knows."""
        files = [self.hosts[name].nodes for name in (*self.view.joined, self.asked) if name in self.hosts]
        return {name: node for file in files for name, node in file.items() if name in self.agreed or name in self.view.joined}

    @property
    def traces(self) -> set[str]:
        """Every node of which something is left."""
        fenced = {name[len(FENCE_PREFIX) :] for name in self.view.resources if name.startswith(FENCE_PREFIX)}
        return fenced.union(self.view.pacemaker_nodes, *self._lists)

    def obstacles(self, *kinds: str) -> list[Fields]:
        return [each for each in self.view.obstacles if each["kind"] in kinds]

    def split_errors(self, ignored: str = "") -> list[str]:
        rivals = [name for name in _quorate(self.hosts) if name != ignored and not set(self.hosts[name].joined) & set(self.view.joined)]
        text = f"there are two clusters, and both have a quorum: {', '.join(self.view.joined)} and {', '.join(rivals)}"
        return [f"{text}. Power off the hosts of the one that must not go on (docs/runbooks/cluster-no-quorum.md)"] if rivals else []

    def change_errors(self) -> list[str]:
        """The reasons against any change of the members."""
        # A member that was off during a removal can bring the dropped node back. Nobody can fence that node, and only another drop helps.
        obstacles = [each for each in self.obstacles("stuck", "paused") if each["member"] in ("", *self.agreed)]
        errors = [f"the members cannot change while {each['text']}" for each in obstacles]
        if not self.view.is_majority(len(self.view.joined), len(self.nodes)):
            errors.append(f"only {', '.join(self.view.joined)} of {', '.join(self.nodes)} runs, with a quorum that was forced. {NO_QUORUM_ADVICE}")
        elif self.runs_database and not self.view.promoted[DATABASE_CLONE]:
            errors.append(f"the members cannot change while the database has no primary: see docs/runbooks/cluster.md. {LAST_RESORT}")
        return errors


def _quorate(hosts: t.Mapping[str, Host]) -> list[str]:
    return [name for name, host in hosts.items() if host.is_established and host.is_quorate]


def find_running_cluster(hosts: t.Mapping[str, Host], leaving: t.Container[str] = ()) -> RunningCluster | None:
    """Return the part of the cluster that has the quorum, or None. It prefers the view of a member that stays, and whose Pacemaker answers."""
    asked = min(_quorate(hosts), key=lambda name: (name in leaving, not hosts[name].resources, name), default=None)
    return RunningCluster(asked, hosts) if asked else None


def choose_obstacles(*, results: t.Sequence[Fields]) -> t.Sequence[Fields]:
    """What would prevent a failover, according to the member that knows most. A host that has not joined yet knows nothing."""
    hosts = [host for host in read_hosts(results).values() if host.has_resources]
    if results and not hosts:
        return [{"kind": "stuck", "text": "no member of the cluster answers: see docs/runbooks/cluster-no-quorum.md"}]
    return max(hosts, key=lambda host: (host.is_quorate, bool(host.resources), bool(host.joined)), default=Host()).obstacles
