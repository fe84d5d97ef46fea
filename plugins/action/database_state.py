# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module database_state, and prints each reason of a refusal on its own line."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.refusing_module import RefusingModuleAction


class ActionModule(RefusingModuleAction):
    """Has the same options and results as the module."""
