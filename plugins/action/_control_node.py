# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Admits a run: it must have the lock, and an admin key that opens the newest state. plugin_utils/_admin/admission.py decides.

It follows _host_trust, and sets `_sso_has_state` if it has used the key.

Options:
  needs        `lock` admits a run without the key. `key` admits one that only adds records, and so needs no lock.
  has_checked  Whether each host of the play has its result of _host_trust in `__sso_trust`.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"needs": {"type": "str", "choices": ["both", "lock", "key"], "default": "both"}, "has_checked": {"type": "bool", "default": False}}

    def act(self, options: Result) -> Result:
        if options["has_checked"] and (errors := self._collect_errors()):
            return refusal(errors)
        needs = options["needs"]
        makes_backup = options["has_checked"] and self.is_true("sso_makes_backup", default=True)
        self.admit(needs_key=needs != "lock", needs_lock=needs != "key", may_begin=needs == "both", makes_backup=makes_backup)
        if needs == "both":
            self.register_host_variables({"_sso_has_state": True})
        return {}

    def _collect_errors(self) -> list[str]:
        registered = (self.variables["hostvars"][name].get("__sso_trust") or {} for name in self.variables["ansible_play_hosts_all"])
        return [error for each in registered for error in (each.get("results") or [each])[0].get("errors", ())]
