# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the host's file `src` to `dest` on the control node, and writes it to the disk in one step. The file must be no secret.

With `is_private`, only the user can read the file and a new directory. Otherwise, the umask decides.
"""

from __future__ import annotations

import base64
import pathlib
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles


class ActionModule(ControlNodeAction):
    _requires_connection = True
    PATH_OPTIONS = ("dest",)
    SPEC = {"src": {"type": "str", "required": True}, "dest": {"type": "path", "required": True}, "is_private": {"type": "bool", "default": False}}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        result = self._execute_module("ansible.legacy.slurp", {"src": options["src"]}, task_vars=self._task_vars)
        if result.get("failed"):
            raise AnsibleActionFail(f"{options['src']} cannot be read: {result.get('msg')}")
        content, dest = base64.b64decode(result["content"]), pathlib.Path(options["dest"])
        is_due = not dest.is_file() or dest.read_bytes() != content or (options["is_private"] and bool(dest.stat().st_mode & 0o077))
        if is_due and not self._task.check_mode:
            (files.write_private if options["is_private"] else files.write_with_umask)(str(dest), content)
        return {"changed": is_due}
