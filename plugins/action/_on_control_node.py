# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a module on the control node, as the user of Ansible and with its Python.

Runs a module as the user of Ansible and with its Python, and returns the result of that module. Use it in place of `delegate_to=localhost`.
There, `ansible_become`, `ansible_connection` and `ansible_python_interpreter` apply if the user sets them for all hosts or with `-e`.

Options:
  module  The full name of the module.
  args    The options of the module.
"""

from __future__ import annotations

import sys
import typing as t

from ansible import constants as C
from ansible.playbook.play_context import PlayContext
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import SPEC, NestedAction, with_python


class ActionModule(NestedAction):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        connection = self._shared_loader_obj.connection_loader.get("ansible.builtin.local", PlayContext())
        connection.set_options(direct={"pipelining": True})
        connection._shell.set_options(direct={"remote_tmp": C.DEFAULT_LOCAL_TMP})
        return self.run_nested(options["module"], options["args"], with_python(task_vars or {}, sys.executable), connection)
