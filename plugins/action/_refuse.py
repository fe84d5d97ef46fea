# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fails if there is a reason to, and prints each reason once.

The task fails if there is a reason. Ansible then prints each reason once, on its own line. The roles use this module.

Options:
  reasons   One reason, or a list of reasons. Empty ones do not count.
  heading   The message of the failed task.
  warnings  What to print as warnings. They do not make the task fail.

Result:
  reasons  The reasons, each once.
"""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import add_earlier_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

# `reasons` is not a list here, because Ansible would split one reason at its commas.
SPEC = {
    "reasons": {"type": "raw", "required": True},
    "heading": {"type": "str", "default": "refused"},
    "warnings": {"type": "list", "elements": "str", "default": []},
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        given = [options["reasons"]] if isinstance(options["reasons"], str) else options["reasons"]
        reasons = [str(each).strip() for each in given if each]
        for warning in options["warnings"]:
            self._display.warning(warning)
        return add_earlier_warnings(refusal(reasons, options["heading"])) if reasons else {"changed": False}
