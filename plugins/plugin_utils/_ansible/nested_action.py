# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Runs a module or an action from inside another action.

A task cannot choose its Python or its connection through variables, because the user's `-e` overrides them. An action can.
"""

import typing as t

from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

SPEC = {"module": {"type": "str", "required": True}, "args": {"type": "dict", "required": True}}


class NestedAction(ActionBase):
    def run_nested(
        self, module: str, args: t.Mapping[str, t.Any], task_vars: t.Mapping[str, t.Any], connection: ConnectionBase, check_mode: bool | None = None
    ) -> dict[str, t.Any]:
        """Returns the result that a task with this module would have."""
        task = self._task.copy()
        task.action, task.args = module, dict(args)
        if check_mode is not None:
            task.check_mode = check_mode
        actions = self._shared_loader_obj.action_loader
        action = actions.get(
            module if actions.has_plugin(module) else "ansible.legacy.normal",
            task=task,
            connection=connection,
            play_context=connection._play_context,
            loader=self._loader,
            templar=self._templar,
            shared_loader_obj=self._shared_loader_obj,
        )
        try:
            return dict(action.run(task_vars=task_vars))
        finally:
            action.cleanup()


def with_python(task_vars: t.Mapping[str, t.Any], python: str) -> dict[str, t.Any]:
    """A copy of a task's variables with which a module runs in this Python, also if the task is delegated."""
    choice = {"ansible_python_interpreter": python}
    delegated = {host: {**variables, **choice} for host, variables in task_vars.get("ansible_delegated_vars", {}).items()}
    return {**task_vars, **choice, "ansible_delegated_vars": delegated}
