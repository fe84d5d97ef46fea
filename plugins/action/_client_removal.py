# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the access of a client away, through the server to which the task is delegated.

Options:
  step     `revoke` removes sso_removed_client, and returns the servers that must be `confirming` it. `report` follows their answers.
           `revoke_former` revokes the keys that the `removed` servers had as clients.
  removed  The results of the module server.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import SSOCTL
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import as_user
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import read_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.client_action import ClientAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._client import removal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(ClientAction):
    SPEC = {"step": {"type": "str", "choices": ["revoke", "report", "revoke_former"], "required": True}, "removed": {"type": "list", "elements": "dict"}}

    def execute(self, options: Result) -> Result:
        if options["step"] == "revoke_former":
            return self._revoke_former(options["removed"])
        name, summary = str(self.variable("sso_removed_client", "")), self.variable("_sso_summary")
        return refuse_without_lockstep(self, self.variables) or (self._revoke if options["step"] == "revoke" else self._report)(name, summary)

    def _revoke(self, name: str, summary: Result) -> Result:
        if errors := removal.removal_errors(name, self.variables["groups"].get("sso_servers", ()), summary["asked"]):
            return refusal(errors, "the removal was refused, and nothing was changed")
        hostvars = self.variables["hostvars"]
        on_host = hostvars[name].get("_sso_client", {}).get("certificate", "") if name in hostvars else ""
        result = self.call("_client_access", name=name, state="absent", known=removal.list_known_certificates(name, read_session(self.files).records, on_host))
        if "revoked" not in result:
            return result | {"failed": True}
        connected = [server for server, info in self.read_infos(summary["answering"]).items() if info.get("environment")]
        return result | {"confirming": [] if self._task.check_mode else connected}

    def _report(self, name: str, summary: Result) -> Result:
        hostvars, removed, check_mode = self.variables["hostvars"], self.variable("__sso_client_removed"), self._task.check_mode
        confirmed = [each for each in self.variables["ansible_play_hosts"] if "revocations" in hostvars[each].get("__sso_client_refusing", {})]
        unconfirmed = [] if check_mode else sorted(set(summary["enrolled"]) - set(confirmed))
        for step in removal.list_next_steps(name, unconfirmed, has_revoked_key=bool(removed["revoked"])):
            self._display.warning(step)
        return show_report(self, removal.describe_removal(name, removed["taken_out_of"], unconfirmed, check_mode=check_mode))

    def _revoke_former(self, removed: list[Result]) -> Result:
        certificates = removal.find_former_certificates(removed=removed, recorded=read_session(self.files).records)
        for certificate in () if self._task.check_mode else certificates.values():
            done = self.try_command(as_user(self.operator_of(self.host), SSOCTL, "servers", "revoke", "--yes", "-"), seconds=120, stdin=certificate)
            if done.get("rc") != 0:
                return done | {"failed": True}
        return {"changed": bool(certificates)}
