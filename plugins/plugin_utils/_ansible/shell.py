# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Runs a script of the shell on a host. That takes a fraction of the time of a module, and needs no Python there."""

import base64
import shlex

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

# A login script or sudo may print other text before this line.
BEGINNING = "== holdfast\n"


def can_switch_pipelining_off(connection: ConnectionBase) -> bool:
    """Whether pipelining is on, and is an option of this connection. That of podman, for example, has no such option."""
    return bool(connection.is_pipelining_enabled() and connection.has_option("pipelining"))


class ShellAction(ActionBase):
    def run_first_script(self, script: str) -> str:
        """Like `run_script`, for a script that only reads. It switches pipelining off if sudo refuses it, as with the option requiretty."""
        try:
            return self.run_script(script)
        except AnsibleError as error:
            if isinstance(error, AnsibleConnectionFailure) or not can_switch_pipelining_off(self._connection):
                raise
        self._connection.set_option("pipelining", False)
        return self.run_script(script)

    def run_script(self, script: str) -> str:
        """Run a shell script on the host, and return its standard output. Raises AnsibleActionFail."""
        script = f"exec 2>/dev/null\nprintf '%s' {shlex.quote(BEGINNING)}\n{script}"
        shell = f"{self._compute_environment_string()} sh"
        # Like a module, use a terminal only without pipelining.
        if self._connection.is_pipelining_enabled():
            done = self._low_level_execute_command(shell, in_data=script.encode())
        else:
            # `sudo -i` would remove the line breaks of an argument, and expand its variables.
            done = self._low_level_execute_command(f"echo {base64.b64encode(script.encode()).decode()} | base64 -d | {shell}")
        before, beginning, output = done["stdout"].replace("\r\n", "\n").partition(BEGINNING)
        if done["rc"] != 0 or not beginning:
            raise AnsibleActionFail(f"the shell has failed: {done['stderr'].strip() or before.strip()}")
        return output
