# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows a report, even if Ansible hides the results of tasks that change nothing."""

from __future__ import annotations

import typing as t

from ansible import constants as C
from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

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
        is_list = not isinstance(options["msg"], str)
        text = "\n".join(map(str, options["msg"])) if is_list else options["msg"]
        settings = self._read_output_settings()
        # As JSON, a text would be one long line with \n in it.
        shown = text.splitlines() if is_list or ("\n" in text and settings.get("result_format") != "yaml") else text
        if errors := [each for each in options["errors"] if each]:
            return refusal(errors, options["heading"]) | {"details": shown}
        # Print only what the callback hides. Other lines would break an output that is meant for programs.
        if not settings.get("display_ok_hosts", True):
            self._display.display(f"\n{text}")
        return {"changed": False, "msg": shown, "_ansible_verbose_always": True}

    def _read_output_settings(self) -> dict[str, t.Any]:
        callback = self._shared_loader_obj.callback_loader.get(C.DEFAULT_STDOUT_CALLBACK, class_only=True)
        return dict(C.config.get_plugin_options("callback", callback._load_name))
