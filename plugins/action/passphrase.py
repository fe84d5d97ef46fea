# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the file with the passphrase of backups, if it is missing. The passphrase exists only in this process and in that file. The
result `encrypted` says whether the file is encrypted with ansible-vault.
"""

from __future__ import annotations

import os
import secrets
import string
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._local_action import ControlNodeAction

PASSPHRASE_LENGTH = 32  # letters and digits, which are as hard to guess as a key of 190 bits


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("path", "encrypted_like")
    SPEC = {"path": {"type": "path", "required": True}, "encrypted_like": {"type": "path", "required": True}}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        if os.path.exists(options["path"]):
            return {"encrypted": files.is_encrypted(options["path"])}
        if self._task.check_mode:
            files.require_encryptable(options["path"], like=options["encrypted_like"])
        else:
            passphrase = "".join(secrets.choice(string.ascii_letters + string.digits) for _unused in range(PASSPHRASE_LENGTH))
            files.write_secret(options["path"], f"{passphrase}\n".encode(), like=options["encrypted_like"])
        return {"changed": True, "encrypted": files.has_password}
