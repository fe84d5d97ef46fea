# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The private filters for a lost database. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import new_environment
from ansible_collections.holdfast.sso.plugins.plugin_utils._restore import plan, snapshot


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "_backups_to_restore": plan.choose_backups,
            "_join_ledgers": plan.join_ledgers,
            "_new_environment_warnings": make_jinja_filter(new_environment.Survey, new_environment.new_environment_warnings),
            "_restore_plan": make_jinja_filter(plan.Restore, plan.plan_restore),
            "_snapshot_sources": snapshot.snapshot_sources,
            "_snapshot_to_restore": snapshot.choose_snapshot,
        }
