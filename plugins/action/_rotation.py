# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the steps of a rotation that depend on which servers answer, on the master.

Steps:
  switch  Make the next secret the current one, if every server has it.
  report  Check that the servers have the current secret, let each one encrypt and decrypt, and report. It needs the results of earlier tasks.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.rotation_report import Rotation, make_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import environment_summary, left_out_of_rotation
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list


class ActionModule(HostAction):
    SPEC = {
        "step": {"type": "str", "choices": ["switch", "report"], "required": True},
        "is_rotating": {"type": "bool", "default": False},
        **{name: {"type": "dict", "default": {}} for name in ("before", "switch", "backup", "fetched_backup")},
    }

    def execute(self, options: Result) -> Result:
        infos, timeout = self.read_infos(self.variables["ansible_play_hosts_all"]), self.variable("sso_distribution_timeout")
        # After a removal, the rotation must not wait for a server that is off, because the removed one has the current secret.
        left_out = left_out_of_rotation(infos, as_list(self.variable("sso_rotate_without")), self.is_true("_sso_follows_removal"))
        if options.pop("step") == "switch":
            return self.call("master_secret", state="rotated", without=left_out, timeout=timeout)
        is_real = not self._task.check_mode
        if is_real and (options["is_rotating"] or options["before"]["rotation"]["left"]):
            servers = sorted(set(environment_summary(infos)["answering"]) - set(left_out))
            if (distribution := self.call("master_secret_distribution", servers=servers, timeout=timeout)).get("failed"):
                return distribution
        selftest = self.call("server_info", everywhere=True, selftest=True) if is_real else {}
        run = Rotation(str(self.variable("sso_environment")), self.host, not is_real, left_behind=left_out, selftest=selftest, **options)
        return show_report(self, make_report(run))
