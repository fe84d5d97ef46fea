# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether promote_master.yml may start, and what it must do.

ssod decides whether a server is fit to be the master. This file adds what only the control node knows: the inventory, the cluster and the
backups. To add a condition, see CONTRIBUTING.md.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import (
    STANDBY_TOPOLOGY,
    Groups,
    ServerInfo,
    candidate_hosts,
)


@dataclasses.dataclass(frozen=True)
class PromotionPreflight:
    """The arguments of the filter promotion_errors. plugins/filter/promotion_errors.yml describes them."""

    host: str
    groups: Groups
    look: ServerInfo
    trial: t.Mapping[str, t.Any] | None = None
    topology: str = STANDBY_TOPOLOGY
    database: str = "postgresql"
    moved: str = ""
    cluster: str = ""
    restore: t.Sequence[str] = ()
    expected_epoch: str | int | None = None

    @property
    def environment(self) -> t.Mapping[str, t.Any]:
        return self.look.get("environment") or {}

    @property
    def server(self) -> t.Mapping[str, t.Any]:
        return self.look.get("server") or {}

    @property
    def other_candidates_text(self) -> str:
        """The other hosts that can be the master, for messages."""
        return ", ".join(sorted(name for name in candidate_hosts(self.groups, self.topology) if name != self.host)) or "none"

    @property
    def is_already_master(self) -> bool:
        return self.environment.get("master") == self.host and self.server.get("mastership") == "active"

    @property
    def needs_restore(self) -> bool:
        """Whether the host lacks the secret that the database names as current."""
        key_id = self.environment.get("current_key_id")
        return bool(key_id) and not self.is_already_master and key_id not in (self.server.get("held_key_ids") or ())


def plan_promotion(promotion: PromotionPreflight) -> dict[str, t.Any]:
    """What the run must do, according to the candidate's answer. The `epoch`, the `key_id` and the `old_master` are those from before."""
    environment = promotion.environment
    old_master = environment.get("master") or ""
    is_other_server = old_master != promotion.host and old_master in promotion.groups.get("sso_servers", ())
    return {
        "answers": bool(promotion.server),
        "epoch": environment.get("epoch"),
        "key_id": environment.get("current_key_id") or "",
        "old_master": old_master,
        "old_master_acts": is_other_server and master_is_active(environment),
        "is_done": promotion.is_already_master,
        "needs_restore": promotion.needs_restore,
        # The resource that the cluster must move. The master follows the database.
        "resource": promotion.moved if promotion.topology == "database_cluster" else "sso-master-clone",
    }


def promotion_errors(promotion: PromotionPreflight) -> list[str]:
    """Every reason against making this host the master. Empty if the promotion may start."""
    host, alternatives = promotion.host, promotion.other_candidates_text
    if not host:
        return [f"sso_new_master is not set: name the new master with -e sso_new_master=HOST; it can be {alternatives}"]
    if host not in promotion.groups.get("sso_servers", ()):
        return [f"sso_new_master is {host}, which is not in group sso_servers: name one of {alternatives}"]
    if not promotion.server:
        reason = promotion.look.get("msg") or "no reason is known"
        return [f"{host} does not answer: {reason}. Others that can be the master: {alternatives}", *_cluster_promotion_errors(promotion)]
    return [error for check in PROMOTION_CHECKS for error in check(promotion)]


def _cluster_promotion_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    host = promotion.host
    if promotion.topology == STANDBY_TOPOLOGY:
        return
    if host not in candidate_hosts(promotion.groups, promotion.topology):
        yield f"{host} is not a member of the cluster, which chooses the master: choose one of {promotion.other_candidates_text}"
    if promotion.topology == "database_cluster" and promotion.database == "external" and not promotion.is_already_master:
        yield (
            "the master follows a database cluster that others run: move its primary, and the master follows"
            f" (crm_resource --move --promoted --resource {promotion.moved} --node {host})"
        )
    if promotion.server.get("unfit") and not promotion.needs_restore:
        yield f"{host} is not fit to be the master: {'; '.join(promotion.server['unfit'])}"
    if promotion.server and not _is_online_with_quorum(promotion.cluster):
        yield f"{host} is not online in a cluster with quorum, so the cluster cannot move the master there: see crm_mon --one-shot on it"


def _is_online_with_quorum(output: str) -> bool:
    """`output` comes from tasks/promote/preflight.yml: the XML of crm_mon and, in the last line, the cluster's name for the host."""
    return 'with_quorum="true"' in output and output.splitlines()[-1] in re.findall(r'<node name="([^"]+)"[^>]* online="true"', output)


def _unreachable_database_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    database = promotion.look["database"]
    if not database["reachable"]:
        yield f"the SSO database cannot be reached from {promotion.host}: {database.get('detail') or 'no detail'}"


def _secret_restore_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    if promotion.needs_restore:
        if not promotion.server["may_become_master"]:
            yield f"{promotion.host} may not become master: put it into group sso_standbys and run site.yml, or choose a standby"
        yield from promotion.restore


def _unexpected_epoch_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    expected = None if promotion.expected_epoch in (None, "") else int(promotion.expected_epoch)
    epoch = promotion.environment.get("epoch", expected)
    if expected not in (None, epoch) and not promotion.is_already_master:
        yield (
            f"this promotion was for epoch {expected}, and the environment is at epoch {epoch}:"
            f" somebody has made another server the master meanwhile ({promotion.environment.get('master') or 'none'})"
        )


def _promotion_dry_run_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    dry_run = promotion.trial or {}
    # An older ssod does not support this test before a restore. The test is repeated after the restore.
    if dry_run.get("problem", "malformed-request") != "malformed-request":
        yield from dry_run.get("conditions") or [dry_run["msg"]]


# The conditions for a host that answers, in the order of their messages.
PROMOTION_CHECKS = (_cluster_promotion_errors, _unreachable_database_errors, _secret_restore_errors, _unexpected_epoch_errors, _promotion_dry_run_errors)
