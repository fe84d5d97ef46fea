# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the file with the passphrase of backups, if it is missing. The passphrase exists only in Ansible's memory and in that file. The
result `encrypted` says whether the file is encrypted with ansible-vault.

Makes a file with a random passphrase, if there is none. The passphrase is in no variable, argument, result or diff. If the task makes the
file, it prints the path, and asks you to keep a copy.

Options:
  path            The file. A relative path begins at the directory in which the playbook was started.
  encrypted_like  A file that ansible-vault may have encrypted. If it is encrypted, the new file is encrypted with the same vault password. If it
                  is not encrypted and the run has several vault passwords, the task fails, unless `ANSIBLE_VAULT_ENCRYPT_IDENTITY` chooses one.
                  A relative path begins at the directory in which the playbook was started.

Result:
  encrypted  Whether ansible-vault has encrypted the file.
"""

from __future__ import annotations

import os
import secrets
import string
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import require_lasting
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile

PASSPHRASE_LENGTH = 32  # letters and digits, which are as hard to guess as a key of 190 bits


def generate_passphrase() -> str:
    passphrase = "".join(secrets.choice(string.ascii_letters + string.digits) for _unused in range(PASSPHRASE_LENGTH))
    hide_in_output([passphrase])
    return passphrase


def announcement(path: str, is_encrypted: bool) -> str:
    text = f"A PASSPHRASE FOR BACKUPS WAS MADE: {path} on this control node. Put a copy into your password manager or safe, apart from the backups"
    return f"{text}. To read it: ansible-vault view {path}" if is_encrypted else text


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("path", "encrypted_like")
    SPEC = {"path": {"type": "path", "required": True}, "encrypted_like": {"type": "path", "required": True}}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        if os.path.exists(options["path"]):
            return {"encrypted": files.is_encrypted(options["path"])}
        require_lasting(LastingFile("the passphrase of the backups", options["path"], is_secret=True), files.has_password)
        result = {"changed": True, "encrypted": files.has_password}
        if self._task.check_mode:
            files.require_encryptable(options["path"], like=options["encrypted_like"])
            return result
        files.write_secret(options["path"], f"{generate_passphrase()}\n".encode(), like=options["encrypted_like"])
        # This task prints the announcement itself, because people must read it even if the run ends before the next task.
        return result | {"msg": announcement(options["path"], files.has_password), "_ansible_verbose_always": True}
