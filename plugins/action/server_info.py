# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module server_info as the first task on a host.

With the option may_be_down, an unreachable host is a normal result. Ansible would otherwise print an error for a host that is known to be
down.
"""

from __future__ import annotations

import time
import typing as t

from ansible.errors import AnsibleConnectionFailure
from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import FirstContactAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import MODULE_SECONDS


def add_slowness_warning(result: dict[str, t.Any], seconds: float) -> dict[str, t.Any]:
    """A result with `everywhere` or `host` includes the wait for other hosts, so its time says nothing about this server."""
    if seconds < MODULE_SECONDS or "server" not in result or result.get("everywhere") or "host" in result:
        return result
    return {**result, "warnings": [*result.get("warnings", ()), f"{result['server']['name']} is slow: it has answered after {seconds:.0f} s"]}


class ActionModule(FirstContactAction):
    """Has the same options and results as the module."""

    MIN_SECONDS = 0

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        began = time.monotonic()
        try:
            with self.limit_time(task_vars or {}, self.MIN_SECONDS):
                result = self.run_first_module(task_vars or {})
        except AnsibleConnectionFailure as error:
            if not boolean(self._task.args.get("may_be_down", False), strict=False):
                raise
            return {"changed": False, "reachable": False, "msg": str(error)}
        return add_slowness_warning(result, time.monotonic() - began)
