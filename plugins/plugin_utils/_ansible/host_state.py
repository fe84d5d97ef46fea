# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Runs the module host_state as the first task on a host, and adds what only the control node knows."""

import secrets
import typing as t

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import FirstContactAction, Result, module_failed_to_start
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import Probe
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import describe_platform, find_platform

# A new directory below it would lack the sticky bit, which protects Ansible's files from other users.
MEMORY = "/dev/shm"  # noqa: S108
# The module may wait for ssod, for a database and for each port.
MAX_SECONDS = 600


class HostStateAction(FirstContactAction):
    def read_host_state(self, task_vars: Result, read: Result, assumed: str = "", probes: t.Sequence[Probe] = ()) -> Result:
        """`assumed` is sso_distribution. Raises AnsibleConnectionFailure."""
        connect = [{"host": each["host"], "port": each["port"], "protocol": each["protocol"]} for each in probes]
        with self.limit_time(task_vars, MAX_SECONDS):
            result = self.run_first_module(task_vars, "holdfast.sso.host_state", {"read": read, "connect": connect})
        if module_failed_to_start(result):
            return self._name_old_distribution(result, assumed)
        if "host" in result:
            host = result["host"]
            host["platform"] = describe_platform(host["platform"], assumed)
            if host["rights_check"] == "new" and not self._connection.transport.endswith(("ssh", "local")):
                host["platform"]["loses_files_in_memory"] = not self._can_copy_into_memory()
            host["closed_ports"] = [{**probe, "reason": reason} for probe, reason in zip(probes, host["closed_ports"], strict=True) if reason]
        return result

    def _can_copy_into_memory(self) -> bool:
        """Some connections to containers write to the root file system from outside, and so miss a file system in memory."""
        path = f"{MEMORY}/holdfast-probe-{secrets.token_hex(8)}"
        try:
            self._transfer_data(path, "probe")
        except AnsibleError, OSError:
            return False
        return bool(self._low_level_execute_command(f"rm {path}")["rc"] == 0)

    def _name_old_distribution(self, failure: dict[str, t.Any], assumed: str) -> dict[str, t.Any]:
        """The Python of an old distribution cannot run a module. If the task failed, the run would go on and change the other hosts."""
        done = self._low_level_execute_command("cat /etc/os-release", sudoable=False)
        platform = describe_platform({"os_release": done["stdout"]}, assumed)
        is_refused = done["rc"] == 0 and find_platform(platform["distribution"]) is None
        return {"changed": False, "msg": failure["msg"], "host": {"platform": platform, "parts": []}} if is_refused else failure
