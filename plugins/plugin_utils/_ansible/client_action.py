# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions of the roles client and password. These roles run without the defaults of the other roles."""

import functools
import typing as t

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault


class ClientAction(HostAction):
    def operator_of(self, host: str) -> str:
        """The host of the play may have an operator that only it knows."""
        of_play = "" if "sso_operator" in self.variables["hostvars"][self.variables["inventory_hostname"]] else self.variable("sso_operator")
        return str(self.variables["hostvars"][host].get("sso_operator") or of_play or "root")

    @functools.cached_property
    def files(self) -> ControlNodeFiles:
        return ControlNodeFiles(AnsibleVault(self._loader))

    def try_command(self, argv: t.Sequence[str], *, seconds: int, stdin: str | None = None) -> Result:
        """Return the command's `rc`, `stdout` and `stderr`. If the host does not run it in time, return only the reason, in `msg`."""
        arguments = {"argv": list(argv), "stdin": stdin, "expand_argument_vars": False}
        try:
            with self.limit_time(self.variables, seconds):
                result = self._keep(self.run_first_module(self.variables, "ansible.builtin.command", arguments))
        except AnsibleError as error:
            return {"msg": str(error)}
        return {name: result[name] for name in ("rc", "stdout", "stderr", "msg") if name in result}
