# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses values that YAML has changed, then runs the module application."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import YamlCheckingAction


class ActionModule(YamlCheckingAction):
    NAME_OPTIONS = ("name", "description", "contact")

    def name_values(self) -> dict[str, t.Any]:
        """Also return the names and labels of the application's fields."""
        fields = self._task.args.get("fields")
        values = super().name_values()
        for number, field in enumerate(fields if isinstance(fields, list) else ()):
            if isinstance(field, dict):
                values.update({f"fields[{number}].{name}": field.get(name) for name in ("name", "label")})
        return values
