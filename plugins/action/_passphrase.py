# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the passphrase for new backups into the host's memory, to `dest`. It is in no variable, argument, result or diff."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import read_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result


class ActionModule(FolderAction):
    SPEC = {"dest": {"type": "str", "required": True}, "owner": {"type": "str", "required": True}}

    def act(self, options: Result) -> Result:
        if not self._task.check_mode:
            self.send_secret(f"{read_session(self.files).passphrase}\n".encode(), options["dest"], options["owner"])
        return {}
