# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds what would prevent a failover in the cluster of this host. It changes nothing.

The role cluster_master also installs this file as a program, which prints the result for ssoctl. So it imports only Python's own modules.
"""

from __future__ import annotations

import datetime
import json
import os
import re
import subprocess
import sys
import typing as t
import xml.etree.ElementTree as ET

MASTER_CLONE, DATABASE_CLONE, FENCE_PREFIX = "sso-master-clone", "sso-database-clone", "sso-fence-"
ADDRESSES = ("sso-master-address", "sso-database-address")
NO_QUORUM = "the cluster has no quorum, and runs nothing: see docs/runbooks/cluster-no-quorum.md"
NOT_SET_UP = "is not set up completely, and cannot take over: run site.yml"
FENCING_SWITCHES = ("fencing-enabled", "stonith-enabled")  # Pacemaker knows the first name from 3.0.2 on, and prefers it
COMMAND_TIMEOUT = 5
BAN_WEIGHT = "-1000000"
FULL_DISK_SCORE = "1"  # the promotion score that the agent sso-database gives a member with a full disk
RESTART_MARK = "sso-database-restart"  # this node attribute says that the role database_cluster has set the maintenance, and not a person


class Obstacle(t.NamedTuple):
    """One thing that would prevent a failover, with a `text` for the operator. `kind` is one of these:

    quorum   the cluster has none
    stuck    the cluster cannot act
    paused   a person has told the cluster not to act
    ban      a person has told the cluster where not to run something
    moving   a preference with a lifetime, which a move sets, has not ended yet
    unfit    `member` could not take over `resource`. Without a `resource`, it could take over nothing
    fragile  the cluster works, but would not survive the loss of the active member
    """

    kind: str
    text: str
    member: str = ""
    resource: str = ""


class Readings(t.NamedTuple):
    """The XML of crm_mon and of cibadmin, the text of corosync-quorumtool, and what attrd_updater knows of the data of two members."""

    status: ET.Element | None
    configuration: ET.Element | None
    quorum: str
    pair: str = ""


def run_tool(*command: str) -> str:
    """Run a command, and return its standard output, or "" if the tool is missing or hangs.

    Exit codes do not count, because corosync-quorumtool reports a missing quorum with one.
    """
    environment = {"LC_ALL": "C", "PATH": f"{os.environ.get('PATH', os.defpath)}:/usr/sbin"}
    try:
        # run_command has no time limit.
        # pylint: disable-next=ansible-bad-function
        done = subprocess.run(command, capture_output=True, env=environment, timeout=COMMAND_TIMEOUT, check=False)  # noqa: S603  fixed commands
        return done.stdout.decode(errors="replace")
    except (OSError, subprocess.TimeoutExpired):
        return ""


def _read_xml(*command: str) -> ET.Element | None:
    try:
        return ET.fromstring(run_tool(*command))
    except ET.ParseError:
        return None


def take_readings() -> Readings:
    quorum = run_tool("corosync-quorumtool", "-s")
    status = _read_xml("crm_mon", "--one-shot", "--inactive", "--output-as=xml") if quorum else None
    if status is None or status.find("nodes") is None:
        return Readings(None, None, quorum)
    pair = run_tool("attrd_updater", "--private", "--name", "sso-database-current", "--query", "--all")
    return Readings(status, _read_xml("cibadmin", "--query", "--scope", "configuration"), quorum, pair)


def is_quorate(quorum: str) -> bool:
    return re.search(r"^Quorate:\s+Yes", quorum, re.MULTILINE) is not None


def count_votes(quorum: str, label: str) -> int:
    match = re.search(rf"^{label}:\s+(\d+)", quorum, re.MULTILINE)
    return int(match[1]) if match else 0


def find_voteless(quorum: str) -> list[str]:
    """The members that lack the vote of the quorum device: NV (no vote), or NR (its client is not registered)."""
    return re.findall(r"^ *\d+ +\d+ +(?:N?A,NV,N?MW|NR) (\S+)", quorum, re.MULTILINE) if re.search(r"^Flags:.*Qdevice", quorum, re.MULTILINE) else []


def find_promoted(status: ET.Element, clone: str) -> str:
    paths = (f"resources/clone[@id='{clone}']/resource[@role='{role}']/node" for role in ("Promoted", "Master"))
    return next((node.get("name", "") for path in paths for node in status.iterfind(path)), "")


def _has_passed(time: str) -> bool:
    try:
        return datetime.datetime.strptime(time.replace(" ", ""), "%Y-%m-%d%H:%M:%S%z") < datetime.datetime.now(datetime.timezone.utc)
    except ValueError:
        return False


def find_obstacles(readings: Readings) -> list[Obstacle]:
    status, configuration, quorum, pair = readings
    if quorum and not is_quorate(quorum):
        return [Obstacle("quorum", NO_QUORUM)]
    if status is None or configuration is None:
        return [Obstacle("stuck", "Pacemaker does not answer on this member: see `systemctl status corosync pacemaker` there")]
    if status.find("summary/current_dc[@with_quorum='true']") is None:
        return [Obstacle("stuck", "the cluster is starting, and has no coordinator yet: see `crm_mon --one-shot`")]
    view = _View(status, configuration, pair)
    unfit = [obstacle for name in view.members for obstacle in view.member_obstacles(name)]
    return [*view.cluster_obstacles(), *unfit, *view.preferences(), *view.weaknesses(quorum, {each.member for each in unfit})]


class _View:
    """The part of a cluster that the master depends on. A cluster that others manage may have more nodes and resources."""

    def __init__(self, status: ET.Element, configuration: ET.Element, pair: str) -> None:
        self.status, self.configuration, self.pair = status, configuration, pair
        followed = {each.get("with-rsc") for each in configuration.iterfind("constraints/rsc_colocation[@id='sso-master-near-database']")}
        wanted = {MASTER_CLONE, DATABASE_CLONE, *ADDRESSES, *followed}
        everything = {each.get("id", ""): each for each in status.iterfind("resources/*")}
        self.resources = {name: each for name, each in everything.items() if name in wanted}
        self.devices = {name[len(FENCE_PREFIX) :]: each for name, each in everything.items() if name.startswith(FENCE_PREFIX)}
        self.nodes = {each.get("name", ""): each for each in status.iterfind("nodes/node[@type='member']")}
        self.members = [name for name in self.nodes if name in self.devices or self._is_placed(MASTER_CLONE, name)]

    def _has_option(self, name: str) -> bool:
        return self.status.find(f"summary/cluster_options[@{name}='true']") is not None

    def _attribute(self, member: str, name: str) -> str:
        found = self.status.find(f"node_attributes/node[@name='{member}']/attribute[@name='{name}']")
        return "" if found is None else found.get("value", "")

    def _is_placed(self, resource: str, member: str) -> bool:
        placement = self.configuration.find(f"constraints/rsc_location[@id='{resource}-on-{member}']")
        return self._has_option("symmetric-cluster") if placement is None else placement.get("score") == "0"

    def cluster_obstacles(self) -> t.Iterator[Obstacle]:
        for name in (name for name, node in self.nodes.items() if node.get("unclean") == "true"):
            yield Obstacle("stuck", f"the cluster has not fenced {name}, and waits for that: see docs/runbooks/cluster-fencing-failed.md", name)
        restarting = [name for name in self.members if self._attribute(name, RESTART_MARK)]
        yield from (Obstacle("stuck", f"{name} is in maintenance for a restart: if that run was interrupted, run site.yml", name) for name in restarting)
        pauses = [
            f"the cluster has {option} set, so nothing fails over: end it with `crm_attribute --name {option} --delete`"
            for option in ("maintenance-mode", "stop-all-resources")
            if self._has_option(option)
        ] or [
            f"{name} is in maintenance, so nothing moves from or to it: end it with `crm_attribute --node {name} --name maintenance --delete`"
            for name in self.members
            if self.nodes[name].get("maintenance") == "true" and name not in restarting
        ]
        yield from (Obstacle("paused", text) for text in pauses)
        for name, resource in () if pauses else self.resources.items():
            settings = f"see its meta attributes with `crm_resource --resource {name} --query-xml`"
            if any(each.get("blocked") == each.get("failed") == "true" for each in resource.iter()):
                yield Obstacle("stuck", f"{name} is blocked by a failure: see `crm_mon --one-shot`, then run `crm_resource --cleanup --resource {name}`")
            elif not restarting and any(each.get("managed") == "false" or each.get("blocked") == "true" for each in resource.iter()):
                yield Obstacle("paused", f"{name} is unmanaged or blocked, so it does not fail over: {settings}")
            elif any(each.get("target_role", "").lower() in ("stopped", "unpromoted", "slave") for each in resource.iter()):
                yield Obstacle("paused", f"{name} is disabled by its target-role: {settings}")

    def member_obstacles(self, name: str) -> t.Iterator[Obstacle]:
        node = self.nodes[name]
        if node.get("online") != "true" or node.get("pending") == "true":
            yield Obstacle("unfit", f"{name} is not online in the cluster: bring it back, or see docs/runbooks/cluster-replace-member.md", name)
        elif node.get("standby") == "true":
            yield Obstacle("ban", f"{name} is on standby, and cannot take over: end that with `crm_standby --node {name} --delete`", name)
        else:
            yield from filter(None, (self._find_ban(each, name) or self._find_unfitness(each, name) for each in self.resources))

    def _find_ban(self, resource: str, member: str) -> Obstacle | None:
        names = {each.get("id") for each in self.resources[resource].iter() if each.tag != "node"}
        for ban in self.status.iterfind(f"bans/ban[@node='{member}'][@weight='{BAN_WEIGHT}']"):
            constraint, banned = ban.get("id", ""), ban.get("resource")
            if constraint == f"{resource}-on-{member}":
                return Obstacle("unfit", f"{member} {NOT_SET_UP}", member)
            if banned in names and (resource.startswith("sso-") or constraint.startswith("cli-")):
                remedy = f"run `crm_resource --clear --resource {banned}`" if constraint.startswith("cli-") else f"remove the constraint {constraint}"
                return Obstacle("ban", f"{banned} is banned from {member}: {remedy}", member, resource)
        return None

    def _find_unfitness(self, resource: str, member: str) -> Obstacle | None:
        if resource not in (MASTER_CLONE, DATABASE_CLONE):
            return None
        primitive, promoted = resource[: -len("-clone")], find_promoted(self.status, resource)
        score = self._attribute(member, f"master-{primitive}")
        if resource == DATABASE_CLONE and score == FULL_DISK_SCORE:
            return Obstacle("unfit", f"the disk of the database on {member} is full: free some space there", member, resource)
        if member == promoted:
            return None
        is_pair = resource == DATABASE_CLONE and self._database_size == 2
        if self.resources[resource].find(f"resource[@active='true'][@failed='false']/node[@name='{member}']") is None:
            reason = f"{primitive} does not run there: see `crm_mon --one-shot --failcounts`"
        elif score and not score.startswith("-") and not (is_pair and f'host="{member}" value="yes"' not in self.pair):
            return None
        elif resource == MASTER_CLONE:
            reason = "its ssod is not fit: see `ssoctl status` there"
        else:
            reason = "its PostgreSQL has not caught up with a primary: see `journalctl -t sso-database` there"
        return Obstacle("unfit", f"{member} cannot take over, because {reason}", member, resource)

    @property
    def _database_size(self) -> int:
        size = self.configuration.find(f"resources/clone[@id='{DATABASE_CLONE}']/meta_attributes/nvpair[@name='clone-max']")
        return 0 if size is None else int(size.get("value", 0))

    def preferences(self) -> t.Iterator[Obstacle]:
        """Yield an obstacle for each constraint that ties a resource to one member.

        `crm_resource --move` leaves these. So does an interrupted playbook, but with a lifetime and a rule instead of a node.
        """
        for name in self.resources:
            for each in self.configuration.iterfind(f"constraints/rsc_location[@id='cli-prefer-{name}'][@node]"):
                yield Obstacle("ban", f"{name} is tied to {each.get('node')}: run `crm_resource --clear --resource {name}`", resource=name)
            for each in self.configuration.iterfind(f"constraints/rsc_location[@id='cli-prefer-{name}']/rule/date_expression[@end]"):
                if not _has_passed(each.get("end", "")):
                    text = f"{name} is tied to one member until {each.get('end')}: unless it is moving, run `crm_resource --clear --resource {name}`"
                    yield Obstacle("moving", text, resource=name)

    def weaknesses(self, quorum: str, unfit: set[str]) -> t.Iterator[Obstacle]:
        active = find_promoted(self.status, MASTER_CLONE)
        if MASTER_CLONE not in self.resources:
            yield Obstacle("fragile", "the cluster does not manage the master: run site.yml, or complete rebuild_cluster.yml", resource=MASTER_CLONE)
        elif not set(self.members) - unfit - {active}:
            yield Obstacle("fragile", "no other member could take over")
        elif count_votes(quorum, "Total votes") <= count_votes(quorum, "Quorum"):
            yield Obstacle("fragile", "the loss of a member would end the quorum: bring back or replace the missing member or quorum device")
        elif voteless := ", ".join(find_voteless(quorum)):
            yield Obstacle("fragile", f"{voteless} lacks the vote of the quorum device, and could not go on alone: see `corosync-qdevice-tool -s` there")
        elif self._database_size > 2 and (len(self.members) - 1) * 2 <= self._database_size:
            yield Obstacle("fragile", "the database has too few members for an election without its primary: run site.yml")
        switched_off = [name for name in FENCING_SWITCHES if self.status.find(f"summary/cluster_options[@{name}='false']") is not None]
        if self.devices and switched_off:
            yield Obstacle("fragile", f"fencing is off, so a split could leave two masters: run `crm_attribute --name {switched_off[0]} --update true`")
        for name in (each for each in ADDRESSES if each in self.resources and self.resources[each].get("role") == "Stopped"):
            if self.status.find(f"failures/failure[@op_key='{name}_start_0']") is not None:
                yield Obstacle("fragile", f"{name} cannot start, so no member has this address: see `crm_mon --one-shot --failcounts`")
        for name in self.members if len(self.members) > 1 and not unfit else ():
            device = self.devices.get(name)
            if device is not None and (device.get("role") != "Started" or device.get("failed") == "true"):
                yield Obstacle("fragile", f"the fence device of {name} does not run, so nobody may take over from it: see `crm_mon --one-shot --failcounts`")


def list_obstacles(readings: Readings) -> list[dict[str, str]]:
    return [each._asdict() for each in dict.fromkeys(find_obstacles(readings))]


if __name__ == "__main__":
    json.dump(list_obstacles(take_readings()), sys.stdout)
