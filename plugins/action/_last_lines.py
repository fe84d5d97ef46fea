# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends a playbook with everything that a person must do. With `changes_servers`, that includes an update of the clients."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import repeat_warnings, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import describe_old_lists
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.changed_files import describe_changes


class ActionModule(DecidingAction):
    SPEC = {"changes_servers": {"type": "bool", "default": False}}

    def execute(self, options: Result) -> Result:
        lines, folder = [], self.variable("__sso_control_node", {})
        if options["changes_servers"]:
            lines.append(describe_old_lists(clients=self.variables["groups"].get("sso_clients", ()), check_mode=self._task.check_mode))
        if "listing" in folder:
            lines += describe_changes(before=folder["listing"], notes=folder["notes"])
        lines += repeat_warnings("\n".join(lines))
        return show_report(self, lines) if lines else {}
