# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions whose module connects to its host only if it may have work there."""

import abc
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result


class ConvergingAction(HostAction):
    """Calls the module's own comparison on what the survey has found. The module reads the host again before it acts."""

    def read_options(self) -> Result:
        return dict(self._task.args)  # the module checks them

    def execute(self, options: Result) -> Result:
        variables = self.variables["hostvars"][self.host]
        self.surveyed: t.Mapping[str, t.Any] = variables.get("_sso_host") or {}
        wanted = self.complete(options | {"installation": variables.get("_sso_install") or {}})
        found = wanted.pop("found", self.surveyed["found"] if self.surveyed.get("is_settled") else {})
        if found and (result := self.find_unchanged(found, wanted)) is not None:
            return result
        result = self.run_module(wanted)
        if result.get("changed") and self.surveyed.get("is_settled") and self.host == self.variables["inventory_hostname"] and not self._task.run_once:
            self.register_host_variables({"_sso_host": {**self.surveyed, "is_settled": False}})
        return result

    def complete(self, wanted: Result) -> Result:
        """Add the options that the task need not give."""
        return wanted

    @abc.abstractmethod
    def find_unchanged(self, found: Result, wanted: Result) -> Result | None:
        """The task's result if the host has the wanted state, or else None."""

    def run_module(self, wanted: Result) -> Result:
        arguments = {"caller": self.surveyed.get("operator") or None, **wanted}
        return self._execute_module(module_args=arguments, task_vars=self.variables)
