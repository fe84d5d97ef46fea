# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Why the role cluster refuses a cluster, in the order in which the role checks.

The role also refuses fence parameters that could power off the wrong member (`fence_errors`), and a distribution without a cluster stack
(_model/platforms.py). The action _cluster_packages refuses a fence agent that no package has.
"""

import dataclasses
import math
import re
import textwrap
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import read_setting
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.failover import FENCING_SWITCHES
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.fencing import fence_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import HostVars, fence_device, online_nodes
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import Fields, Host, read_hosts

OTHERS_RUN_IT = "or, if others run the database cluster, set sso_database_engine to external and sso_cluster_database_resource"
SECRET_PARAMETER = re.compile("(?i)pass|secret|token|key|community")
# Exit codes of a fence agent, and of `timeout`.
IS_OFF, TIMED_OUT, NOT_FOUND = 2, 124, 127
MAX_TOKEN = 30000


@dataclasses.dataclass(frozen=True)
class Cluster:
    """`reached` are the hosts of the run, and `results` those of the module _cluster_info. `token` is in milliseconds, and `clock_tolerance`
    in seconds. `config` is the path of corosync.conf.
    """

    members: t.Sequence[str]
    quorum_devices: t.Sequence[str]
    reached: t.Sequence[str]
    results: t.Sequence[Fields]
    hostvars: HostVars
    name: str
    token: int
    token_retransmits: int
    properties: t.Mapping[str, t.Any]
    clock_tolerance: int
    config: str


def preflight_errors(cluster: Cluster) -> list[str]:
    """Before anything is changed."""
    found = {name: host for name, host in read_hosts(cluster.results).items() if name in cluster.members}
    devices = {name: fence_device(cluster.hostvars[name]) for name in found}
    errors = [*_group_errors(cluster), *_setting_errors(cluster)]
    for name, (agent, parameters) in devices.items():
        errors += [*_other_cluster_errors(cluster, name, found[name]), *_missing_device_errors(name, agent, parameters)]
    errors += fence_errors({name: device for name, device in devices.items() if device[1]})
    return [*errors, *_clock_errors({name: each.clock for name, each in found.items()}, cluster.clock_tolerance)]


def _group_errors(cluster: Cluster) -> t.Iterator[str]:
    count, devices = len(cluster.members), ", ".join(cluster.quorum_devices)
    if count <= 1:
        yield f"group sso_cluster has {count} hosts: name two members and a host in sso_quorum_device, or three members"
    elif count % 2 == 0 and not devices:
        yield (
            f"group sso_cluster has {count} members, which can be split in halves, and group sso_quorum_device is empty: name a host there"
            " that is not a member, or add a member"
        )
    elif count % 2 == 1 and devices:
        yield f"group sso_cluster has {count} members, which decide by majority, and group sso_quorum_device has {devices}: empty that group"
    if len(cluster.quorum_devices) > 1:
        yield f"group sso_quorum_device has {devices}: name one"
    for name in sorted(set(cluster.quorum_devices) & set(cluster.members)):
        yield f"{name} is in the groups sso_cluster and sso_quorum_device: the quorum device decides when a member is lost, and must not be lost with it"
    for name in sorted(set(cluster.members) - set(cluster.reached)):
        yield (
            f"member {name} was not reached in this run: a cluster can only be formed with all its members. Make sure that it answers, and run without --limit"
        )


def _setting_errors(cluster: Cluster) -> t.Iterator[str]:
    if not re.match(r"[A-Za-z0-9_.-]{1,64}$", cluster.name):
        yield f"sso_cluster_name is \"{cluster.name}\": use letters, digits, '-', '_' and '.'"
    # Corosync divides the token timeout by (retransmits + 0.2), and refuses a result below 30 ms. It checks a quorum device once a second.
    shortest = math.ceil(30 * (cluster.token_retransmits + 0.2))
    if not (1000 if cluster.quorum_devices else shortest) <= cluster.token <= MAX_TOKEN:
        yield (
            f"sso_cluster_token is {cluster.token}: use {shortest} to {MAX_TOKEN} (milliseconds), and at least 1000 with a quorum device. Corosync refuses"
            f" less than {shortest}: it repeats a lost token {cluster.token_retransmits} times in that time, and waits for at least 30 ms before each"
        )
    for name in FENCING_SWITCHES:
        fences = cluster.properties.get(name, True)
        if str(fences).lower() not in ("true", "on", "yes", "y", "1"):
            yield f"sso_cluster_properties sets {name} to {fences}: remove it there. A member that is lost must be powered off before another takes over"


def _other_cluster_errors(cluster: Cluster, name: str, found: Host) -> t.Iterator[str]:
    old_name = read_setting(found.config, "cluster_name")
    if found.author == "other":
        yield (
            f"{name} has a {cluster.config} that this role did not write: if it is no longer needed, stop Pacemaker and Corosync there and"
            f" remove it, {OTHERS_RUN_IT}"
        )
    elif found.author == "ours" and old_name != cluster.name:
        yield (
            f"{name} is a member of the cluster {old_name}, and sso_cluster_name is {cluster.name}: a cluster cannot change its name;"
            f" set sso_cluster_name to {old_name}"
        )
    elif found.author != "ours" and found.has_resources:
        yield f"{name} has resources of another cluster in /var/lib/pacemaker/cib: if they are no longer needed, remove that directory's files, {OTHERS_RUN_IT}"


def _missing_device_errors(name: str, agent: str, parameters: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    if not re.match(r"fence_[a-z0-9_]+$", agent):
        yield f"{name} has no fence agent: set sso_fence_agent to the one that can power it off, such as fence_redfish. A cluster cannot work without fencing"
    elif not parameters:
        yield f"{name} has no fence parameters: set sso_fence_parameters to what {agent} needs in order to power off {name}"


def _clock_errors(clocks: t.Mapping[str, int], tolerance: int) -> t.Iterator[str]:
    if clocks and (difference := max(clocks.values()) - min(clocks.values())) > tolerance:
        each = ", ".join(f"{name} {clock:+d}" for name, clock in sorted(clocks.items()))
        yield f"the members' clocks differ by {difference} s (seconds from the control node's: {each}): synchronize them with NTP"


def judge_fence_devices(*, hosts: t.Sequence[str], hostvars: HostVars) -> dict[str, list[str]]:
    """After each host has asked the devices of the others (`__sso_devices`): the `errors`, and the parameters that an agent has `ignored`."""
    askers: dict[tuple[str, int, str], list[str]] = {}
    ignored = []
    for asker in sorted(hosts):
        for result in hostvars[asker].get("__sso_devices", {}).get("answers", ()):  # in check mode, a clean host has no agent
            name = result["item"]
            agent, parameters = fence_device(hostvars[name])
            unknown = [key for key in re.findall(r"unknown option '([^=']+)=", result["stderr"]) if key in parameters]
            ignored += [f"{agent} ignores {key} in sso_fence_parameters of {name}: correct its name, or remove it" for key in unknown]
            if result["rc"] != 0:
                askers.setdefault((name, result["rc"], _agent_output(result, parameters)), []).append(asker)
    errors = []
    for (name, code, output), names in sorted(askers.items()):
        device, members = f"the fence device of {name} ({fence_device(hostvars[name])[0]})", ", ".join(names)
        if code == IS_OFF:
            errors.append(f"{device} reports to {members} that it is off, but it is running: its sso_fence_parameters belong to another machine")
        else:
            errors.append(
                f"{device} does not answer {members}: {'nothing within 60 s' if code == TIMED_OUT else output}. Make sure that they reach it over"
                f" the network, and check sso_fence_parameters of {name}"
            )
    return {"errors": errors, "ignored": list(dict.fromkeys(ignored))}


def _agent_output(result: t.Mapping[str, t.Any], parameters: t.Mapping[str, t.Any]) -> str:
    """Without times, hints and secrets. An agent prints an unknown parameter with its value, which is a password if its name is misspelt."""
    text = re.sub(r"[0-9-]{10} [0-9:,]{8,12} | object at 0x[0-9a-f]+|ERROR: Please use '-h' for usage", "", f"{result['stderr']} {result['stdout']}")
    text = " ".join(re.sub(r"(unknown option '[^=']+)=.*", r"\1'", text).split())
    for key, value in sorted(parameters.items()):
        if SECRET_PARAMETER.search(key) and len(str(value)) > 2:
            text = text.replace(str(value), "********")
    return textwrap.shorten(text, 400, placeholder="...") or f"exit code {result['rc']}"


def membership_errors(*, name: str, members: t.Sequence[str], status: str) -> list[str]:
    """After the start. `status` is the XML of crm_mon on the member `name`."""
    errors = [
        f"{name} does not see {other} online in the cluster: see journalctl -u corosync -u pacemaker there, and that UDP port 5405 is open between them"
        for other in sorted(set(members) - set(online_nodes(status)))
    ]
    return errors if 'with_quorum="true"' in status else [*errors, f"{name} sees no quorum: see corosync-quorumtool there"]


def vote_errors(*, name: str, device: str, address: str, status: str) -> list[str]:
    """`status` is the output of `corosync-qdevice-tool -s` on the member `name`."""
    if re.search(r"State:\s+Connected", status):
        return []
    return [
        f"{name} is not connected to the quorum device {device} ({address}, TCP port 5403): see corosync-qdevice-tool -sv there, and that the"
        " entry point quorum_device of this role has run"
    ]


def fencing_errors(*, name: str, members: t.Sequence[str], output: str) -> list[str]:
    """After the devices were added. `output` is the XML of crm_mon on the member `name`, and then the devices that it knows."""
    errors, on_standby = [], set(re.findall(r'<node name="([^"]*)"[^>]* standby="true"', output))
    for other in sorted(set(members) - {name}):
        device = f"sso-fence-{other}"
        state = "".join(re.findall(f'<resource id="{re.escape(device)}".*', output)[:1])
        may_run = set(members) - {other} - on_standby  # a member on standby runs no device, but can still use it
        if may_run and ('role="Started"' not in state or 'failed="true"' in state):
            failures = re.findall(f'<failure op_key="{re.escape(device)}_.*? node="(.*?)" exitstatus="(.*?)" exitreason="(.*?)"', output)
            reasons = ", ".join(f"on {node}: {reason or status}" for node, status, reason in failures) or "it runs nowhere"
            errors.append(
                f"the cluster could not start the fence device {device} ({reasons}): see journalctl -u pacemaker there, then clear it with"
                f" crm_resource --cleanup --resource {device}"
            )
        elif device not in map(str.strip, output.splitlines()):
            errors.append(f"{name} has no fence device for {other}: see stonith_admin --list {other} there")
    return errors
