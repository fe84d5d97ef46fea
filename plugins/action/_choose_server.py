# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the server that the role master asks first: the master, or one that reaches the SSO database, or one that answers.

It returns its name as `server`. That is empty if check mode has started no server of the play.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import server_to_ask
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction):
    SPEC = {"allow_serial": {"type": "bool", "default": True}}

    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables, allow_serial=options["allow_serial"]):
            return refused
        if errors := argument_errors("master", "main", self.variables, self._templar.template):
            return refusal(errors)
        hostvars = self.variables["hostvars"]
        running = [name for name in self.variables["ansible_play_hosts"] if not hostvars[name].get("_sso_install", {}).get("is_predicted")]
        if running:
            return {"server": server_to_ask(self.read_infos(running)) or (self.host if self.host in running else running[0])}
        is_new = self.variable("_sso_plan")["is_new"]
        work = "make the master, the master secret and a verified backup" if is_new else "give the new servers the master secret"
        return {"server": "", "changed": True, "diff": {"prepared": work}}
