# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a cluster can manage the master."""

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.failover import FENCING_SWITCHES
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import HostVars, online_nodes

NO_FENCING = (
    "Fencing is off in this cluster. A split can leave it with two databases, and then with two masters. Configure fencing, then set"
    " stonith-enabled to true, or fencing-enabled from Pacemaker 3.0.2 on"
)


@dataclasses.dataclass(frozen=True)
class MasterCluster:
    """Each member has the XML of crm_mon, and then its own name in the cluster, in `__sso_cluster`. `name` is the one that asks.

    `address` is sso_cluster_address. `followed` is the clone of PostgreSQL that the master must follow, or empty.
    """

    name: str
    members: t.Sequence[str]
    hostvars: HostVars
    address: str = ""
    followed: str = ""
    check_mode: bool = False


def plan_master(cluster: MasterCluster) -> dict[str, t.Any]:
    """Whether the cluster `is_formed`, the `errors` against it, whether it `fences` and `has_master`, and the names of its `nodes`. A cluster
    that somebody else has made may use other names than the inventory. On the members that are `given_up`, the resource should run, and does not.
    """
    answers = {name: cluster.hostvars[name].get("__sso_cluster", {}) for name in {*cluster.members, cluster.name}}
    nodes = {name: (answers[name].get("stdout_lines") or [name])[-1] for name in cluster.members}
    status = answers[cluster.name].get("stdout", "")
    offline = [name for name, node in nodes.items() if node not in online_nodes(status)]
    # In check mode, clean hosts have no cluster yet. Or each has its own, which Debian's packages have started with the same name for the node.
    is_one_cluster = len(offline) < len(nodes) and len(set(nodes.values())) == len(nodes)
    is_formed = answers[cluster.name].get("rc") == 0 and (is_one_cluster or not cluster.check_mode)
    return {
        "is_formed": is_formed,
        "errors": list(_errors(cluster, status, offline)) if is_formed else [],
        "fences": not any(f'{name}="false"' in status for name in FENCING_SWITCHES),
        "has_master": 'id="sso-master-clone"' in status,
        "nodes": list(nodes.values()),
        "given_up": [name for name, node in nodes.items() if is_formed and _lacks_master_resource(status, node)],
    }


def _lacks_master_resource(status: str, node: str) -> bool:
    """Pacemaker never tries a node again on which it has once missed the agent."""
    clone = re.search('<clone id="sso-master-clone".*?</clone>', status, re.DOTALL)
    is_available = f'<node name="{node}"' in "".join(re.findall('<node name=[^>]* standby="false"', status))
    is_banned = f'resource="sso-master-clone" node="{node}"' in status
    return clone is not None and f'<node name="{node}"' not in clone[0] and is_available and not is_banned


def _errors(cluster: MasterCluster, status: str, offline: t.Sequence[str]) -> t.Iterator[str]:
    if not re.match(r"([0-9a-fA-F.:]+/[0-9]+)?$", cluster.address):
        yield f"sso_cluster_address is {cluster.address}: give it as ADDRESS/PREFIX, such as 192.0.2.41/24"
    if 'with_quorum="true"' not in status:
        yield (
            f"the cluster of {cluster.name} has no quorum, and decides nothing: bring its other members or its quorum device back"
            " (corosync-quorumtool -s), then run this again"
        )
    if offline:
        yield f"{', '.join(offline)} is not online in the cluster of {cluster.name}: start Pacemaker there (systemctl start pacemaker), then run this again"
    if re.search('maintenance-mode="true"|stop-all-resources="true"', status) and '<clone id="sso-master-clone"' not in status:
        yield (
            "the cluster starts nothing: it has maintenance-mode or stop-all-resources set. End that"
            " (crm_attribute --name maintenance-mode --delete), then run this again"
        )
    if cluster.followed and f'<clone id="{cluster.followed}"' not in status:
        yield (
            f"the cluster has no clone {cluster.followed} for the master to follow: name the promotable clone of PostgreSQL in sso_cluster_database_resource"
        )


def describe_members(*, hosts: t.Sequence[str], hostvars: HostVars) -> list[str]:
    """Why each member is not the master, according to its answer in `__sso_member`."""
    answers = {name: hostvars[name].get("__sso_member", {}) for name in hosts}
    servers = {name: answer.get("server", {}) for name, answer in answers.items()}
    return [f"{name}: {', '.join(each.get('unfit') or ()) or each.get('sentence', answers[name].get('msg', 'no answer'))}" for name, each in servers.items()]


def judge_failover(*, obstacles: t.Sequence[t.Mapping[str, str]], has_changed_members: bool) -> dict[str, list[str]]:
    """The `errors` and the `warnings` at the end of site.yml. What a person has chosen fails only a run that has changed the members."""
    is_paused = any(each["kind"] == "paused" for each in obstacles)
    faults = () if is_paused else ("quorum", "stuck", "unfit")
    errors = [each["text"] for each in obstacles if has_changed_members or each["kind"] in faults]
    return {"errors": errors, "warnings": [each["text"] for each in obstacles if each["text"] not in errors]}


def move_errors(*, obstacles: t.Sequence[t.Mapping[str, str]], node: str, gets_secret: bool = False) -> list[str]:
    """Why the cluster would not move the master to `node`. With `gets_secret`, the run makes its ssod fit first."""

    def counts(kind: str, member: str = "", resource: str = "", **_text: str) -> bool:
        if kind == "unfit":
            return member == node and not (gets_secret and resource == "sso-master-clone")
        is_other_on_standby = kind == "ban" and not resource and member != node
        return bool(resource) if kind == "fragile" else not (is_other_on_standby or kind == "moving")  # a move replaces that preference

    return [each["text"] for each in obstacles if counts(**each)]
