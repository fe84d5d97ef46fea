# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters for the replacement of the CA. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import rollover


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "ca_step_errors": make_jinja_filter(rollover.CaRolloverStep, rollover.ca_step_errors),
            "ca_step_is_due": rollover.ca_step_is_due,
        }
