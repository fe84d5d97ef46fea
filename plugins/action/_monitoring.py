# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _monitoring, with the variables and the templates of the role monitoring.

Options:
  state           As for the module. `surveyed` also refuses what cannot work.
  may_lack_facts  Whether the caller can still read the facts of `unknown_hosts`, and survey again.

Result of `surveyed`:
  unknown_hosts      The monitored hosts whose address refers to facts that nobody has read. `task_seconds` limits the wait for each.
  missing_packages   What must be installed.
  needs_preparation  Whether tasks/install.yml has work.
  takes_certificate  False if check mode would not have prepared the host for it.
"""

from __future__ import annotations

import json
import typing as t

from ansible.errors import AnsibleUndefinedVariable
from ansible.template import trust_as_template
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import task_timeout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import ROLES_DIR
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import host_port
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._monitoring import settings

ROLE = ROLES_DIR / "monitoring"


class ActionModule(HostAction):
    SPEC = {"state": {"type": "str", "choices": ["surveyed", "prepared", "present"], "required": True}, "may_lack_facts": {"type": "bool", "default": False}}

    def execute(self, options: Result) -> Result:
        self.directory, self.installs = self.variable("sso_monitoring_directory"), self.is_true("sso_monitoring_install")
        self.servers, self.listeners = (list(self.variables["groups"].get(name, ())) for name in ("sso_servers", "sso_event_listener"))
        self.units = self.variable("_sso_monitoring_units") if self.installs else {}
        self.address = host_port(self.variable("sso_monitoring_listen"), 9090)
        if options["state"] == "surveyed":
            return refuse_without_lockstep(self, self.variables, allow_serial=True) or self._survey(options["may_lack_facts"])
        return self._converge() if options["state"] == "present" else self._run_module("prepared")

    def _run_module(self, state: str, **options: t.Any) -> Result:
        wanted = {
            "directory": self.directory,
            # Grafana reads every JSON file of a directory as a dashboard.
            "directories": [self.directory, f"{self.directory}/tls", f"{self.directory}/dashboards"],
            "user": self.variable("_sso_monitoring_user"),
            "packages": [*self.units, "python3-cryptography"],
            "package_manager": self.variable("_sso_os")["package_manager"],
            "units": self.units,
            "listen": str(self.variable("sso_monitoring_listen")),
            "address": self.address,
            "servers": self.servers,
            "scrape_seconds": int(self.variable("sso_monitoring_scrape_seconds")),
        }
        result = self.call("_monitoring", caller=None, state=state, wanted=wanted, **options)
        return result | {"_ansible_verbose_always": True} if "reasons" in result else result

    def _survey(self, may_lack_facts: bool) -> Result:
        unknown = settings.list_unknown_addresses(self.variables["groups"], self.variables["hostvars"], self._is_known)
        if unknown and may_lack_facts:
            seconds = max(task_timeout(host=host, hostvars=self.variables["hostvars"], at_least=60) for host in unknown)
            return {"unknown_hosts": list(unknown), "task_seconds": seconds}
        if (found := self._run_module("surveyed")).get("failed"):
            return found
        errors = settings.find_errors(
            name=self.host,
            directory=self.directory,
            configured_by_others=found["configured_by_others"],
            missing_user="" if self.installs or found["has_user"] else self.variable("_sso_monitoring_user"),
            unknown_addresses=[f"{host} ({name})" for host, names in unknown.items() for name in names],
        )
        if errors:
            return refusal(errors)
        if (proof := self._prove_addresses(found)).get("failed"):
            return proof
        return {
            "unknown_hosts": [],
            "missing_packages": found["missing_packages"],
            "needs_preparation": bool(found["missing_packages"] or found["lacks_directories"]),
            "takes_certificate": found["has_tls_directory"] or not self._task.check_mode,
        }

    def _is_known(self, host: str, name: str) -> bool:
        try:
            self._templar.template(self.variables["hostvars"][host][name])
        except AnsibleUndefinedVariable:
            return False
        return True

    def _prove_addresses(self, found: Result) -> Result:
        """Keep the addresses that work. In check mode, the servers do not have their new addresses yet."""
        hostvars = self.variables["hostvars"]
        changes = [
            *settings.list_address_changes(present=found["servers"], servers=self.servers, hostvars=hostvars),
            *settings.list_listener_changes(present=found["listeners"], listeners=self.listeners, hostvars=hostvars),
        ]
        result = self.call("_address_proof", caller=None, changes=changes) if changes and not self._task.check_mode else {}
        return refusal(result["problems"]) if result.get("problems") else result

    def _converge(self) -> Result:
        hostvars = self.variables["hostvars"]
        targets = settings.list_targets(servers=self.servers, hostvars=hostvars, environment=str(self.variable("sso_environment")))
        # If the role does not install Prometheus, the host may have no promtool.
        files = [
            self._describe("rules.yml", self._render("rules.yml", has_brackets=True), "promtool check rules %s" if self.installs else ""),
            self._describe("servers.json", json.dumps(targets, indent=4, sort_keys=True) + "\n"),  # Prometheus notices its changes by itself
            self._describe("scrape.yml", self._render("scrape.yml")),
            self._describe("dashboards/holdfast.json", (ROLE / "files/dashboard.json").read_text(encoding="utf-8")),
        ]
        if not self.installs:
            return self._run_module("present", files=files)
        files.append(self._describe("prometheus.yml", self._render("prometheus.yml"), "promtool check config --syntax-only %s"))
        files += [{"path": unit["dropin"], "content": self._render("unit.conf", unit=unit), "check": []} for unit in self.units.values()]
        webhooks = settings.list_webhooks(listeners=self.listeners, hostvars=hostvars, tls=f"{self.directory}/tls")
        result = self._run_module("present", files=files, alertmanager=self._render("alertmanager.yml", webhooks=webhooks))
        if unreached := result.get("unreached"):
            self._display.warning(
                f"Prometheus on {self.host} does not reach: {'; '.join(unreached)}. On each of them, see `systemctl status ssod`. If it runs there,"
                f" open its port to {self.host}. If a certificate is refused, run renew_certificates.yml. Prometheus continues to try:"
                f" http://{self.address}/targets on {self.host} shows when it works."
            )
        return result

    def _describe(self, name: str, content: str, check: str = "") -> Result:
        return {"path": f"{self.directory}/{name}", "content": content, "check": check.split()}

    def _render(self, name: str, *, has_brackets: bool = False, **variables: t.Any) -> str:
        """With `has_brackets`, the template leaves braces to Prometheus."""
        templar = self._templar.copy_with_new_env(searchpath=[str(ROLE / "templates")], available_variables={**self.variables, **variables})
        text = trust_as_template((ROLE / f"templates/{name}.j2").read_text(encoding="utf-8"))
        marks = {"variable_start_string": "[[", "variable_end_string": "]]"} if has_brackets else {}
        return str(templar.template(text, escape_backslashes=False, overrides=marks))
