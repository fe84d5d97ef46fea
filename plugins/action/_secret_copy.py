# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a secret file to a host. If ansible-vault has encrypted the file, it is never decrypted on a disk of the control node.

Copies a file like `ansible.builtin.copy`. If ansible-vault has encrypted the file, the module decrypts it only in memory, never on a disk
of the control node. The result contains neither the content nor its checksum.

Options:
  src       The file on the control node. The module looks for a relative path in the same places as `ansible.builtin.copy`.
  dest      The file on the host.
  owner     The owner of the file on the host.
  group     The group of the file on the host.
  mode      The mode of the file on the host, as a quoted octal number. A number such as `640` without quotes is refused.
  lifetime  After this many seconds, a unit of systemd removes `dest`, even if the run was killed. This needs root. Such a file passes through
            `/dev/shm`, and not through the temporary directory of Ansible.

Result:
  dest  The file on the host.
"""

from __future__ import annotations

import hashlib
import secrets
import shlex
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import file_mode_error
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_state import MEMORY
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import NestedAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles


def removal_command(path: str, seconds: int) -> str:
    """A shell command that starts a unit, which removes the path later. It stops an earlier one, which would remove the new file too soon.

    This is no timer of systemd, because each daemon-reload would start that again.
    """
    prefix = f"holdfast-remove-{hashlib.sha256(path.encode()).hexdigest()[:12]}-"
    script = f"sleep {seconds} && rm -rf -- {shlex.quote(path)}".replace("$", "$$")
    # SELinux gives a unit that starts with a shell another domain.
    start = ["systemd-run", "--quiet", "--collect", f"--unit={prefix}{secrets.token_hex(4)}", "/usr/bin/env", "sh", "-c", script]
    return f"systemctl stop '{prefix}*.service' && {shlex.join(start)}"


class ActionModule(ControlNodeAction, NestedAction):
    """Works like ansible.builtin.copy, but decrypts files differently."""

    _requires_connection = True
    SPEC = {
        "src": {"type": "path", "required": True},
        "dest": {"type": "str", "required": True},
        "owner": {"type": "str"},
        "group": {"type": "str"},
        "mode": {"type": "raw", "default": "0600"},  # not "str": YAML reads 0640 as the number 416, which would become the mode "416"
        "lifetime": {"type": "int"},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        error = file_mode_error(options["mode"])
        if error:
            return {"failed": True, "msg": error}
        if (lifetime := options.pop("lifetime")) and not self._task.check_mode:
            self._connection._shell.set_option("remote_tmp", MEMORY)  # by default, the file would pass through a disk
            self._schedule_removal(options["dest"], lifetime)
        self._task.diff = False  # it would print the content
        with files.decrypted_path(self._find_needle("files", options["src"])) as path:
            arguments = {name: value for name, value in options.items() if value is not None} | {"src": path}
            result = self.run_nested("ansible.legacy.copy", arguments, self._task_vars, self._connection)
        # Leave out the checksum, because anybody could use it to check a guess.
        return {name: value for name, value in result.items() if name in ("changed", "failed", "msg", "dest", "owner", "group", "mode", "exception")}

    def _schedule_removal(self, dest: str, seconds: int) -> None:
        """Do this before the copy, because the run may be killed at any moment. The file passes through Ansible's temporary directory."""
        paths = [dest, self._connection._shell.tmpdir or self._make_tmp_path()]
        done = self._low_level_execute_command(" && ".join(removal_command(path, seconds) for path in paths))
        if done["rc"] != 0:
            cause = f"{done['stdout']} {done['stderr']}".strip()
            raise AnsibleActionFail(f"{dest} was not copied, because systemd cannot start the unit that removes it again: {cause}")
