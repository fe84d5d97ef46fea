# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads to which environment a host belongs, and what a server has of the state. On the first servers, it also takes the lock.

The action _control_node judges the answers. On the host of the play, this action first checks the variables, and returns their `errors`. It
also reads the facts if a variable needs them. `is_enough` says that no further host need be asked.

Options:
  is_in_play  Whether the other hosts of the play run this task too.
  takes_lock  Whether the run may change the environment.
"""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError, AnsibleUndefinedVariable
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import MIN_SECONDS, PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors

FACTS = ["!all", "!min", "distribution", "network", "platform", "python", "service_mgr", "user"]


class ActionModule(PkiAction):
    SPEC = {"is_in_play": {"type": "bool", "default": False}, "takes_lock": {"type": "bool", "default": True}}

    def act(self, options: Result) -> Result:
        is_own = options["is_in_play"] and not self._task.delegate_to
        undefined = self.list_undefined() if is_own else []
        if is_own and (errors := self._check_variables(undefined)):
            return {"errors": errors, "is_enough": True}
        if self.host != self.variable("sso_removed_server"):
            self.read_host(takes_lock=options["takes_lock"])
        if undefined:  # this takes time. Later plays can use the facts too
            with contextlib.suppress(AnsibleError), self.limit_time(self.variables, MIN_SECONDS):
                self._keep(self.run_first_module(self.variables, "ansible.builtin.setup", {"gather_subset": FACTS}))
        return {"is_enough": self.has_asked_enough(self.variables["ansible_play_hosts_all"] if options["is_in_play"] else ())}

    def variable(self, name: str, default: t.Any = None) -> t.Any:
        """A value that needs facts must not keep this task from reading the host."""
        try:
            return super().variable(name, default)
        except AnsibleUndefinedVariable:
            return default

    def _check_variables(self, undefined: list[str]) -> list[str]:
        options = {"hosts": [], "other_errors": certificate_name_errors(self.variables["ansible_play_hosts_all"])}
        checked = self._keep(self.run_nested("holdfast.sso._role_variables", options, self.variables, self._connection))
        return checked.get("reasons") or self.check_variables("control_node", without=undefined)
