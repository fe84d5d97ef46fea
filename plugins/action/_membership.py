# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses the addition of sso_new_server or the removal of sso_removed_server, with every reason. It follows state/ask_servers.yml.

`new_machine` runs on the new server, after its survey. It also sets the private keys that this server cannot keep.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.removed_servers import rebuilt_server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfos, addition_errors, removal_errors


class ActionModule(DecidingAction):
    SPEC = {"check": {"type": "str", "choices": ["addition", "new_machine", "removal"], "required": True}}

    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        groups, infos = self.variables["groups"], self.read_infos(self.variables["ansible_play_hosts_all"])
        if options["check"] == "removal":
            removed, rotate = self.variable("sso_removed_server", ""), self.variable("sso_rotate", "")
            errors = removal_errors(removed, groups, infos, rotate, self.is_true("sso_server_is_gone"), self.variable("_sso_leaving"))
        elif options["check"] == "addition":
            errors = addition_errors(self.variable("sso_new_server", ""), groups, infos)
        else:
            errors = rebuilt_server_errors(states=list(infos.values()), servers={self.host: self.variable("__sso_platform")})
            self.register_host_variables({"sso_certificate_refused_keys": self._list_refused_keys(infos)})
        errors += inventory_group_errors(groups, self.variables.get("ansible_inventory_sources") or ())
        change = "removal" if options["check"] == "removal" else "addition"
        return refusal(errors, f"the {change} was refused, and nothing was changed") if errors else {}

    def _list_refused_keys(self, infos: ServerInfos) -> list[str]:
        """A clone of a server has the same private key. Removing one of the two would also revoke the other's certificate."""
        revoked = infos[self.variable("_sso_summary")["asked"]].get("revocations") or ()
        certificates = (each.get("server", {}).get("certificate") or {} for name, each in infos.items() if name != self.host)
        return [each["key"] for each in (*revoked, *certificates) if each.get("key")]
