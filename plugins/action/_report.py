# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows a report, even if Ansible hides the results of tasks that change nothing.

Works like `ansible.builtin.debug`, but keeps the lines of a text, and also shows it with `display_ok_hosts=false`.

Options:
  msg      A text, or a list of texts. Each begins on a new line.
  errors   If there are any, the task shows them below the report, and fails. Empty ones do not count.
  heading  The message of the failed task.
"""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report

SPEC = {
    "msg": {"type": "raw", "required": True},
    "errors": {"type": "list", "elements": "str", "default": []},
    "heading": {"type": "str", "default": "failed"},
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        return show_report(self, options["msg"], options["heading"], options["errors"])
