# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _cluster_info, and lets it look up and try the addresses that the inventory wants.

Options:
  scope  With `cluster`, the addresses are those of Corosync, and the host may be down. With `database`, they are those of PostgreSQL.

Result:
  named  With `cluster`, the hosts of the inventory that this host knows as nodes.
"""

from __future__ import annotations

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.addresses import plan_cluster_questions, plan_database_questions
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import Host


class ActionModule(ClusterAction):
    SPEC = {"scope": {"type": "str", "choices": ["cluster", "database"], "default": "cluster"}}

    def execute(self, options: Result) -> Result:
        checks_ports = bool(boolean(self.variable("sso_check_ports", True), strict=False))
        if options["scope"] == "database":
            addresses, port = self.variable("_sso_member_addresses"), self.number("sso_database_port", 5432)
            return self.read_member(
                **plan_database_questions(addresses=addresses, port=port, floating=self.text("sso_database_address"), checks_ports=checks_ports)
            )
        questions = plan_cluster_questions(
            members=self.members, devices=self.quorum_devices, hostvars=self.hostvars, floating=self.text("sso_cluster_address"), checks_ports=checks_ports
        )
        result = self.read_member(may_be_down=True, probed=self.variable("_sso_lost_members", []), **questions)
        host = Host(**result.get("member", {}))
        return result | {"named": sorted({*host.nodes, *host.pacemaker_nodes}.intersection(self.variables["groups"]["all"]))}
