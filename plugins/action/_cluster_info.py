# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _cluster_info on a host that may be down, or may refuse pipelining."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result


class ActionModule(ClusterAction):
    SPEC = {"may_be_down": {"type": "bool", "default": False}}

    def execute(self, options: Result) -> Result:
        return self.read_member(options["may_be_down"])
