# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the delivered values that this release would refuse, and returns the `refusal` of the upgrade if there are any."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import DeliveryAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result


class ActionModule(DeliveryAction):
    def execute(self, options: Result) -> Result:
        refused = self.check_upgrade()
        return {"refusal": {"heading": refused["msg"], "reasons": refused["reasons"]}} if refused else {}
