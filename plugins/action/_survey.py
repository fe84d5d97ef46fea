# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a host's variables, reads the host with one module, and sets `_sso_host`.

Checks the host's variables, reads the host, and sets `_sso_host`. `Host` in `plugins/plugin_utils/_model/host.py` describes that. It
returns the result of host_state.

Options:
  scope       `platform` does not ask the SSO database. `outside` asks a host that the play leaves out, if the run needs its answer, and sets
              nothing.
  test_ports  Whether to test the ports of the other hosts.
  as_standby  Whether the server may become the master, whatever the inventory says.
"""

from __future__ import annotations

import dataclasses

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_state import HostStateAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import task_timeout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import Probe, Source, plan_probes
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import DELIVERY_UNIT, Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings, read_settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import can_sign
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import place_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import lists_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.survey import describe_host, needs_answer_of


class ActionModule(HostAction, HostStateAction):
    SPEC = {
        "scope": {"type": "str", "choices": ["environment", "platform", "outside"], "default": "environment"},
        "test_ports": {"type": "bool", "default": True},
        "as_standby": {"type": "bool", "default": False},
    }

    def execute(self, options: Result) -> Result:
        if options["scope"] == "environment" and (refused := refuse_without_lockstep(self, self.variables)):
            return refused
        errors = argument_errors("server", "main", self.variables, self._templar.template) or place_errors(self.variable("sso_snapshot_places"))
        if options["scope"] == "outside":
            return {"is_enough": True} if errors else self._ask_outside_host()
        if errors:  # the plan refuses the whole run. If this task failed, the run would go on with the other hosts
            self._record(Host(name=self.host, found={}, errors=errors))
            return {}
        settings = self._read_settings()
        if options["as_standby"]:
            settings = dataclasses.replace(settings, may_become_master=True)
        read = {
            "hashed": list(layout.HASHED_FILES),
            "listed": [*layout.LISTED_FILES, *settings.signs_of_set_up, DELIVERY_UNIT],
            "accounts": [layout.USER, settings.operator],
            "pin_file": settings.pin_file,
            "fingerprints": layout.fingerprints(settings.sealing_files),
            **(self._describe_database(settings) if options["scope"] == "environment" else {}),
        }
        probes = self._plan_probes(settings) if options["test_ports"] and settings.check_ports else []
        state = self.read_host_state(self.variables, read, settings.distribution, probes)
        if "host" in state:
            self._record(describe_host(settings, state, is_restoring="_sso_is_restoring" in self.variables))
        return self._keep(state)

    def _record(self, host: Host) -> None:
        host = dataclasses.replace(host, task_seconds=task_timeout(host=self.host, hostvars=self.variables["hostvars"], at_least=90))
        host = dataclasses.replace(host, has_deliveries=host.has_deliveries or lists_deliveries(self.variable))
        self.register_host_variables({"_sso_host": dataclasses.asdict(host), "_sso_os": host.found.get("platform", {}).get("os"), "_sso_install": {}})

    def _read_settings(self) -> Settings:
        groups = self.variables["groups"]
        databases = groups.get("sso_database", ())
        database_ansible_host = self.variables["hostvars"][databases[0]].get("ansible_host") if databases else ""
        return read_settings(self.variables["inventory_hostname"], groups, self.variable, str(database_ansible_host or ""))

    def _describe_database(self, settings: Settings) -> Result:
        is_database_host = self.host in settings.groups.get("sso_database", ())
        return {"database_url": settings.url, "database_password_file": settings.database_password_file, "is_database_host": is_database_host}

    def _plan_probes(self, settings: Settings) -> list[Probe]:
        hosts: dict[str, Result] = {}

        def variable(host: str, name: str) -> str | None:
            if host not in hosts:
                hosts[host] = self.variables["hostvars"][host]  # each access collects all variables of the host
            try:
                return str(hosts[host].get(name) or "")
            except AnsibleError:
                return None

        address, database_host = (settings.address, settings.database_host) if settings.is_server else ("", "")
        source = Source(
            settings.name, settings.groups, variable, address, settings.port, settings.topology, settings.engine, database_host, settings.database_port
        )
        return plan_probes(source)

    def _ask_outside_host(self) -> Result:
        """The hosts of the database come first. `is_enough` says that no further host need be asked."""
        is_database = self.host in self.variables["groups"].get("sso_database", ())
        if not needs_answer_of(is_database, self.read_hosts(self.variables["ansible_play_hosts"])):
            return {"is_enough": not is_database}
        try:
            state = self._keep(self.read_host_state(self.variables, self._describe_database(self._read_settings())))
        except AnsibleError as error:  # for example, sudo may need another password there
            state = {"msg": str(error)}
        if "host" not in state:
            return {"is_enough": False, "reachable": False, "msg": state["msg"]}
        return state | {"is_enough": not is_database and "ledger" in state["host"]["parts"] and can_sign(state)}
