# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Signs the enrolment of a former plain server as a standby's, if it can be the master now.

It refuses a server that cannot be the master, or whose enrolment has no valid signature.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.steps import enrolment_errors


class ActionModule(HostAction):
    def execute(self, options: Result) -> Result:
        # This also makes the server ask the others for removals, and seal the keyring. Only then can it verify its enrolment.
        dry_run = self.call("master_server", check_mode=True, state="active")
        if "server" not in (info := self.call("server_info")):
            return info
        if errors := enrolment_errors(host=self.host, info=info, dry_run=dry_run):
            return refusal(errors, f"{self.host} runs as a standby, but this run does not promote it")
        (address,) = (each["address"] for each in info["servers"] if each["name"] == self.host)
        return self.call("server", name=self.host, address=address, may_become_master=True)
