# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a cluster that cannot manage the master. Otherwise, it returns the result of `plan_master`.

Options:
  scope  `reasons` fails instead with what each member says about why it is not the master.

Result:
  first_nodes  If the cluster has no master yet, the members whose ssod has survived a rebuild.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import NO_FENCING, MasterCluster, describe_members, plan_master
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.rebuild import list_running_members
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction, ClusterAction):
    SPEC = {"scope": {"type": "str", "choices": ["plan", "reasons"], "default": "plan"}}

    def execute(self, options: Result) -> Result:
        if options["scope"] == "reasons":
            return self._refuse_without_master()
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        followed = self.text("sso_cluster_database_resource") if self.variable("sso_topology") == "database_cluster" else ""
        plan = plan_master(MasterCluster(self.host, self.members, self.hostvars, self.text("sso_cluster_address"), followed, self._task.check_mode))
        if plan["errors"]:
            return refusal(plan["errors"])
        if plan["is_formed"] and not plan["fences"]:
            self._display.warning(NO_FENCING)
        return plan | {"first_nodes": [] if plan["has_master"] else list_running_members(members=self.members, hostvars=self.hostvars)}

    def _refuse_without_master(self) -> Result:
        heading = (
            f"the cluster has made none of its members the master within {self.number('sso_cluster_promotion_timeout')} s. See crm_mon --one-shot"
            " and journalctl -u pacemaker. The reasons are what the members say"
        )
        asked = [name for name in self.members if name in self.variables["ansible_play_hosts_all"]]
        return refusal(describe_members(hosts=asked, hostvars=self.hostvars), heading)
