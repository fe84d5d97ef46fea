# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says what the servers have answered in `__sso_info`, and which one receives the changes. `environment_summary` describes the result."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import environment_summary


class ActionModule(DecidingAction):
    def execute(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables, allow_serial=True):
            return refused
        infos = self.read_infos(self.variables["ansible_play_hosts_all"])
        return dict(environment_summary(infos, removed=self.variable("sso_removed_server", ""), added=self.variable("sso_new_server", "")))
