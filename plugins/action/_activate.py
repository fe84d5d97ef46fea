# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the server of a promotion the master. If that fails, it says who the master is now.

Works like master_server, with the epoch after the step-down. If that fails, it says who the master is now.

Options:
  plan       The result of _promotion_plan.
  step_down  The result of the task that has stepped the old master down.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.steps import activation_errors, describe_failed_activation, expected_epoch


class ActionModule(HostAction):
    SPEC = {"plan": {"type": "dict", "required": True}, "step_down": {"type": "dict", "required": True}}

    def execute(self, options: Result) -> Result:
        plan, step_down = PromotionPlan.from_result(options["plan"]), options["step_down"]
        if self._task.check_mode and (step_down.get("changed") or not plan.can_predict_activation):
            return {"changed": True}
        # Another run may have stepped the old master down, or its answer was lost.
        info = self.ask("server_info") if plan.steps_down and not step_down.get("changed") else {}
        # If two promotions start at the same time, only one succeeds.
        epoch = expected_epoch(planned=plan.epoch, step_down=step_down, info=info)
        activation = self.call("master_server", state="active", expected_epoch=epoch)
        if "master" in activation:
            return activation
        errors = activation_errors(plan=plan, activation=activation, info=self.ask("server_info"))
        return refusal(errors, describe_failed_activation(plan=plan, activation=activation))
