# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the tasks of the role database that Pacemaker runs this PostgreSQL, and returns the member's `address` for the other members.

Options:
  runs  Whether PostgreSQL runs, so that a handler can reload it. This replaces what an earlier playbook of the run has found.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result


class ActionModule(DecidingAction):
    SPEC = {"runs": {"type": "bool", "default": True}}

    def execute(self, options: Result) -> Result:
        self.register_host_variables({"_sso_database_is_member": True, "_sso_database_runs": options["runs"]})
        return {"address": str(self.variable("sso_database_member_address"))}
