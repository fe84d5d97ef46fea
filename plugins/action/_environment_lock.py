# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the environment's lock, for playbooks that change the environment and need none of its files.

Takes the environment's lock on the control node, as _control_node does. The lock ends with this run of Ansible. The task fails and names the
other run if that has the lock. In check mode, it does nothing.

Options:
  control_dir  The `sso_control_dir`.
  pki_dir      The `sso_pki_dir`. If it is outside of `control_dir`, it has the lock.
"""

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
