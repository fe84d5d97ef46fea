# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends a playbook with everything that a person must do. With `changes_servers`, that includes an update of the clients.

With `shows_outcome`, it begins with `__sso_outcome` of the servers, and fails if that has errors.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import repeat_warnings, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import describe_old_lists


class ActionModule(DecidingAction):
    SPEC = {name: {"type": "bool", "default": False} for name in ("changes_servers", "shows_outcome")}

    def execute(self, options: Result) -> Result:
        outcome = self._find_outcome() if options["shows_outcome"] else {}
        lines = list(outcome.get("lines", ()))
        if outcome and (left_out := sorted(set(self.variables["ansible_play_hosts_all"]) - set(self.variables["ansible_play_hosts"]))):
            lines.append(f"this run has left out {', '.join(left_out)}, see above. Next, when that is corrected: run site.yml")
        if options["changes_servers"]:
            lines.append(describe_old_lists(clients=self.variables["groups"].get("sso_clients", ()), check_mode=self._task.check_mode))
        lines += repeat_warnings("\n".join(lines))
        if outcome:
            return show_report(self, "\n".join(lines), outcome["heading"], outcome["errors"])
        return show_report(self, lines) if lines else {}

    def _find_outcome(self) -> Result:
        outcomes = (self.variables["hostvars"][name].get("__sso_outcome") for name in self.variables["groups"]["sso_servers"])
        return next(filter(None, outcomes), {})
