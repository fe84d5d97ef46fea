# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The action of a module that fails with a list `refusals`. A module cannot ask Ansible to print a list with one entry on each line."""

import typing as t

from ansible.plugins.action.normal import ActionModule as NormalAction


class RefusingModuleAction(NormalAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result = super().run(tmp, task_vars)
        return {**result, "_ansible_verbose_always": True} if result.get("refusals") else result
