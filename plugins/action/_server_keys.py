# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which servers need a new list of the keys that ssod uses, and refuses a key that ssod shares with another service.

It returns the `content` of the list, the servers that must get it in `writes`, and those that must lose it in `removes`.

Options:
  servers   The results of the task that has read the files of the servers.
  services  The same for PostgreSQL and Prometheus.
  roster    The results of server_info. The last one counts.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.server_keys import FoundKeys, plan_server_keys


class ActionModule(DecidingAction):
    SPEC = {name: {"type": "list", "elements": "dict", "default": []} for name in ("servers", "services", "roster")}

    def execute(self, options: Result) -> Result:
        roster = options["roster"][-1].get("servers") if options["roster"] else None
        # A list stays while a certificate is being replaced, because ssod shows the old one until it is reloaded.
        hostvars = self.variables["hostvars"]
        has_issued = any(hostvars[name].get("_sso_certificate", {}).get("is_issued") for name in self.variables["ansible_play_hosts"])
        plan = plan_server_keys(
            FoundKeys(
                servers={each["item"]: each.get("stdout", "") for each in options["servers"]},
                services={each["item"]: each.get("stdout", "") for each in options["services"]},
                needs_list=self.variable("sso_certificate_source") == "files" or has_issued,
                enrolled=[each["name"] for each in roster] if roster else None,
            )
        )
        if plan["errors"] and not self._task.check_mode:  # check mode has not installed the new certificates
            return refusal(plan["errors"])
        if plan["outdated"] and plan["missed"] and not self._task.check_mode:
            self._display.warning(
                f"{', '.join(plan['missed'])} did not get the list of keys, and would refuse a server with a new key: run renew_certificates.yml"
                " when it is back"
            )
        return {"content": plan["content"], "writes": [], "removes": [], "writes" if plan["content"] else "removes": plan["outdated"]}
