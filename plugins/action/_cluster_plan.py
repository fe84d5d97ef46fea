# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans a change of the cluster's members, from the answers in roles/cluster/tasks/members/survey.yml.

Options:
  scope  `members` refuses what cannot work, or returns the result of `plan_members`. `rebuild` does the same with `plan_rebuild`. `removal`
         refuses nothing, and returns the result of `plan_removal` as `plan`.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import CONFIG
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import task_timeout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import cluster_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import link_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.plan import Inventory, plan_members, plan_removal
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.rebuild import Rebuild, describe_rebuild, plan_rebuild
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import Cluster, preflight_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict


class ActionModule(DecidingAction, ClusterAction):
    SPEC = {"scope": {"type": "str", "choices": ["members", "removal", "rebuild"], "default": "members"}}

    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        self.results = [*self.variables["__sso_listed_members"]["results"], *self.variables["__sso_unlisted_members"]["results"]]
        self.servers, self.lost = self.variables["groups"].get("sso_servers", ()), self.variable("_sso_lost_members", [])
        return {"members": self._plan_members, "removal": self._plan_removal, "rebuild": self._plan_rebuild}[options["scope"]]()

    def _plan_members(self) -> Result:
        plan = plan_members(Inventory(self.members, self.hostvars, self.results, self.servers, self.lost))
        # With --limit, site.yml may have only a former member here.
        configures_members = "_sso_also_asked" not in self.variables or set(self.members) & set(self.variables["ansible_play_hosts"])
        if errors := [*plan["errors"], *(self._list_errors() if configures_members else ())]:
            return refusal(errors)
        device = link_address(name=self.quorum_devices[0], hostvars=self.hostvars) if self.quorum_devices else ""
        return self._with_time_limits(plan) | {"device_address": device}

    def _plan_removal(self) -> Result:
        name, is_gone = self.text("sso_removed_server"), self.is_true("sso_server_is_gone")
        return {"plan": self._with_time_limits(plan_removal(name=name, members=self.members, results=self.results, is_gone=is_gone))}

    def _plan_rebuild(self) -> Result:
        rebuild = Rebuild(self.lost, self.members, self.servers, self.hostvars, self.results, self.variable("sso_topology") == "database_cluster")
        plan = plan_rebuild(rebuild)
        if errors := [*plan["errors"], *self._list_errors()]:
            return refusal(errors, "the rebuild was refused")
        return plan | {"text": describe_rebuild(rebuild, list(plan["survivors"]))}

    def _with_time_limits(self, plan: Result) -> Result:
        return plan | {"steps": [step | {"task_seconds": task_timeout(host=step["asked"], hostvars=self.hostvars, at_least=180)} for step in plan["steps"]]}

    def _list_errors(self) -> list[str]:
        cluster = Cluster(
            members=self.members,
            quorum_devices=self.quorum_devices,
            reached=self.variables["ansible_play_hosts"],
            results=self.results,
            hostvars=self.hostvars,
            name=str(self.variable("sso_cluster_name")),
            token=self.number("sso_cluster_token"),
            token_retransmits=self.number("_sso_token_retransmits"),
            properties=as_dict(self.variable("sso_cluster_properties")),
            clock_tolerance=self.number("sso_cluster_clock_tolerance"),
            config=CONFIG,
        )
        floating, interface = self.text("sso_cluster_address"), self.text("sso_cluster_interface")
        return preflight_errors(cluster) + cluster_errors(
            members=self.members, devices=self.quorum_devices, hostvars=self.hostvars, results=self.results, floating=floating, interface=interface
        )
