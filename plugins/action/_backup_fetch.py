# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the verified backup and its description from the master to the control node. It keeps no file that is not this backup.

Copies the backup and its description, unless the control node has the same files. The task fails if the copy does not have the SHA-256 of
the verified backup.

Options:
  history        The history of the backups. If it is given, the task returns it with the new backup.
  is_new_period  Whether the new backup has another passphrase or other recipients.
  backup         What master_secret_backup returned on this host.
  directory      The directory on the control node. If it does not exist, it is made with mode 0700. A relative path begins at the directory in
                 which the playbook was started.
  prefix         The start of the file's name. Parts of the key id and of the SHA-256 follow.

Result:
  path  The backup on the control node. `none` in check mode if it would be copied.
"""

from __future__ import annotations

import base64
import os
import pathlib
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX, keep_backup, name_to_keep
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import sha256_hex
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import add_new_backups
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(ControlNodeAction):
    _requires_connection = True
    PATH_OPTIONS = ("directory",)
    SPEC = {
        "backup": {"type": "dict", "required": True},
        "directory": {"type": "path", "required": True},
        "prefix": {"type": "str", "required": True},
        "history": {"type": "str", "default": ""},
        "is_new_period": {"type": "bool", "default": False},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        result = self._fetch(options, files)
        if result.get("failed") or not options["history"]:
            return result
        return result | {"history": add_new_backups(content=options["history"], directory=options["directory"], is_new_period=options["is_new_period"])}

    def _fetch(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        backup = options["backup"]
        if self._task.check_mode and backup["sha256"] is None:
            return {"changed": True, "path": None}
        path = os.path.join(options["directory"], f"{options['prefix']}-{backup['current_key_id'][:8]}-{backup['sha256'][:8]}.age")
        content, about = self._read_on_host(backup["path"]), self._read_on_host(backup["about_path"])
        # The description is last, because a later run finds the backup through it.
        wanted = {path: content, path + ABOUT_SUFFIX: about}
        outdated = [each for each in wanted if not os.path.isfile(each) or pathlib.Path(each).read_bytes() != wanted[each]]
        if sha256_hex(content) == backup["sha256"] and not self._task.check_mode:
            if path in outdated and (kept := name_to_keep(path)):  # it may be another backup, and not a damaged copy of this one
                keep_backup(path, kept, backup["sha256"])
                outdated = list(wanted)
            for each in outdated:
                files.write_with_umask(each, wanted[each])
            content = files.read(path)
        if sha256_hex(content) != backup["sha256"]:
            difference = f"the copy for {path} has SHA-256 {sha256_hex(content)}; the backup that was verified on the master has {backup['sha256']}"
            return refusal([f"{difference}: run this again. If it happens again, check the disks"])
        return {"changed": bool(outdated), "path": path if not (self._task.check_mode and outdated) else None}

    def _read_on_host(self, path: str) -> bytes:
        try:
            result = self._execute_module("ansible.legacy.slurp", {"src": path}, task_vars=self._task_vars)
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        if result.get("failed"):
            raise AnsibleActionFail(f"{path} cannot be read on the master: {result.get('msg')}")
        return base64.b64decode(result["content"])
