# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module host_state, and adds the table of platforms. Like server_info, it may be the first task on a host."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleConnectionFailure
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_state import HostStateAction

SPEC = {"read": {"type": "dict", "default": {}}, "distribution": {"type": "str", "default": ""}, "may_be_down": {"type": "bool", "default": False}}


class ActionModule(HostStateAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        try:
            with self.limit_time(task_vars or {}) if options["may_be_down"] else contextlib.nullcontext():
                return self.read_host_state(task_vars or {}, options["read"], options["distribution"] or "")
        except AnsibleConnectionFailure as error:
            if not options["may_be_down"]:
                raise
            return {"changed": False, "reachable": False, "msg": str(error)}
