"""Reads the state of a Pacemaker cluster that runs the master."""

from __future__ import annotations

import json
import subprocess
from datetime import datetime
from typing import NamedTuple
from xml.etree import ElementTree

from .environment import Environment
from .hosts import TESTHOSTS, HostError
from .waiting import WaitTimeout, wait_for, wait_for_no_problem

DATABASE_CLONE = "sso-database-clone"


class FenceAction(NamedTuple):
    """`at` is in seconds since 1970. `action` is On, ForceOff or ForceRestart."""

    at: float
    host: str
    action: str


class Cluster:
    """An environment in which Pacemaker chooses the master. With `runs_database`, it also runs PostgreSQL."""

    def __init__(self, env: Environment) -> None:
        self.env = env
        self.members: list[str] = sorted(env.groups["sso_cluster"]["hosts"])
        self.runs_database = set(env.groups["sso_database"]["hosts"]) == set(self.members)
        self.edited_inventory = env.state / "members.yml"
        if self.edited_inventory.exists():  # an earlier run has changed the members, and has kept the hosts
            self.use_edited_inventory()

    def use_edited_inventory(self) -> None:
        groups = json.loads(self.edited_inventory.read_text(encoding="utf-8"))["all"]["children"]
        self.members = sorted(groups["sso_cluster"]["hosts"])
        self.env.servers = sorted([*self.members, *groups["sso_servers"]["hosts"]])
        self.env.inventories[-1] = self.edited_inventory

    def others(self, member: str) -> list[str]:
        """The other members, beginning with the next one."""
        index = self.members.index(member)
        return self.members[index + 1 :] + self.members[:index]

    def status(self, at: str) -> ElementTree.Element:
        """Pacemaker's status, as one member reports it."""
        return ElementTree.fromstring(self.env.ssh(at, "crm_mon --one-shot --output-as=xml"))

    def primary(self, at: str) -> str | None:
        """The member on which PostgreSQL is promoted, as one member reports it."""
        return _primary(self.status(at))

    def health_problem(self) -> str:
        """Why the environment is not healthy. Empty if it is."""
        try:
            return self.env.health_problem() or self._pacemaker_problem(self.env.master())
        except (HostError, ElementTree.ParseError) as error:
            return str(error)[:200]

    def _pacemaker_problem(self, master: str) -> str:
        status = self.status(self.members[0])
        online = {node.get("name") for node in status.iterfind("./nodes/node") if node.get("online") == "true" and node.get("unclean") == "false"}
        if online != set(self.members):
            return f"online: {online}"
        for clone in status.iterfind("./resources/clone"):
            roles = sorted(str(resource.get("role")) for resource in clone.iterfind("resource") if resource.get("failed") == "false")
            if roles != sorted(["Promoted"] + ["Unpromoted"] * (len(self.members) - 1)):
                return f"{clone.get('id')}: {roles}"
        for resource in status.iterfind("./resources/resource"):
            if resource.get("role") != "Started":
                return f"{resource.get('id')}: {resource.get('role')}"
        # After a loss of the database, Pacemaker delays new scores. Without one, a member cannot be promoted.
        scores = [each.get("value") for each in status.iterfind("./node_attributes/node/attribute[@name='master-sso-master']")]
        if len(scores) < len(self.members):
            return f"promotion scores: {scores}"
        return self._database_problem(master, status) if self.runs_database else ""

    def _database_problem(self, master: str, status: ElementTree.Element) -> str:
        if (primary := _primary(status)) != master:
            return f"the primary is on {primary}, the master on {master}"
        streaming = self.env.sql(master, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", check=False)
        if streaming != str(len(self.members) - 1):
            return f"{streaming} standbys stream"
        scores = [each.get("value") for each in status.iterfind("./node_attributes/node/attribute[@name='master-sso-database']")]
        if scores != ["1000"] * len(self.members):
            return f"promotion scores of the database: {scores}"
        if len(self.members) > 2:
            return ""
        # In a pair, either member may be lost next only when both have all data.
        return next((f"{host} is {state}" for host in self.members if (state := self.data_state(host)) != "yes"), "")

    def data_state(self, host: str) -> str:
        """Whether a member of a pair has all data, as stored in the cluster: `yes`, `alone`, or another word."""
        attribute = self.env.ssh(host, f"attrd_updater --private --name sso-database-current --query --node {host}", check=False)
        return attribute.rpartition('value="')[2].partition('"')[0]

    def wait_until_healthy(self) -> None:
        try:
            wait_for_no_problem(self.health_problem, "the cluster is healthy")
        except WaitTimeout as timeout:
            status_text = self.env.ssh(self.members[-1], "crm_mon --one-shot --inactive --failcounts 2>&1", check=False)
            raise WaitTimeout(f"{timeout}\n{status_text}") from None

    def master_and_standby(self) -> tuple[str, str]:
        """Wait until the cluster is healthy. Returns the master and the next member."""
        self.wait_until_healthy()
        master = self.env.master()
        return master, self.others(master)[0]

    def clear_failures(self) -> None:
        status = self.status(self.members[0])
        if status.find("./failures/failure") is not None or status.find("./node_history//resource_history[@fail-count]") is not None:
            self.env.ssh(self.members[0], "crm_resource --cleanup 2>&1")

    def fence_actions(self, since: float) -> list[FenceAction]:
        log = self.env.state / "redfish.log"
        rows = [json.loads(line) for line in log.read_text(encoding="utf-8").splitlines()] if log.exists() else []
        actions = [FenceAction(datetime.fromisoformat(row["at"]).timestamp(), row["system"], row["action"]) for row in rows]
        return [action for action in actions if action.at >= since]

    def wait_for_fencing(self, since: float) -> str:
        """Returns the first member whose power the cluster has cut."""
        return wait_for(lambda: next((each.host for each in self.fence_actions(since) if each.action == "ForceOff"), ""), "a member is fenced")

    def wait_for_boot(self, host: str) -> None:
        """Wait until a host runs ssod again. Its fence device switches it on."""

        def is_on() -> bool:
            rows = json.loads(subprocess.run([TESTHOSTS, "list", "--json"], check=True, capture_output=True, text=True).stdout)
            return any((row["environment"], row["host"], row["state"]) == (self.env.name, host, "on") for row in rows)

        wait_for(is_on, f"{host} is on again")
        self.env.wait_for_ssod(host)


def _primary(status: ElementTree.Element) -> str | None:
    node = status.find(f"./resources/clone[@id='{DATABASE_CLONE}']/resource[@role='Promoted']/node")
    return node.get("name") if node is not None else None
