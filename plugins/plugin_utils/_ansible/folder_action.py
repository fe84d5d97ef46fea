# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions that use the control node's files, such as the admin key. Secrets stay inside Ansible's own process."""

import abc
import functools
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import run_backup_dir
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Refused
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import NestedAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles, private_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import choose_passphrases, choose_private_keys
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places, read_places
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import CaError

# A host removes a passphrase or a key after this time, even if the run was killed.
SECRET_SECONDS = 180


class FolderAction(HostAction, NestedAction):
    def execute(self, options: Result) -> Result:
        try:
            return self.act(options)
        except Refused as error:
            return refusal(error.reasons, error.heading)
        except (ControlNodeFileError, CaError) as error:
            raise AnsibleActionFail(str(error)) from None

    @abc.abstractmethod
    def act(self, options: Result) -> Result:
        """Carry out the options, and return the task's result."""

    @functools.cached_property
    def files(self) -> ControlNodeFiles:
        return ControlNodeFiles(AnsibleVault(self._loader))

    @functools.cached_property
    def places(self) -> Places:
        hostvars, own = self.variables["hostvars"], self.variables["inventory_hostname"]
        return read_places(self.variable, hostvars[own], hostvars[next(iter(self.group("sso_servers")), own)])

    @property
    def backup_dirs(self) -> list[str]:
        return [self.places.backup_dir, run_backup_dir()]

    @property
    def default_protection(self) -> str:
        return "recipients" if self.variable("sso_backup_identity_file") or self.variable("sso_backup_share_files") else "passphrase"

    @property
    def tests_named_passphrase(self) -> bool:
        """Whether a passphrase file that the user names must open a backup alone, because that file is being tested."""
        return False

    def group(self, name: str) -> list[str]:
        return list(self.variables["groups"].get(name, ()))

    def choose_openers(self, protection: str = "") -> Result:
        if (protection or self.default_protection) == "passphrase":
            return choose_passphrases(self.files, self.places, only_named=self.tests_named_passphrase)
        return choose_private_keys(self.files, as_list(self.variable("sso_backup_share_files")), self.variable("sso_backup_identity_file", ""))

    def send_secret(self, content: bytes, dest: str, owner: str) -> None:
        """Put a file into the host's memory for a short time, also in check mode."""
        with private_file(content) as path:
            self.copy_secret(path, dest, owner)

    def copy_secret(self, source: str, dest: str, owner: str) -> None:
        arguments: dict[str, t.Any] = {"src": source, "dest": dest, "owner": owner, "lifetime": SECRET_SECONDS}
        if (result := self.run_nested("holdfast.sso._secret_copy", arguments, self.variables, self._connection, check_mode=False)).get("failed"):
            raise AnsibleActionFail(result["msg"])
