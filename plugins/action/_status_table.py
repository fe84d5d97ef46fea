# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the table with the state of the servers into `_sso_servers_table`, for the report at the end of the run.

It sets `_sso_servers_table`.

Options:
  servers  The results of server_info.
  members  The results of _cluster_info.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import choose_obstacles
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.status import Status, format_status


class ActionModule(DecidingAction):
    SPEC = {name: {"type": "list", "elements": "dict", "default": []} for name in ("servers", "members")}

    def execute(self, options: Result) -> Result:
        status = Status(
            results=options["servers"],
            environment=str(self.variable("sso_environment")),
            groups=self.variables["groups"],
            hostvars=self.variables["hostvars"],
            sources=self.variables.get("ansible_inventory_sources") or (),
            topology=self.variable("sso_topology"),
            obstacles=choose_obstacles(results=options["members"]),
        )
        self.register_host_variables({"_sso_servers_table": format_status(status)})
        return {}
