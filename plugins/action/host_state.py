# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module host_state, and adds what only the control node knows: the table of platforms, and the addresses of the other hosts.

Like server_info, it is the first task on a host, and finds out whether the host allows pipelining.
"""

from __future__ import annotations

import secrets
import typing as t

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.action.secret_copy import MEMORY
from ansible_collections.holdfast.sso.plugins.action.server_info import ActionModule as ServerInfoAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import module_failed_to_start
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import Probe, Source, plan_probes
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import describe_platform, find_platform


class ActionModule(ServerInfoAction):
    """Has the same options and results as the module."""

    MIN_SECONDS = 600  # the module may wait for ssod, for a database and for each port

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        options = self._task.args
        if options.get("known"):
            return dict(options["known"])
        assumed = str(options.pop("distribution", None) or "")
        probes = _plan(task_vars or {}, ports) if (ports := options.pop("ports", None)) else []
        options["connect"] = [{name: each[name] for name in ("host", "port", "protocol")} for each in probes]
        result = super().run(tmp, task_vars)
        if module_failed_to_start(result):
            return self._name_old_distribution(result, assumed)
        if "host" in result:
            host = result["host"]
            host["platform"] = describe_platform(host["platform"], assumed)
            if host["rights_check"] == "new" and not self._connection.transport.endswith(("ssh", "local")):
                host["platform"]["loses_files_in_memory"] = not self._can_copy_into_memory()
            host["closed_ports"] = [{**probe, "reason": reason} for probe, reason in zip(probes, host["closed_ports"], strict=True) if reason]
        return result

    def _can_copy_into_memory(self) -> bool:
        """Some connections to containers write to the root file system from outside, and so miss a file system in memory."""
        path = f"{MEMORY}/holdfast-probe-{secrets.token_hex(8)}"
        try:
            self._transfer_data(path, "probe")
        except (AnsibleError, OSError):
            return False
        return bool(self._low_level_execute_command(f"rm {path}")["rc"] == 0)

    def _name_old_distribution(self, failure: dict[str, t.Any], assumed: str) -> dict[str, t.Any]:
        """The Python of an old distribution cannot run a module. If the task failed, the run would go on and change the other hosts."""
        done = self._low_level_execute_command("cat /etc/os-release", sudoable=False)
        platform = describe_platform({"os_release": done["stdout"]}, assumed)
        is_refused = done["rc"] == 0 and find_platform(platform["distribution"]) is None
        return {"changed": False, "msg": failure["msg"], "host": {"platform": platform, "parts": []}} if is_refused else failure


def _plan(task_vars: t.Mapping[str, t.Any], own: t.Mapping[str, t.Any]) -> list[Probe]:
    hosts: dict[str, t.Mapping[str, t.Any]] = {}

    def variable(host: str, name: str) -> str | None:
        if host not in hosts:
            hosts[host] = task_vars["hostvars"][host]  # each access collects all variables of the host
        try:
            return str(hosts[host].get(name) or "")
        except AnsibleError:
            return None

    return plan_probes(Source(task_vars["inventory_hostname"], task_vars["groups"], variable, **own))
