# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a run that lacks hosts or variables. plugin_utils/_checks/playbooks.py says what each playbook needs.

Fails if the inventory or `--limit` leaves a playbook of this collection no host for its work, or if a required variable is not set. Only
the playbooks of this collection use this module. It can change in any release.

Options:
  playbook  The name of the playbook, without `.yml`.

Result:
  reasons  What the run lacks.
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleUndefinedVariable
from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.action._role_variables import (
    NON_ROLE_VARIABLES,
    load_variable_specs,
    variable_typo_warnings,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.playbooks import Run, find_errors, find_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED, refusal

SPEC = {"playbook": {"type": "str", "required": True}}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        self._variables = variables = task_vars or {}
        known = load_variable_specs().keys() | NON_ROLE_VARIABLES
        run = Run(
            groups=variables["groups"],
            sources=variables.get("ansible_inventory_sources") or (),
            limited_to=set(variables["ansible_play_hosts_all"]) if variables.get("ansible_limit") else None,
            value=self._evaluate,
            unknown_variables=sorted(variables.keys() - known),
            find_hosts=self._find_hosts,
        )
        if errors := find_errors(options["playbook"], run):
            return refusal(errors, NOTHING_CHANGED)
        return {"changed": False, "warnings": [*variable_typo_warnings(variables, known), *find_warnings(options["playbook"], run)]}

    def _evaluate(self, name: str) -> t.Any:
        try:
            return self._templar.template(self._variables.get(name))
        except AnsibleUndefinedVariable:
            return self._variables[name]  # it is set, but needs a fact or the default of a role

    def _find_hosts(self, pattern: str) -> list[str]:
        lookup = self._shared_loader_obj.lookup_loader.get("ansible.builtin.inventory_hostnames", loader=self._loader, templar=self._templar)
        return lookup.run([pattern], self._variables) if pattern else []
