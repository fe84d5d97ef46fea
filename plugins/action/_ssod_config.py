# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _ssod_config, unless the survey shows that it has no work."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import config
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.converging_action import ConvergingAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result


class ActionModule(ConvergingAction):
    def find_unchanged(self, found: Result, wanted: Result) -> Result | None:
        return None if "config" not in wanted or config.differences(found, wanted) else {"needs_restart": False}
