# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides how to answer the alert that the master is lost. It runs on the server whose answer is `status`.

It waits sso_event_grace for the master to come back by itself. If it does not, it returns the `standby` to promote, the `epoch`, and `lost_at`.
"""

from __future__ import annotations

import time

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import FailoverPreflight, failover_plan, master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(HostAction):
    SPEC = {"status": {"type": "dict", "required": True}}

    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        name, expected_epoch = str(self.variable("sso_environment")), self.variable("sso_expected_epoch")
        preflight = FailoverPreflight(
            look=options["status"] if options["status"].get("environment") else {},
            groups=self.variables["groups"],
            topology=self.variable("sso_topology"),
            mode=self.variable("sso_event_mode"),
            environment=name,
            told=str(self.variable("sso_event_environment") or name),
            is_asked_for=expected_epoch is not None,
            hostvars=self.variables["hostvars"],
        )
        if (plan := failover_plan(preflight))["refusals"]:
            return refusal(plan["refusals"], "there is no reaction to the lost master, and nothing was changed")
        for _unused in poll(int(self.variable("sso_event_grace")), 1):
            environment = self.ask("server_info").get("environment") or {}
            if master_is_active(environment):
                return show_report(self, f"{environment['master']} acts as the master, epoch {environment['epoch']}: nothing is done")
        if not environment:
            reason = (
                f"{self.host} lost the SSO database while this run waited for the master. So it is not known whether the master is active, and"
                " nothing was changed. Bring the database back first"
            )
            return refusal([reason])
        unconfirmed = environment.get("master_confirmed_seconds")
        return {
            "standby": plan["standbys"][0],
            "epoch": int(environment["epoch"] if expected_epoch is None else expected_epoch),
            "lost_at": time.time() - unconfirmed if unconfirmed else 0,
        }
