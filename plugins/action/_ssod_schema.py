# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _ssod_schema, unless the survey shows that it has no work."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.converging_action import ConvergingAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import environment_summary


class ActionModule(ConvergingAction):
    def find_unchanged(self, found: Result, wanted: Result) -> Result | None:
        """A new configuration may name another database, and somebody may have restored one with an older schema."""
        if wanted.get("only_check") or not wanted["installation"]["is_current"]:
            return None
        hosts = self.read_hosts(self.variables["ansible_play_batch"])
        return {} if all(host.is_settled and host.has_current_schema for host in hosts) else None

    def run_module(self, wanted: Result) -> Result:
        if self._task.check_mode and self.surveyed.get("is_removed"):  # the database refuses it until it has a new key
            return {}
        result = super().run_module(wanted)
        if not (wanted.get("only_check") and result.get("is_old") and (left_behind := self._list_left_behind())):
            return result
        reason = (
            f"no host was switched to ssod {wanted['installation']['version']}, because it changes the SSO database, and {', '.join(left_behind)} did"
            " not answer. The ssod there is older than on the other servers, and may not start with the changed database. Bring the host back"
            " first. If it is gone for good, remove it (remove_server.yml -e sso_removed_server=HOST)"
        )
        return refusal([reason])

    def _list_left_behind(self) -> list[str]:
        """The previous version works on the new schema, but a host that is down may run an even older one."""
        present, everybody = self.variables["ansible_play_hosts"], self.variables["ansible_play_hosts_all"]
        if len(present) == len(everybody):
            return []
        versions = [self.variables["hostvars"][name]["_sso_install"]["version_before"] for name in present]
        return list(environment_summary(self.read_infos(everybody), present=present, versions=versions)["left_behind"])
