# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes one decision of the role database_cluster, from what all members have reported.

Options:
  scope  `inventory`, `addresses` and `running` refuse what cannot work with the groups, with the addresses, and with the running cluster.
         `data` returns the result of `plan_data`, and the `errors` against members that cannot take a copy.
         `roles` returns whether this member `is_primary`, and the `restart_order`.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import database_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._database.members import copy_errors, order_restarts, plan_data, running_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._database.refusals import cluster_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction, ClusterAction):
    SPEC = {"scope": {"type": "str", "choices": ["inventory", "addresses", "running", "data", "roles"], "required": True}}

    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        members, floating = self.list_group("sso_database"), self.text("sso_database_address")
        match options["scope"]:
            case "inventory":
                errors = cluster_errors(groups=self.variables["groups"], address=floating, reached=self.variables["ansible_play_hosts"])
            case "addresses":
                addresses, interface = self.variable("_sso_member_addresses"), self.text("sso_cluster_interface")
                errors = database_errors(addresses=addresses, hostvars=self.hostvars, floating=floating, interface=interface)
            case "running":
                errors = running_errors(members=members, hostvars=self.hostvars, port=self.number("sso_database_port"))
            case "data":
                # In check mode, a new member has no PostgreSQL yet.
                errors = [] if self._task.check_mode else copy_errors(members=members, hostvars=self.hostvars)
                return plan_data(members=members, hostvars=self.hostvars) | {"errors": errors}
            case _:
                return self._plan_roles(members)
        return refusal(errors) if errors else {}

    def _plan_roles(self, members: list[str]) -> Result:
        if self._task.check_mode:  # it has not waited for a primary
            return {"is_primary": self.variable("_sso_data")["is_formed"] and "primary" in self.variable("__sso_copy")["stdout_lines"], "restart_order": []}
        return {"is_primary": self.variable("__sso_role")["stdout"] == "primary", "restart_order": order_restarts(members=members, hostvars=self.hostvars)}
