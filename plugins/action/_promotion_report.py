# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets every server encrypt and decrypt after a promotion, and shows the report.

It fails if a server that answers cannot encrypt, or if another server has become the master.

Options:
  plan        The result of _promotion_plan.
  restore     The result of _restore.
  step_down   The result of the task that has stepped the old master down.
  activation  The result of _activate.
"""

from __future__ import annotations

import time

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.report import Promotion, make_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.steps import servers_to_wait_for


class ActionModule(HostAction):
    SPEC = {name: {"type": "dict", "default": {}} for name in ("plan", "restore", "step_down", "activation")}

    def execute(self, options: Result) -> Result:
        plan, is_real = PromotionPlan.from_result(options["plan"]), not self._task.check_mode
        distribution = self._distribute(plan, options["step_down"]) if is_real and plan.key_id else {}
        run = Promotion(
            variables=self.variables["hostvars"][plan.host],
            environment=str(self.variable("sso_environment")),
            servers=self.variables["groups"]["sso_servers"],
            plan=plan,
            check_mode=not is_real,
            has_named_backup=bool(self.variable("sso_restore_file")),
            backup=options["plan"]["backup"],
            restore=options["restore"],
            step_down=options["step_down"],
            activation=options["activation"],
            distribution=distribution,
            selftest=self.ask("server_info", everywhere=True, selftest=True) if is_real else {},
            master_state=self.ask("master_state_info") if is_real and plan.was_plain else {},
            began=options["plan"]["began"],
            ended=time.time(),
        )
        return show_report(self, **make_report(run))

    def _distribute(self, plan: PromotionPlan, step_down: Result) -> Result:
        servers = servers_to_wait_for(plan=plan, step_down=step_down)  # only the test waits for a lost master
        return self.call("master_secret_distribution", servers=servers or None, timeout=self.variable("sso_distribution_timeout"))
