# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters for fence agents. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import fencing


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "fence_device": fencing.fence_device,
            "fence_errors": fencing.fence_errors,
            "fence_packages": fencing.fence_packages,
            "fence_status_input": fencing.fence_status_input,
        }
