# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the files that belong to a configuration of rclone. Fails if a remote would accept any SFTP server, or if a file is missing.

Options:
  config          The configuration of rclone on the control node.
  may_lack_files  Whether files may be missing. A recovery needs only those of the remote that it reads.

Result:
  paths  The files on the control node.
  names  The names of the files that a host needs, even if the control node lacks them.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.rclone import inspect_rclone_config
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(ControlNodeAction):
    SPEC = {"config": {"type": "path", "required": True}, "may_lack_files": {"type": "bool", "default": False}}
    PATH_OPTIONS = ("config",)

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        found = inspect_rclone_config(options["config"], files.read(options["config"]), may_lack_files=options["may_lack_files"])
        for warning in found.warnings:
            self._display.warning(warning)
        return refusal(found.errors) if found.errors else {"names": found.names, "paths": found.paths}
