# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the verified backup from the master, and keeps it for the servers in `_sso_state_takers` and for the control node.

Options:
  backup  What master_secret_backup returned on this host.
  prefix  The start of the file's name. Parts of the key id and of the SHA-256 follow.

Result:
  path  The backup on the control node. `none` in check mode if it does not exist yet.
"""

from __future__ import annotations

import base64
import dataclasses

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import BackupRecord
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import edit_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction


class ActionModule(PkiAction):
    SPEC = {"backup": {"type": "dict", "required": True}, "prefix": {"type": "str", "required": True}}

    def act(self, options: Result) -> Result:
        backup = options["backup"]
        if self._task.check_mode and backup["sha256"] is None:
            self.register_host_variables({"_sso_state_takers": []})
            return {"changed": True, "path": None}
        name = f"{options['prefix']}-{backup['current_key_id'][:8]}-{backup['sha256'][:8]}.age"
        record = BackupRecord(name, self._read_on_host(backup["path"]), self._read_on_host(backup["about_path"]).decode(errors="replace"))
        if record.sha256 != backup["sha256"]:
            difference = f"{backup['path']} now has SHA-256 {record.sha256}; the backup that was verified has {backup['sha256']}"
            refuse([f"{difference}: run this again. If it happens again, check the disks"], "refused")
        with edit_session(self.files) as session:
            if session.key:
                record = dataclasses.replace(record, tag=record.make_tag(session.key, session.state.recipients))
            path = session.use_backup(record, may_write=not self._task.check_mode)
            return {"changed": self.name_takers(session), "path": path}

    def _read_on_host(self, path: str) -> bytes:
        try:
            result = self._execute_module("ansible.legacy.slurp", {"src": path}, task_vars=self.variables)
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        if result.get("failed"):
            raise AnsibleActionFail(f"{path} cannot be read on the master: {result.get('msg')}")
        return base64.b64decode(result["content"])
