# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs Corosync, Pacemaker and the fence agents without starting anything, and refuses an agent that no package has.

Result:
  is_installed  Whether the host has all programs. In check mode, a clean host has not.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.action import _packages
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.fencing import fence_packages
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list


class ActionModule(_packages.ActionModule, ShellAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        variables = task_vars or {}
        groups, platform, given = variables["groups"], variables["_sso_os"], self._templar.template(variables.get("sso_fence_packages"))
        # Every member must be able to fence all others, so it needs the agents of all.
        agents = sorted({str(variables["hostvars"][name].get("sso_fence_agent") or "") for name in groups["sso_cluster"]} - {""})
        names = [
            *platform["cluster_packages"],
            *(["corosync-qdevice"] if groups.get("sso_quorum_device") else ()),
            *(fence_packages(agents, bundles=platform["fence_bundles"]) if given is None else as_list(given)),
        ]
        self._task.args = {"names": names, "manager": platform["package_manager"], "start_services": False}
        result = super().run(tmp, task_vars)
        if result.get("failed"):
            return result
        programs = self.run_script("ls -1 /usr/sbin | cat").splitlines()  # on a terminal, ls would quote names
        absent = [name for name in ("corosync", "pacemakerd", "cibadmin", *agents) if name not in programs]
        if absent and not self._task.check_mode:
            reason = (
                f"{', '.join(absent)} is not on {variables['inventory_hostname']} after {', '.join(names)} were installed: correct sso_fence_agent,"
                " or name the package that has it in sso_fence_packages"
            )
            return refusal([reason])
        return result | {"is_installed": not absent}
