# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records in the state who opens the next backup. The servers in `_sso_state_takers` must then store it.

Options:
  plan    The result of _master_plan.
  escrow  The description of the shares, if this run has made them.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import protect
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import edit_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"plan": {"type": "dict", "required": True}, "escrow": {"type": "dict"}}

    def act(self, options: Result) -> Result:
        plan, escrow, is_changed = options["plan"], options["escrow"] or {}, self.complete_state()
        recipients = [escrow["recipient"]] if escrow else plan["recipients"]
        with edit_session(self.files) as session:
            is_due = plan["has_new_protection"] and list(session.state.recipients) != recipients
            if is_due and not self._task.check_mode:
                session.change(protect(session.state, recipients, escrow), needs_every_server=not plan["is_first_backup"])
            self.name_takers(session)
        return {"changed": is_changed or is_due}
