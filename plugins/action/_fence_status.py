# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks fence devices for their state. The task needs `no_log`, and `check_mode: false`.

An agent gets its parameters on standard input, as from Pacemaker, so that no list of processes shows them.

Options:
  passwords  With `present`, the host asks the devices of all other members. With `old`, it asks those of the survivors of a rebuild, with the
             passwords that the lost members know.

Result:
  answers  With `present`, the result of each agent, for _fence_check.
  errors   With `old`, the reasons against the rebuild.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.fencing import fence_status_input
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import fence_device
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.rebuild import list_old_fence_requests, old_fence_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import NOT_FOUND


class ActionModule(ClusterAction):
    SPEC = {"passwords": {"type": "str", "choices": ["present", "old"], "default": "present"}}

    def execute(self, options: Result) -> Result:
        if options["passwords"] == "old":
            lost = self.variable("_sso_lost_members")
            requests = [each for each in list_old_fence_requests(lost=lost, members=self.members, hostvars=self.hostvars) if each["asker"] == self.host]
            return {"errors": old_fence_errors(lost=lost, results=[{"item": each, **self._ask(each["agent"], each["input"])} for each in requests])}
        devices = {name: fence_device(self.hostvars[name]) for name in self.members if name != self.host}
        return {"answers": [{"item": name, **self._ask(agent, fence_status_input(parameters, name))} for name, (agent, parameters) in devices.items()]}

    def _ask(self, agent: str, request: str) -> Result:
        arguments = {"argv": ["timeout", "60", f"/usr/sbin/{agent}"], "stdin": request}
        result = self._keep(self._execute_module("ansible.legacy.command", arguments, task_vars=self.variables))
        if "stdout" not in result:  # the module has failed, which proves nothing about the device
            return {"rc": NOT_FOUND, "stdout": "", "stderr": "the agent could not be started"}
        return {name: result[name] for name in ("rc", "stdout", "stderr")}
