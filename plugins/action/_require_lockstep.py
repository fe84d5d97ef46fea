# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a play whose hosts do not run each task together."""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

SPEC = {"allow_serial": {"type": "bool", "default": False}}
# The ends of the names, because Mitogen has its own variants.
UNORDERED_STRATEGIES = ("free", "host_pinned")


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        variables, play = task_vars or {}, self._task.get_play()
        batch, strategy = variables["ansible_play_batch"], self._templar.template(play.strategy)
        reasons = []
        if len(batch) > 1 and strategy.endswith(UNORDERED_STRATEGIES):
            reasons.append(f"with the strategy {strategy}, every host would run the tasks that must run only once: add `strategy: linear` to the play")
        if play.serial and not options["allow_serial"] and set(variables["ansible_play_hosts"]) - set(batch):
            reasons.append("this role needs all hosts of the play at once, and restarts services one at a time by itself: put it into a play without `serial`")
        return refusal(reasons, "this role cannot run in this play") if reasons else {"changed": False}
