# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives one server what it lacks of the environment's state and records.

Options:
  is_last  Whether this is the last server to visit. The task then fails if the run must not use the state.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import read_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction


class ActionModule(PkiAction):
    SPEC = {"is_last": {"type": "bool", "required": True}}

    def act(self, options: Result) -> Result:
        is_changed = self.store_on_host()
        refuse(read_session(self.files).unstored_errors() if options["is_last"] else [], "refused")
        return {"changed": is_changed}
