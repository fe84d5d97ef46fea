# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters about fence agents for the role cluster."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import fencing


class FilterModule:
    """Filters. The YAML file with a filter's name describes it."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "fence_device": fencing.device,
            "fence_faults": fencing.faults,
            "fence_packages": fencing.packages,
            "fence_question": fencing.question,
        }
