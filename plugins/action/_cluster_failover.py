# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits until every member could take over, and warns of the obstacles that do not fail the run.

Result:
  errors  The other obstacles. The report of site.yml fails with them.
"""

from __future__ import annotations

import time

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import judge_failover

PAUSE_SECONDS = 2


class ActionModule(ClusterAction):
    def execute(self, options: Result) -> Result:
        has_changed_members = self.variable("_sso_member_plan", {}).get("is_changing", False)
        retries = self.number("sso_cluster_promotion_timeout") // PAUSE_SECONDS
        while "member" in (result := self.read_member()):
            verdict = judge_failover(obstacles=result["member"]["obstacles"], has_changed_members=has_changed_members)
            if not verdict["errors"] or retries <= 0:
                for warning in verdict["warnings"]:
                    self._display.warning(warning)
                return {"errors": verdict["errors"]}
            retries -= 1
            time.sleep(PAUSE_SECONDS)  # between two checks of the members
        return result | {"errors": []}  # the module has failed, and so does the task
