# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters for a change of the master. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import failover, promotion, servers


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "failover_plan": make_jinja_filter(failover.FailoverPreflight, failover.failover_plan),
            "master_is_active": failover.master_is_active,
            "promotion_errors": make_jinja_filter(promotion.PromotionPreflight, promotion.promotion_errors),
            "server_states": servers.server_states,
        }
