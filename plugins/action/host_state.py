# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module host_state. Like server_info, it is the first task on a host, and finds out whether the host allows pipelining."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.action.server_info import ActionModule as ServerInfoAction


class ActionModule(ServerInfoAction):
    """Has the same options and results as the module."""

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        return dict(self._task.args.get("known") or super().run(tmp, task_vars))
