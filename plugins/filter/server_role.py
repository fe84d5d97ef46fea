# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters of the role server. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._server import plan, settings


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "duration_seconds": settings.duration_seconds,
            "install_plan": make_jinja_filter(plan.Installation, plan.install_plan),
            "server_errors": make_jinja_filter(settings.ServerSettings, settings.server_errors),
            "server_plan": make_jinja_filter(plan.Configuration, plan.server_plan),
            "server_steps": plan.server_steps,
        }
