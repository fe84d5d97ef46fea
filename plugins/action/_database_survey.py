# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses what cannot work for the role database, and finds out which steps are due. It changes nothing.

Options:
  scope  What the caller will do. SCOPES has the steps of each. `inventory` only checks the groups, and does not connect.

Result:
  cluster, has_data  PostgreSQL's cluster, and whether it is initialized. On a clean host, they are none and false.
  missing_packages   What must be installed.
  first_steps        The steps of the module _database that are due before the certificate.
  needs_preparation  Whether tasks/prepare.yml has work.
  last_steps         The steps for the handler. The result is `changed` if one of them is due, so that the task notifies it.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.action._database import ActionModule as DatabaseAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._database.refusals import host_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class Scope(t.NamedTuple):
    first_steps: t.Sequence[str]
    last_steps: t.Sequence[str]
    installs: bool = False


SCOPES = {
    "all": Scope(["prepare", "make_tls_directory"], ["write_settings", "allow_servers", "start", "reload", "restart", "make_database"], installs=True),
    "install": Scope(["make_tls_directory"], ["reload"], installs=True),
    "certificates": Scope(["make_tls_directory"], ["allow_servers", "reload"]),
    "state": Scope([], ["reload"]),
}


class ActionModule(DatabaseAction):
    SPEC = {"scope": {"type": "str", "choices": [*SCOPES, "inventory"], "required": True}}

    def execute(self, options: Result) -> Result:
        name = options["scope"]
        if name == "all" and (refused := refuse_without_lockstep(self, self.variables, allow_serial=True)):
            return refused
        if errors := self._list_errors(name):
            return refusal(errors)
        if name == "inventory":
            return {}
        if name == "all" and (proof := self._check_listener()).get("failed"):
            return proof
        return self._survey(SCOPES[name])

    def _list_errors(self, scope: str) -> list[str]:
        if scope == "certificates":  # a server that the inventory lacks would be locked out
            return inventory_group_errors(self.variables["groups"], self.variables.get("ansible_inventory_sources") or [])
        if scope not in ("all", "inventory"):
            return []
        invalid = argument_errors("database", "main", self.variables, self._templar.template)
        return invalid or host_errors(name=self.host, engine=self.variable("sso_database_engine"), servers=self.list_servers())

    def _check_listener(self) -> Result:
        if (listen := str(self.variable("sso_database_listen"))) == "*":
            return {}
        listener = {
            "variable": "sso_database_listen",
            "hosts": [each.strip() for each in listen.split(",")],
            "address": str(self.variable("sso_database_host") or self.variable("ansible_host", self.host)).strip("[]"),
            "has_remote_users": bool(set(self.list_servers()) - {self.host}),
        }
        result = self.call("_address_proof", caller=None, listeners=[listener])
        return refusal(result["problems"]) if result.get("problems") else result

    def _survey(self, scope: Scope) -> Result:
        system = self.variable("_sso_os") if scope.installs else None
        packages = {"packages": [system["postgresql_server"], *system["postgresql_packages"]], "package_manager": system["package_manager"]} if system else {}
        # The role database_cluster restarts its members by itself. Check mode must still predict that.
        predicted = [*scope.last_steps, *(["restart"] if scope.installs and self.is_true("_sso_database_is_member") else [])]
        result = self.run_steps([*scope.first_steps, *predicted], check_mode=True, is_survey=True, **packages)
        if result.get("failed"):
            return result | {"changed": False}
        result.pop("diff", None)
        due, missing = result.pop("due"), result["missing_packages"]
        # A package may bring the cluster, or another Python.
        first_steps = [each for each in scope.first_steps if each in due or missing]
        return result | {
            "changed": any(each in due for each in predicted),
            "first_steps": first_steps,
            "needs_preparation": bool(first_steps or self.variable("sso_firewalld_zone")),
            "last_steps": list(scope.last_steps),
        }
