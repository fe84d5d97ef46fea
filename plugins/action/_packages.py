# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs packages with the host's package manager.

Installs packages without those that they only recommend. It upgrades no package that is installed. apt fetches new package lists only if
the old ones fail.

Options:
  names           The packages.
  manager         The host's package manager.
  start_services  Whether apt may start the services of the packages. dnf starts none.
"""

from __future__ import annotations

import re
import shlex
import typing as t

from ansible.plugins.action import ActionBase

SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},
    "manager": {"type": "str", "choices": ["apt", "dnf"], "required": True},
    "start_services": {"type": "bool", "default": True},
}
NO_PACKAGE = "No package matching"

Result = dict[str, t.Any]


def new_lists_can_help(result: Result) -> bool:
    """A host may have package lists that are months old. The mirror no longer has every version in them."""
    return bool(result.get("failed") and re.search(f"{NO_PACKAGE}|Unable to fetch", result.get("msg", "")))


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> Result:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        try:
            if options["manager"] == "dnf":
                return self._execute_module("ansible.builtin.dnf", {"name": options["names"], "install_weak_deps": False}, task_vars=task_vars)
            return self._install_with_apt(options, task_vars)
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)

    def _install_with_apt(self, options: dict[str, t.Any], task_vars: dict[str, t.Any] | None) -> Result:
        # The module apt is slow. It runs only for a missing package, or for one that `apt autoremove` could remove.
        kept = self._low_level_execute_command(shlex.join(["apt-mark", "showmanual", *options["names"]]), sudoable=False)["stdout"].split()
        missing = [name for name in options["names"] if name not in kept]
        if not missing:
            return {"changed": False}
        arguments = {"name": missing, "install_recommends": False} | ({} if options["start_services"] else {"policy_rc_d": 101})
        result = self._execute_module("ansible.builtin.apt", dict(arguments), task_vars=task_vars)
        if new_lists_can_help(result):
            result = self._execute_module("ansible.builtin.apt", arguments | {"update_cache": True}, task_vars=task_vars)
        # In check mode, apt does not fetch package lists, and may not find a package on a clean host.
        return {"changed": True} if self._task.check_mode and NO_PACKAGE in result.get("msg", "") else result
