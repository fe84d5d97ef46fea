# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters that check a run before it starts. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import environment, recovery, servers, snapshot_source


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "addition_errors": servers.addition_errors,
            "environment_errors": make_jinja_filter(environment.EnvironmentPreflight, environment.environment_errors),
            "environment_summary": servers.environment_summary,
            "recovery_errors": make_jinja_filter(recovery.RecoveryPreflight, recovery.recovery_errors),
            "removal_errors": servers.removal_errors,
            "restart_order": servers.restart_order,
            "secret_backups": recovery.secret_backups,
            "snapshot_choice": snapshot_source.snapshot_choice,
            "snapshot_faults": snapshot_source.snapshot_faults,
            "snapshot_recovery_id": snapshot_source.snapshot_recovery_id,
        }
