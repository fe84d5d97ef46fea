# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _cluster_info in the same way as server_info, so that a host may be down or refuse pipelining."""

from __future__ import annotations

import time
import typing as t

from ansible_collections.holdfast.sso.plugins.action import server_info


class ActionModule(server_info.ActionModule):
    """Runs the module, and turns the host's time in `clock` into its offset from the control node, in seconds."""

    MIN_SECONDS = 120

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result = super().run(tmp, task_vars)
        if "member" in result:  # a login and the start of a module can take seconds, but the way back does not
            result["member"]["clock"] = round(result["member"]["clock"] - time.time())
        return result
