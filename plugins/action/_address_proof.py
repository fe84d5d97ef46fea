# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module of the same name. It may be the first task on a host that --limit leaves out, and that host may be down."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.action.server_info import ActionModule as ServerInfoAction


class ActionModule(ServerInfoAction):
    """Has the same options and results as the module."""

    MIN_SECONDS = 120
