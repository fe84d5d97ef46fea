# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _ssod_service, unless the survey shows that it has no work."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import service
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.converging_action import ConvergingAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY


class ActionModule(ConvergingAction):
    def complete(self, wanted: Result) -> Result:
        if wanted["state"] == "reloaded":  # it needs no survey
            return wanted
        host = self.surveyed
        has_missed_restore = "database" in host["found"]["parts"] and self.variable("_sso_plan", {}).get("has_active_master", False)
        server = {
            "name": self.host,
            "may_become_master": host["may_become_master"],
            "keeps_master": host["topology"] == STANDBY_TOPOLOGY,
            "has_takeovers": host["has_takeovers"],
            "fingerprints": host["fingerprints"],
            "database_has_master": has_missed_restore or "_sso_restored_master" in self.variables,
            "is_limited": bool(self.variables.get("ansible_limit")),
        }
        return wanted | {"server": server}

    def find_unchanged(self, found: Result, wanted: Result) -> Result | None:
        if wanted["state"] == "working" and not wanted.get("needs_master"):
            return {}
        if wanted["state"] != "started" or wanted.get("has_new_certificate") or service.differences(found, wanted):
            return None
        return {"needs_restart": False, "refusal": "", "is_attached": self.surveyed["is_attached"]}

    def run_module(self, wanted: Result) -> Result:
        if self._task.check_mode and self.surveyed.get("is_removed") and wanted["state"] == "started":  # a real run has wiped it
            return {"changed": True, "needs_restart": False, "refusal": "", "is_attached": False}
        result = super().run_module(wanted)
        return result | {"_ansible_verbose_always": True} if result.get("ssod_log") else result
