# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a cluster that has lost most of its members may be given up, so that site.yml can form a new one."""

import base64
import dataclasses
import typing as t
from xml.etree import ElementTree

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import is_same_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.fencing import fence_status_input
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import HostVars, fence_device, link_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import IS_OFF, NOT_FOUND, TIMED_OUT
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import (
    REPLACE_RUNBOOK,
    Fields,
    Host,
    find_running_cluster,
    read_hosts,
)


@dataclasses.dataclass(frozen=True)
class Rebuild:
    """The input of `plan_rebuild`: the members that are lost, the new members, and what the hosts have reported.

    `results` are those of the module _cluster_info. Each of the `servers` has its status in the variable `__sso_info`.
    """

    lost: t.Sequence[str]
    members: t.Sequence[str]
    servers: t.Sequence[str]
    hostvars: HostVars
    results: t.Sequence[Fields]
    runs_database: bool


def plan_rebuild(rebuild: Rebuild) -> dict[str, t.Any]:
    """Return the `errors` that forbid the rebuild, and the `survivors` with the settings of their database.

    There is no survivor if an earlier run has given up the old cluster.
    """
    hosts = read_hosts(rebuild.results)
    errors = [f"{name} is lost, and still in the inventory: take it out, and give each new host a new name" for name in rebuild.lost if name in rebuild.servers]
    errors += [f"{name} does not answer: the new cluster needs all its members" for name in rebuild.members if name not in {*hosts, *rebuild.lost}]
    running = find_running_cluster(hosts)
    if running and running.view.is_majority(len(running.view.joined), len(running.nodes)):
        if running.traces != set(rebuild.members):
            errors.append(f"the cluster of {', '.join(running.view.joined)} has a quorum, so nothing need be lost: see {REPLACE_RUNBOOK}")
        return {"errors": errors, "survivors": {}}
    survivors = {name: host for name, host in hosts.items() if host.is_established or set(host.nodes) & set(rebuild.lost)}
    errors = errors or [*_survivor_errors(rebuild, survivors), *_living_member_errors(rebuild, survivors), *_data_errors(rebuild, hosts, survivors)]
    return {"errors": errors, "survivors": {name: host.database if rebuild.runs_database else {} for name, host in survivors.items()}}


def describe_rebuild(rebuild: Rebuild, survivors: t.Sequence[str]) -> str:
    data = f" with the data of {survivors[0]}" if survivors and rebuild.runs_database else ""
    return f"give up {', '.join(rebuild.lost)}, and form a new cluster of {', '.join(rebuild.members)}{data}"


def list_running_members(*, members: t.Sequence[str], hostvars: HostVars) -> list[str]:
    """The hosts whose ssod ran as a member's when the run began. Their status is in the variable `__sso_info`."""
    servers = {name: hostvars[name].get("__sso_info", {}).get("server", {}) for name in members}
    return [name for name, server in servers.items() if server.get("managed_by") == "cluster" and server.get("may_become_master")]


def list_old_fence_requests(*, lost: t.Sequence[str], members: t.Sequence[str], hostvars: HostVars) -> list[dict[str, str]]:
    """How to ask each survivor's fence device as a lost member would. `__sso_old_cib` has the survivor's cib.xml, from the module slurp.

    Only one `asker` tries, because a device may lock an account after a few wrong passwords. A host often cannot reach its own device.
    """
    requests = []
    for name in members:
        content = hostvars[name].get("__sso_old_cib", {}).get("content")
        cib = ElementTree.fromstring(base64.b64decode(content) if content else "<cib/>")
        device = cib.find(f".//primitive[@id='sso-fence-{name}']")
        if device is not None and any(node.get("uname") in lost for node in cib.iterfind("configuration/nodes/node")):
            parameters = {each.attrib["name"]: each.get("value", "") for each in device.iterfind("instance_attributes/nvpair")}
            others_have_agent = any(fence_device(hostvars[each])[0] == device.attrib["type"] for each in members)
            asker = next((each for each in members if each != name and others_have_agent), name)
            requests.append({"member": name, "asker": asker, "agent": device.attrib["type"], "input": fence_status_input(parameters, name)})
    return requests


def old_fence_errors(*, lost: t.Sequence[str], results: t.Sequence[Fields]) -> list[str]:
    """Return an error for each survivor that the lost members could still power off.

    `results` are those of the agents, for `list_old_fence_requests`. An agent that is missing or hangs has proved nothing.
    """
    return [
        f"{', '.join(lost)} could still power off {each['item']['member']}, if they are only cut off or boot again: change the password of its"
        " fence device, there and in sso_fence_parameters. If those machines can never run again, add -e sso_server_is_gone=true instead"
        for each in results
        if each["rc"] in (0, IS_OFF, TIMED_OUT, NOT_FOUND)
    ]


def _survivor_errors(rebuild: Rebuild, survivors: t.Mapping[str, Host]) -> t.Iterator[str]:
    nodes = {name for host in survivors.values() for name in host.nodes}
    absent = sorted(nodes - set(survivors))
    if absent and absent != sorted(rebuild.lost):
        yield f"the cluster lacks {', '.join(absent)}: if all of them are off for good, say so with -e sso_lost_members={','.join(absent)}"
    if len(survivors) > 1 and len(survivors) * 2 > len(nodes):
        yield f"{', '.join(survivors)} are a majority, so nothing need be lost: start Pacemaker there, and let them reach each other"
    elif len(survivors) > 1 and rebuild.runs_database:
        yield (
            f"{', '.join(survivors)} each have a copy of the database, and only one can go on. Keep the one for which pg_controldata shows the"
            " highest timeline, and then the highest location. Power off the others, and name them as lost too"
        )
    for name in sorted(set(survivors) - set(rebuild.members)):
        yield f"{name} has survived: keep it in group sso_cluster"


def _living_member_errors(rebuild: Rebuild, survivors: t.Mapping[str, Host]) -> t.Iterator[str]:
    """Yield an error for each member that is named as lost, and still runs.

    The survivor may be the one that is cut off, so what the other servers see counts too.
    """
    reused = [link_address(name=name, hostvars=rebuild.hostvars) for name in rebuild.members]
    alive = {name for host in survivors.values() for name in host.joined}
    for host in survivors.values():
        alive |= {name for name in host.switched_on if not any(is_same_address(host.nodes[name]["address"], each, survivors) for each in reused)}
    environments = [rebuild.hostvars[name].get("__sso_info", {}).get("environment") for name in rebuild.servers]
    alive |= {each["master"] for each in environments if each and master_is_active(each)}
    for name in sorted(alive.intersection(rebuild.lost)):
        yield f"{name} is not lost: it still runs. Let it reach the other members again, or power it off"


def _data_errors(rebuild: Rebuild, hosts: t.Mapping[str, Host], survivors: t.Mapping[str, Host]) -> t.Iterator[str]:
    for survivor, old in survivors.items() if rebuild.runs_database else ():
        directory = old.database.get("data", "")
        if not old.data.get(directory, {}).get("is_used"):
            yield f"{survivor} has no copy of the database: see docs/runbooks/database-lost.md"
            continue
        for name in (name for name in rebuild.members if name not in survivors and hosts[name].data):
            if hosts[name].data.get(directory, {"is_used": True})["is_used"]:
                yield f"{name} needs an empty PostgreSQL in {directory}, or none at all: use another host, or make one (pg_dropcluster, then pg_createcluster)"
