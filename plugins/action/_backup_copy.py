# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the `files` of a backup into another `directory` of the control node. It keeps an altered copy, which may be another backup."""

from __future__ import annotations

import pathlib
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("directory",)
    SPEC = {"files": {"type": "list", "elements": "path", "required": True}, "directory": {"type": "path", "required": True}}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        wanted = {pathlib.Path(options["directory"], each.name): each.read_bytes() for each in map(pathlib.Path, options["files"])}
        due = {copy: content for copy, content in wanted.items() if not copy.exists() or copy.read_bytes() != content}
        for copy, content in () if self._task.check_mode else due.items():
            if copy.exists():
                files.write_private(f"{copy}.{time.strftime('%Y-%m-%d@%H:%M:%S')}~", copy.read_bytes())
            files.write_private(str(copy), content)
        return {"changed": bool(due)}
