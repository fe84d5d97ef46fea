# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions of the role pki. They use the environment's CA inside Ansible's own process, so its key is in no variable."""

import abc
import functools
import typing as t

from ansible.errors import AnsibleActionFail, AnsibleError, AnsibleUndefinedVariable
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import CaFolder
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict, as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import CaError


class PkiAction(HostAction):
    def execute(self, options: Result) -> Result:
        try:
            return self.act(options)
        except ControlNodeFileError as error:
            raise AnsibleActionFail(str(error)) from None
        except CaError as error:
            raise AnsibleActionFail(f"{self.folder.path(self.folder.issuer)}: {error}") from None

    @abc.abstractmethod
    def act(self, options: Result) -> Result:
        """Carry out the options, and return the task's result."""

    @functools.cached_property
    def files(self) -> ControlNodeFiles:
        return ControlNodeFiles(AnsibleVault(self._loader))

    @functools.cached_property
    def folder(self) -> CaFolder:
        return CaFolder(self.files, full_path(self.variable("_sso_pki_dir")), check_mode=self._task.check_mode)

    @property
    def uses_ca(self) -> bool:
        return bool(self.variable("sso_certificate_source") == "environment_ca")

    @property
    def first_play(self) -> Result:
        """The result of _control_node, if this host took part in that play."""
        return dict(self.variable("__sso_control_node", {}))

    @property
    def backup_dir(self) -> str:
        return full_path(self.variable("sso_backup_dir", f"{self.variable('sso_control_dir')}/backup"))

    @property
    def passphrase_file(self) -> str:
        """Empty if backups need no passphrase."""
        if as_list(self.variable("sso_backup_recipients")) or as_dict(self.variable("sso_backup_shares")):
            return ""
        return full_path(self.variable("sso_backup_passphrase_file", f"{self.backup_dir}/passphrase"))

    def group(self, name: str) -> list[str]:
        return list(self.variables["groups"].get(name, ()))

    def read_first(self, script: str) -> str:
        """Run a script that only reads, on a host that this run may not have reached yet. Raises AnsibleError."""
        had_pipelining = self._connection.is_pipelining_enabled()
        output = ask_patiently(self, lambda: self.run_first_script(script), self.variables)
        if had_pipelining and not self._connection.is_pipelining_enabled():
            self._facts["sso_pipelining"] = False  # see run_first_module
        return output

    def list_undefined(self) -> list[str]:
        """The variables of the collection that cannot be evaluated yet, usually because they refer to facts."""
        return [name for name in self.variables if name.startswith("sso_") and self._is_undefined(name)]

    def check_variables(self, entry_point: str, without: t.Collection[str] = ()) -> list[str]:
        """What Ansible's own check of the role would refuse."""
        return argument_errors("pki", entry_point, {name: each for name, each in self.variables.items() if name not in without}, self._templar.template)

    def describe_folder(self) -> Result:
        """The options of _folder/admission.py that every check has."""
        return {
            "environment": str(self.variable("sso_environment")),
            "control_dir": full_path(self.variable("_sso_control_dir")),
            "pki_dir": self.folder.directory,
            "authorities": self.folder.trusted,
            "issuer": self.folder.issuer,
            "needs_keys": not self.is_true("sso_ca_key_is_lost"),
            "inventories": self.variables.get("ansible_inventory_sources") or [],
            "servers": self.group("sso_servers"),
        }

    def make_ca(self, name: str) -> bool:
        """Make the CA with this name, and return whether there was none."""
        replace_expired = self.variable("sso_ca_rotate") == "now"
        is_made = self.folder.make(name, str(self.variable("sso_environment")), int(self.variable("sso_ca_days")), replace_expired=replace_expired)
        if is_made and not self._task.check_mode:
            self._display.warning(
                f"A CA WAS MADE in {self.folder.directory}. Keep a copy of it and of the whole folder sso_control_dir,"
                " and share them with everybody who runs these playbooks (docs/operations/control-node.md)"
            )
        return is_made

    def _is_undefined(self, name: str) -> bool:
        try:
            self._templar.template(self.variables[name])
        except AnsibleUndefinedVariable:
            return True
        except AnsibleError:
            return False  # facts would not help, and the task that needs the value reports the error
        return False
