# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Registers the released filters of the roles. Each is documented in the YAML file with its name. New decisions use `_decide`."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._filter import make_jinja_filter
from ansible_collections.holdfast.sso.plugins.plugin_utils._master import backups as master_backups
from ansible_collections.holdfast.sso.plugins.plugin_utils._master import plan as master_plan
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import names, rollover, server_keys
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import (
    environment,
    failover,
    fencing,
    platforms,
    ports,
    promotion,
    recovery,
    rights,
    servers,
    snapshot_source,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._server import plan, restart, settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._summary import SiteRun, summarize_site


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "addition_errors": servers.addition_errors,
            "ca_step_errors": make_jinja_filter(rollover.CaRolloverStep, rollover.ca_step_errors),
            "ca_step_is_due": rollover.ca_step_is_due,
            "can_sign": rights.can_sign,
            "certificate_name_errors": names.certificate_name_errors,
            "closed_ports": ports.closed_ports,
            "dump_needs_adoption": rights.dump_needs_adoption,
            "duration_seconds": settings.duration_seconds,
            "environment_errors": make_jinja_filter(environment.EnvironmentPreflight, environment.environment_errors),
            "environment_summary": servers.environment_summary,
            "failover_plan": make_jinja_filter(failover.FailoverPreflight, failover.failover_plan),
            "fence_device": fencing.fence_device,
            "fence_errors": fencing.fence_errors,
            "fence_packages": fencing.fence_packages,
            "fence_status_input": fencing.fence_status_input,
            "install_plan": make_jinja_filter(plan.Installation, plan.install_plan),
            "kept_backups": master_backups.list_backups,
            "master_is_active": failover.master_is_active,
            "new_server_checks_rights": rights.new_server_checks_rights,
            "platform_errors": make_jinja_filter(platforms.HostPlatform, platforms.platform_errors),
            "platform_warnings": platforms.platform_warnings,
            "possible_signers": rights.possible_signers,
            "promotion_errors": make_jinja_filter(
                promotion.PromotionPreflight, promotion.promotion_errors, {"look": "info", "trial": "dry_run", "moved": "database_resource"}
            ),
            "recovery_errors": make_jinja_filter(recovery.RecoveryPreflight, recovery.recovery_errors),
            "removal_errors": servers.removal_errors,
            "restart_order": restart.restart_order,
            "rights_plan": rights.rights_plan,
            "secret_backups": recovery.secret_backups,
            "server_errors": make_jinja_filter(settings.ServerSettings, settings.server_errors),
            "server_keys_plan": make_jinja_filter(server_keys.FoundKeys, server_keys.plan_server_keys),
            "server_plan": make_jinja_filter(plan.Configuration, plan.server_plan),
            "server_states": servers.server_states,
            "server_steps": plan.server_steps,
            "server_to_ask": master_plan.server_to_ask,
            "site_summary": make_jinja_filter(SiteRun, summarize_site),
            "snapshot_choice": snapshot_source.snapshot_choice,
            "snapshot_faults": snapshot_source.snapshot_faults,
            "snapshot_recovery_id": snapshot_source.snapshot_recovery_id,
        }
