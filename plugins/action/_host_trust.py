# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the files that say to which environment a host belongs, and how new its keys are. The action _control_node judges the results.

A host that does not answer has only a `msg`. On the host of the play, it first checks the variables, and returns their `errors`. It also
reads the facts if a variable needs them, and the protection of the backup if the control node lacks the passphrase.
`is_enough` says that no further host need be asked, because this one trusts a CA, or because the run is refused.

Options:
  only_files  Whether to read nothing but the files.
"""

from __future__ import annotations

import os
import typing as t

from ansible.errors import AnsibleError, AnsibleUndefinedVariable
from ansible_collections.holdfast.sso.plugins.action._tls_files import make_script
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import NestedAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import backup_history, ca_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors

FILE_NAMES = ("ca.pem", "server.pem", ca_history.FILE_NAME, "revoked.crl")
FACTS = ["!all", "!min", "distribution", "network", "platform", "python", "service_mgr", "user"]
# A busy control node is slow to ask many hosts.
MIN_SECONDS = 60


class ActionModule(PkiAction, NestedAction):
    SPEC = {"only_files": {"type": "bool", "default": False}}

    def act(self, options: Result) -> Result:
        if options["only_files"] or self._task.delegate_to:
            result = self._read_files(0 if options["only_files"] else MIN_SECONDS)
            self._facts = {}  # Ansible would give them to the host of the play
            return result
        undefined = self.list_undefined()
        if errors := self._check_variables(undefined):
            return {"host": self.host, "errors": errors, "is_enough": True}
        result = self._read_files(MIN_SECONDS)
        if undefined:  # this takes time. Later plays can use the facts too
            self._ask("ansible.builtin.setup", gather_subset=FACTS)
        if result["is_enough"] and self.host in self.group("sso_servers") and self._lacks_passphrase():
            secret = self._ask("holdfast.sso.master_secret_info", caller=self.variable("sso_operator", "root")).get("secret") or {}
            result["needs_passphrase"] = (secret.get("backup") or {}).get("protection") == "passphrase"
        return result

    def variable(self, name: str, default: t.Any = None) -> t.Any:
        """A value that needs facts must not keep this task from reading the host."""
        try:
            return super().variable(name, default)
        except AnsibleUndefinedVariable:
            return default

    def _check_variables(self, undefined: list[str]) -> list[str]:
        options = {"hosts": [], "other_errors": certificate_name_errors(self.variables["ansible_play_hosts_all"])}
        checked = self._keep(self.run_nested("holdfast.sso._role_variables", options, self.variables, self._connection))
        return checked.get("reasons") or self.check_variables("control_node", without=undefined)

    def _has_connection_of_other_host(self) -> bool:
        """In a loop, Ansible gives a host without ansible_connection the kind of connection that the previous item had, such as `local`."""
        if not self._task.delegate_to or self.variables["ansible_delegated_vars"][self.host].get("ansible_connection"):
            return False
        return not self._connection.matches_name([self._templar.template(self._task.get_play().connection)])

    def _read_files(self, seconds: int) -> Result:
        if self._has_connection_of_other_host():
            return {"host": self.host, "rc": 1, "msg": "it was not asked: set ansible_connection for it, or run this without --limit", "is_enough": False}
        try:
            with self.limit_time(self.variables, seconds):
                output = self.read_first(make_script(self._list_paths()))
        except AnsibleError as error:  # if this control node has the CA, a dead host or missing rights are no reason to stop
            return {"host": self.host, "rc": 1, "msg": error.message, "is_enough": False}
        return {"host": self.host, "rc": 0, "output": output, "is_enough": "/ca.pem" in output}

    def _list_paths(self) -> list[str]:
        directories = [path for group, path in (("sso_servers", "/etc/ssod"), ("sso_database", "/etc/postgresql")) if self.host in self.group(group)]
        if self.host in self.group("sso_monitoring"):
            directories.append(self.variables["hostvars"][self.host].get("sso_monitoring_directory", "/etc/prometheus/holdfast"))
        backup = f"{self.variable('sso_backup_host_dir', '/var/backups/ssod')}/{str(self.variable('sso_environment')).replace('/', '-')}.age"
        return [*(f"{directory}/tls/{name}" for directory in directories for name in FILE_NAMES), *backup_history.host_paths(backup)]

    def _lacks_passphrase(self) -> bool:
        is_needed = self.is_true("sso_makes_backup", default=True) and not self.is_true("sso_backup_new_passphrase")
        return is_needed and bool(self.passphrase_file) and not os.path.isfile(self.passphrase_file)

    def _ask(self, module: str, **arguments: object) -> Result:
        """Empty if the host has stopped answering."""
        try:
            with self.limit_time(self.variables, MIN_SECONDS):
                return self._keep(self.run_first_module(self.variables, module, arguments))
        except AnsibleError:
            return {}
