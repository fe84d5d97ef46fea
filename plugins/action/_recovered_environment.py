# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that a recovery, a restore and the rebuild of a cluster share, once the SSO database has its data again."""

from __future__ import annotations

import dataclasses
import json

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.recovery_action import RecoveryAction, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.outcome import judge_environment


class ActionModule(RecoveryAction):
    def find_master(self) -> Result:
        return {"master": self.wait_for_master()}

    def repair(self, newer_rows: str) -> Result:
        """Runs on the master. It appends its result to `_sso_repairs`."""
        done = self.try_ssoctl("database", "repair", "--json", "--newer-rows", newer_rows)
        # The report names the rows that were not written back. The servers must work again first.
        if done["rc"] and "were not written back" not in done["stderr"]:
            refuse([done["stderr"].strip() or f"status {done['rc']}"], f"the SSO database was not repaired on {self.host}")
        repair = json.loads(done["stdout"])
        self.register_host_variables({"_sso_repairs": [*self.variable("_sso_repairs", []), repair]})
        return {"changed": repair["changed"]}

    def judge(self, connections: list[Result], may_lack_ssod: bool) -> Result:
        """Runs on the master. It returns a `Verdict` of _recovery/outcome.py. `connections` has the last answer of each server of the play."""
        answers = dict(zip(self.variables["ansible_play_hosts"], connections, strict=True))
        names = sorted(name for name, answer in answers.items() if "server" in answer or not may_lack_ssod)
        verdict = judge_environment(
            distribution=self.call("master_secret_distribution", servers=names, timeout=self.variable("sso_distribution_timeout", 10)),
            tested=self.call("server_info", everywhere=True, selftest=True),
            hosts={name: {"connected": answers[name], "undelivered": self.result_of(name, "__sso_undelivered")} for name in names},
            health=self.try_ssoctl("check-health"),
        )
        return dataclasses.asdict(verdict)
