# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enrols a server through the task's host, as soon as the ssod there answers and reaches the SSO database.

Works like server. It waits for an `ssod` that has just started, and predicts the change for one that check mode has not started.

Options:
  name               The server's name.
  address            Its address.
  may_become_master  Whether it is a standby or the master.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result

WAIT_SECONDS = 25


class ActionModule(HostAction):
    SPEC = {"name": {"type": "str", "required": True}, "address": {"type": "str", "required": True}, "may_become_master": {"type": "bool", "required": True}}

    def execute(self, options: Result) -> Result:
        if self._task.check_mode:
            if not (result := self.call("server", **options)).get("failed"):
                return result
            # Check mode has neither started that ssod, nor given it a new configuration.
            return {"changed": True, "diff": {"prepared": f"enrol {options['name']} at {options['address']}"}}
        for _unused in poll(WAIT_SECONDS, 1):
            if not (result := self.call("server", **options)).get("failed"):
                break
        return result
