# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _database, with the variables of the role database.

It returns `__sso_database_state`, with what the module has found.

Options:
  steps    The steps of the module. Without any, the action does not connect.
  revoked  For the step `disconnect`, the certificates whose connections it closes.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.filter.client_addresses import client_addresses
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.plan import list_settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list


class ActionModule(HostAction):
    SPEC = {"steps": {"type": "list", "elements": "str", "required": True}, "revoked": {"type": "list", "elements": "dict", "default": []}}

    def execute(self, options: Result) -> Result:
        state, steps = dict(self.variable("__sso_database_state", {})), list(options["steps"])
        if not self.variable("_sso_database_runs", True):  # a member of a database cluster may be down, and Pacemaker starts it
            steps = [each for each in steps if each != "reload"]
        if steps == ["disconnect"] and not options["revoked"] and not self.variable("sso_removed_server"):
            steps = []
        if self._task.check_mode and not state.get("cluster"):  # the packages are still missing
            return state | {"changed": bool(steps)}
        result = self.run_steps(steps, options["revoked"]) if steps else {"changed": False}
        return result if result.get("failed") else state | result

    def list_servers(self) -> list[str]:
        """All servers of the inventory, except the one that remove_server.yml is removing."""
        return [name for name in self.variables["groups"].get("sso_servers", ()) if name != self.variable("sso_removed_server")]

    def run_steps(self, steps: t.Sequence[str], revoked: t.Iterable[Result] = (), **options: t.Any) -> Result:
        tls, addresses = self.variable("_sso_database_tls"), as_list(self.variable("sso_database_allow_from"))
        port, connections = (int(self.variable(name)) for name in ("sso_database_port", "sso_database_max_connections"))
        wanted = {
            "cluster": self.variable("sso_database_cluster", ""),
            "tls": tls,
            "settings": list_settings(listen=str(self.variable("sso_database_listen")), port=port, max_connections=connections, tls=tls),
            "addresses": client_addresses(addresses),
            "servers": self.list_servers(),
            "removed_server": self.variable("sso_removed_server", ""),
            "revoked_serials": [str(int(each["serial"], 16)) for each in revoked],
            # With your own CA, a list from the environment's CA would make PostgreSQL refuse every certificate.
            "takes_crl": self.variable("sso_certificate_source", "environment_ca") == "environment_ca",
        }
        result = self.call("_database", caller=None, steps=list(steps), wanted=wanted, **options)
        return result | {"_ansible_verbose_always": True} if "reasons" in result else result
