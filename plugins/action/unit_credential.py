# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses values that YAML has changed, then runs the module unit_credential."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import YamlCheckingAction


class ActionModule(YamlCheckingAction):
    NAME_OPTIONS = ("application", "credential", "config", "field")
