# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts or restarts ssod. If that fails, the result has what ssod has logged."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import NestedAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction

SPEC = {"state": {"type": "str", "choices": ["started", "restarted"], "required": True}}
# The field leaves out what systemd writes about each of its attempts. systemd gives a start 90 s.
READ_LOG = "journalctl --sync; journalctl --quiet --output=cat --since=-100s --lines=15 _SYSTEMD_UNIT=ssod.service || true"


class ActionModule(NestedAction, ShellAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        arguments = {"name": "ssod.service", "state": options["state"], "enabled": True, "daemon_reload": True}
        result = self.run_nested("ansible.builtin.systemd_service", arguments, task_vars or {}, self._connection)
        if result.get("failed") and (lines := self.run_script(READ_LOG).splitlines()):
            result.update(ssod_log=list(dict.fromkeys(lines)), _ansible_verbose_always=True)
        return result
