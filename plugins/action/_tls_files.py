# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the TLS files of a host with its shell. A module would take several times as long, mostly to be packed and started.

Returns the permissions and the content of each file that exists. For a file whose name ends with `.key`, it returns only the public key. If
the host has no `openssl`, it returns no content for it. For a backup, whose name ends with `.age`, it returns only the beginning of the
header, in base64.

Options:
  paths  The files.

Result:
  stdout  For each file, the line `== MODE OWNER GROUP PATH`, and then its content.
"""

from __future__ import annotations

import shlex
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction

SPEC = {"paths": {"type": "list", "elements": "str", "required": True}}
# plugin_utils/_folder/ownership.py reads this form. The directory of the backup belongs to the operator, so root follows no link there.
SCRIPT = """for file in {paths}; do
  [ -e "$file" ] || continue
  case $file in *.age | *.age.about.json) [ ! -L "$file" ] || continue ;; esac
  stat --format '== %a %U %G %n' "$file"
  case $file in
    *.key) ! grep -q -x -e '-----BEGIN PRIVATE KEY-----' "$file" || openssl pkey -in "$file" -pubout </dev/null ;;
    *.age) head -c 110 "$file" | base64 ;;
    *) cat "$file" ;;
  esac
  echo
done
"""


def quote_path(path: str) -> str:
    return "~/" + shlex.quote(path[2:]) if path.startswith("~/") else shlex.quote(path)


def make_script(paths: t.Iterable[str]) -> str:
    return SCRIPT.format(paths=" ".join(map(quote_path, paths)))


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
