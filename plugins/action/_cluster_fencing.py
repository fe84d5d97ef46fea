# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives the cluster a fence device for each member, with the module cluster_configuration.

The XML has passwords, so it is no option of the task: with `display_args_to_stdout`, Ansible would print it. `no_log` would prevent that, but
would also hide the diff and the errors.

Options:
  properties  As for cluster_configuration.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.fencing import fencing_xml
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import fence_device


class ActionModule(ClusterAction):
    SPEC = {"properties": {"type": "dict", "default": {}}}

    def execute(self, options: Result) -> Result:
        xml = fencing_xml({name: fence_device(self.hostvars[name]) for name in self.members})
        arguments = {"xml": xml, "properties": options["properties"], "nodes": self.members, "wait": 120}
        return self._execute_module("holdfast.sso.cluster_configuration", arguments, task_vars=self.variables)
