# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists what a principal may read, and has read.

Options:
  step       `read_log` runs on each server, and returns its `log`, or why there is none. `compare` runs on one, and shows the list.
  principal  The host or person. A name alone is that of a certificate.
"""

from __future__ import annotations

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import SSOCTL
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.client_action import ClientAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

NO_DATABASE = "no server reaches the SSO database: bring it back first. Meanwhile, `ssoctl audit summary PRINCIPAL` reads the log of one server"
# A log can be large.
LOG_SECONDS = 3600


class ActionModule(ClientAction):
    SPEC = {"step": {"type": "str", "choices": ["read_log", "compare"], "required": True}, "principal": {"type": "str", "required": True}}

    def execute(self, options: Result) -> Result:
        principal = options["principal"] if ":" in options["principal"] else f"certificate:{options['principal']}"
        has_database = bool(self.variable("_sso_summary")["asked"])
        if options["step"] == "read_log":
            return {"log": self._read_log(principal) if has_database else ""}
        return refuse_without_lockstep(self, self.variables) or (self._compare(principal) if has_database else refusal([NO_DATABASE]))

    def _read_log(self, principal: str) -> str:
        info = self.variable("__sso_info")
        is_silent = "timedout" in info or info.get("unreachable")  # ssh may still have a connection to a host that has lost its power
        done = self.try_command([SSOCTL, "audit", "summary", "--json", "--", principal], seconds=0 if is_silent else LOG_SECONDS)
        return str(done.get("stdout") or done.get("stderr") or done.get("msg", ""))

    def _compare(self, principal: str) -> Result:
        groups, hostvars = self.variables["groups"], self.variables["hostvars"]
        results = {name: hostvars[name]["__sso_client_log"] for name in self.variables["ansible_play_hosts"]}
        logs = {name: each.get("log", each.get("msg", "")) for name, each in results.items()}
        try:
            result = self.call("_exposure", principal=principal, logs=logs, clients=sorted({*groups.get("sso_clients", ())} - {*groups["sso_servers"]}))
        except AnsibleError as error:  # no rescue catches a host that is unreachable
            result = {"msg": str(error)}
        if "lines" not in result:
            return refusal([f"{self.host} could not make the list: {result.get('msg', 'no reason is known')}"])
        return show_report(self, result["lines"])
