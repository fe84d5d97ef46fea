# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a member that cannot be powered off, and warns of parameters that an agent ignores. It follows _fence_status."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import judge_fence_devices
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction, ClusterAction):
    def execute(self, options: Result) -> Result:
        verdict = judge_fence_devices(hosts=[name for name in self.members if name in self.variables["ansible_play_hosts"]], hostvars=self.hostvars)
        for warning in verdict["ignored"]:
            self._display.warning(warning)
        return refusal(verdict["errors"]) if verdict["errors"] else {}
