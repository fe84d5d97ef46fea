# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module server_info, which is the first task on a host, and finds out whether the host allows pipelining.

Our playbooks switch pipelining on, because it saves most of the time of a task. A sudo with the option requiretty refuses it. Then the
module runs again without pipelining, and the fact sso_pipelining switches it off for the later tasks.

With the option may_be_down, an unreachable host is a normal result. Ansible would otherwise print an error for a host that is known to be
down.
"""

from __future__ import annotations

import time
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import MODULE_SECONDS, ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import can_switch_pipelining_off


def module_failed_to_start(result: t.Mapping[str, t.Any]) -> bool:
    """Whether the module gave no result, because it never started. Ansible then returns what the host has printed."""
    return bool(result.get("failed")) and "module_stderr" in result


def add_start_failure_cause(result: dict[str, t.Any]) -> dict[str, t.Any]:
    """If the module never started, add the reason to Ansible's message: the first line that the host printed."""
    lines = f"{result.get('module_stderr', '')}\n{result.get('module_stdout', '')}".split("\n")
    cause = next((line.strip() for line in lines if line.strip() and "Shared connection to" not in line), "")
    return {**result, "msg": f"{result.get('msg', 'the module did not start')}: {cause}"} if module_failed_to_start(result) and cause else result


def add_slowness_warning(result: dict[str, t.Any], seconds: float) -> dict[str, t.Any]:
    """A result with `everywhere` or `host` includes the wait for other hosts, so its time says nothing about this server."""
    if seconds < MODULE_SECONDS or "server" not in result or result.get("everywhere") or "host" in result:
        return result
    return {**result, "warnings": [*result.get("warnings", ()), f"{result['server']['name']} is slow: it has answered after {seconds:.0f} s"]}


class ActionModule(ActionBase):
    """Has the same options and results as the module."""

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        began = time.monotonic()
        try:
            result = ask_patiently(self, lambda: self._run_module(task_vars), task_vars)
        except AnsibleConnectionFailure as error:
            if not boolean(self._task.args.get("may_be_down", False), strict=False):
                raise
            return {"changed": False, "reachable": False, "msg": str(error)}
        return add_slowness_warning(result, time.monotonic() - began)

    def _run_module(self, task_vars: dict[str, t.Any] | None) -> dict[str, t.Any]:
        if not can_switch_pipelining_off(self._connection):
            return add_start_failure_cause(self._execute_module(task_vars=task_vars))
        try:
            result = self._execute_module(task_vars=task_vars)
            if not module_failed_to_start(result):
                return result
        except AnsibleConnectionFailure:
            raise
        except AnsibleError:
            pass  # sudo may have ended before it asked for the password; if there is another reason, the next attempt reports it
        self._connection.set_option("pipelining", False)
        result = self._execute_module(task_vars=task_vars)
        if not module_failed_to_start(result):
            result["ansible_facts"] = {**result.get("ansible_facts", {}), "sso_pipelining": False}
        return add_start_failure_cause(result)
