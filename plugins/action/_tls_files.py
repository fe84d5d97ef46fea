# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the permissions and the content of a host's TLS files. Of a private key, it prints only the public half.

Options:
  paths  The files.

Result:
  stdout  For each file, the line `== MODE OWNER GROUP PATH`, and then its content.
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.tls_files import make_script

SPEC = {"paths": {"type": "list", "elements": "str", "required": True}}


class ActionModule(ShellAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        had_pipelining = self._connection.is_pipelining_enabled()
        try:
            files = ask_patiently(self, lambda: self.run_first_script(make_script(options["paths"])), task_vars)
        except AnsibleActionFail as error:
            return {"failed": True, "rc": 1, "msg": error.message}
        result = {"changed": False, "rc": 0, "stdout": files.rstrip("\n"), "stdout_lines": files.splitlines()}
        if had_pipelining and not self._connection.is_pipelining_enabled():
            result["ansible_facts"] = {"sso_pipelining": False}  # see the action server_info
        return result
