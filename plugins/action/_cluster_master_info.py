# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a member which server is the master. It returns the result of server_info, and more.

Result:
  master     The name of the master, or "".
  is_active  Whether that master acts.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active


class ActionModule(HostAction):
    def execute(self, options: Result) -> Result:
        with self.limit_time(self.variables):
            result = self.call("server_info")
        environment = result.get("environment") or {}
        return result | {"master": environment.get("master") or "", "is_active": master_is_active(environment)}
