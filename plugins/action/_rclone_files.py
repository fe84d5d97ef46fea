# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the files that belong to a configuration of rclone. The configuration has credentials, so no message quotes a value of it."""

from __future__ import annotations

import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._local_action import ControlNodeAction

DIRECTORY = "rclone.d"
DIRECTORY_ON_SERVERS = "/etc/ssod/rclone.d"
CA = "ca.pem"  # no setting of a remote names it. ssod gives it to rclone
PATH_SETTING_PATTERN = re.compile(r"^[ \t]*(\w+_file|client_certificate_path)[ \t]*[=:][ \t]*[\"`]?([/~$].*?)[\"`]?\s*$", re.MULTILINE)
# rclone sets this variable to the directory of its configuration, which is not the same on a server and in a recovery.
OWN_FILE_PATTERN = re.compile(r"\$(?:RCLONE_CONFIG_DIR|\{RCLONE_CONFIG_DIR\})/rclone\.d/(\w[\w.+@-]*)")


class ActionModule(ControlNodeAction):
    SPEC = {"config": {"type": "path", "required": True}}
    PATH_OPTIONS = ("config",)

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        config = options["config"]
        directory = os.path.join(os.path.dirname(config), DIRECTORY)
        names = {CA} if os.path.isfile(os.path.join(directory, CA)) else set()
        for setting, value in PATH_SETTING_PATTERN.findall(files.read(config).decode(errors="replace")):
            if own := OWN_FILE_PATTERN.fullmatch(value):
                names.add(own[1])
            else:
                if os.path.dirname(value) == DIRECTORY_ON_SERVERS:  # the role must not remove it
                    names.add(os.path.basename(value))
                self._display.warning(
                    f"{setting} in {config} names a file that no role copies, so a recovery on empty hosts would lack it: put the file into"
                    f" {directory}, and write {setting} = ${{RCLONE_CONFIG_DIR}}/{DIRECTORY}/NAME"
                )
        paths = [os.path.join(directory, name) for name in sorted(names)]
        for path in paths:
            if not os.path.isfile(path):
                self._display.warning(f"{config} names {path}, which is missing. Servers keep their copies, but new hosts and a recovery need this file")
        return {"names": sorted(names), "paths": [path for path in paths if os.path.isfile(path)]}
