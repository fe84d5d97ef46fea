# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns the `server` that adopts rows, from the answers in `__sso_rights`."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import choose_signer


class ActionModule(DecidingAction):
    def execute(self, options: Result) -> Result:
        if server := choose_signer(servers=self.variables["ansible_play_hosts"], hostvars=self.variables["hostvars"]):
            return {"server": server}
        return refusal(["no rights were adopted: no server of this run has the master secret and reaches the SSO database. Run this again when one does"])
