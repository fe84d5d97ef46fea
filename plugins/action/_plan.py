# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a run that cannot work, with all reasons at once. Otherwise, it returns the plan for what spans the hosts.

It follows _survey, and returns the fields of `Plan` in `plugins/plugin_utils/_server/plan.py`.

Options:
  scope               `platform` refuses only distributions and closed ports.
  heading             The message of a refusal.
  others              The results of the survey of hosts outside the play.
  running_servers     In a play of only servers, those whose ports must be open.
  firewalls_are_open  Whether this run has opened its ports in firewalld already.
"""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.hosts import collect_problems
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.rclone import inspect_rclone_config
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.plan import Run, list_refusals, plan_run


class ActionModule(DecidingAction):
    SPEC = {
        "scope": {"type": "str", "choices": ["environment", "platform"], "default": "environment"},
        "heading": {"type": "str", "default": "refused"},
        "others": {"type": "list", "elements": "dict", "default": []},
        "running_servers": {"type": "list", "elements": "str"},
        "firewalls_are_open": {"type": "bool", "default": False},
    }

    def execute(self, options: Result) -> Result:
        is_whole = options["scope"] == "environment"
        # In the scope `platform`, a role may have surveyed only some hosts of its play.
        hosts = self.read_hosts(name for name in self.variables["ansible_play_batch"] if "_sso_host" in self.variables["hostvars"][name])
        if invalid := [error for host in hosts if not host.found for error in host.errors]:
            return refusal(invalid, options["heading"])
        run = self._describe_run(hosts, options["others"], is_whole)
        problems = collect_problems(hosts, self._list_reachable(hosts, options["running_servers"]), firewalls_are_open=options["firewalls_are_open"])
        for warning in [*problems.warnings, *(host.reason_to_stay_standby for host in hosts if is_whole and host.reason_to_stay_standby)]:
            self._display.warning(warning)
        if errors := [*([*list_refusals(run), *self._check_rclone(run)] if is_whole else ()), *problems.errors]:
            return refusal(errors, options["heading"])
        return dataclasses.asdict(plan_run(run))

    def _check_rclone(self, run: Run) -> t.Iterator[str]:
        files = ControlNodeFiles(AnsibleVault(self._loader))
        for config in sorted({os.path.abspath(host.rclone_config) for host in run.servers if host.rclone_config}):
            try:
                yield from inspect_rclone_config(config, files.read(config)).errors
            except ControlNodeFileError as error:
                yield str(error)

    def _list_reachable(self, hosts: list[Host], running_servers: list[str] | None) -> list[str]:
        """In a play of only servers, the ports of the database must be open too. But a database cluster works although a member is down."""
        if running_servers is None:
            return [host.name for host in hosts]
        return [*running_servers, *(self.variables["groups"].get("sso_database", ()) if hosts[0].topology != "database_cluster" else ())]

    def _describe_run(self, hosts: list[Host], others: list[Result], is_whole: bool) -> Run:
        groups, hostvars = self.variables["groups"], self.variables["hostvars"]
        database_host = next((host.name for host in hosts if host.name in groups.get("sso_database", ())), None)
        control_dir, added = self.variable("sso_control_dir"), self.variable("sso_new_server", "")
        return Run(
            hosts=hosts,
            groups=groups,
            states=self.read_infos(self.variables["ansible_play_hosts_all"]) if is_whole else {},
            others=others,
            configured=[each["item"] for each in others if added or "_sso_host" in hostvars[each["item"]]],
            sources=self.variables.get("ansible_inventory_sources") or (),
            engine=self.variable("sso_database_engine"),
            database_address=self.variable("sso_database_address", ""),
            database_variables=hostvars[database_host] if database_host else {},
            backup_dir=full_path(self.variable("sso_backup_dir", f"{control_dir}/backup")),
            may_be_new=self.is_true("sso_environment_is_new"),
            added=[added, self.variable("sso_returning_server", "")],
            removed=self.variable("sso_removed_server", ""),
            lost_members=self.variable("_sso_lost_members", []),
            restores_database=self.is_true("_sso_restores_database"),
            follows_restore=self.is_true("_sso_is_restoring"),
        )
