# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a module on the host with a given Python.

Runs a module on the host, and returns the result of that module. It ignores `ansible_python_interpreter`, which a task cannot override if
the user sets it with `-e`.

Options:
  module  The full name of the module.
  args    The options of the module.
  python  The path of the Python on the host.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import SPEC, NestedAction, with_python


class ActionModule(NestedAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC | {"python": {"type": "str", "required": True}})
        return self.run_nested(options["module"], options["args"], with_python(task_vars or {}, options["python"]), self._connection)
