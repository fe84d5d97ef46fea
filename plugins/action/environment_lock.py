# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the environment's lock, for playbooks that change the environment and need none of its files."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.lock import lock_environment


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("control_dir", "pki_dir")
    SPEC = {"control_dir": {"type": "path", "required": True}, "pki_dir": {"type": "path", "required": True}}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        return {} if self._task.check_mode else lock_environment(options["control_dir"], options["pki_dir"])
