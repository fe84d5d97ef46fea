# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the TLS files of a host with its shell. A module would take several times as long, mostly to be packed and started."""

from __future__ import annotations

import shlex
import typing as t

from ansible.plugins.action import ActionBase

SPEC = {"paths": {"type": "list", "elements": "str", "required": True}}
# A login script or sudo may print other text before this line.
BEGINNING = "== holdfast tls_files\n"
# plugin_utils/_control_node/ownership.py reads this form.
SCRIPT = """exec 2>/dev/null
printf '%s' {beginning}
for file in {paths}; do
  [ -e "$file" ] || continue
  stat --format '== %a %U %G %n' "$file"
  case $file in
    *.key) ! grep -q -x -e '-----BEGIN PRIVATE KEY-----' "$file" || openssl pkey -in "$file" -pubout </dev/null ;;
    *) cat "$file" ;;
  esac
  echo
done
"""


def quote_path(path: str) -> str:
    return "~/" + shlex.quote(path[2:]) if path.startswith("~/") else shlex.quote(path)


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        script = SCRIPT.format(beginning=shlex.quote(BEGINNING), paths=" ".join(map(quote_path, options["paths"])))
        shell = f"{self._compute_environment_string()} sh"
        # Like a module, use a terminal only without pipelining.
        if self._connection.is_pipelining_enabled():
            done = self._low_level_execute_command(shell, in_data=script.encode())
        else:
            done = self._low_level_execute_command(f"{shell} -c {shlex.quote(script)}")
        before, beginning, files = done["stdout"].replace("\r\n", "\n").partition(BEGINNING)
        if done["rc"] != 0 or not beginning:
            return {"failed": True, "rc": done["rc"] or 1, "msg": f"the shell has failed: {done['stderr'].strip() or before.strip()}"}
        return {"changed": False, "rc": 0, "stdout": files.rstrip("\n"), "stdout_lines": files.splitlines()}
