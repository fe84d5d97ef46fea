# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what a promotion must do, and lists the reasons against it."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import candidate_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import PromotionPreflight, promotion_errors

Fields = t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class PromotionPlan:
    """The promotion of `host`. `info` is its answer from before, like the `epoch`, the `key_id` and the `old_master`.

    PromotionPreflight describes the fields that it has too.
    """

    host: str
    info: Fields
    epoch: int
    key_id: str
    old_master: str
    is_cluster: bool
    is_done: bool
    is_listed: bool
    becomes_standby: bool
    needs_restart: bool
    has_working_master: bool
    needs_restore: bool
    missing_key_ids: list[str]
    # The host is a standby, and the inventory lists it as a plain server.
    stays_standby: bool
    # The host gets the backup, unless `becomes_standby` has brought it already.
    restores_backup: bool
    # Whether the run changes anything before the old master steps down.
    needs_preparation: bool
    steps_down: bool
    # The resource that a cluster must move. The master follows the database.
    resource: str

    @classmethod
    def from_result(cls, result: Fields) -> t.Self:
        """`result` is that of the task that has made the plan."""
        return cls(**{each.name: result[each.name] for each in dataclasses.fields(cls)})

    @property
    def other_master(self) -> str:
        return self.old_master if self.old_master != self.host else ""

    @property
    def was_plain(self) -> bool:
        return self.becomes_standby or not self.is_listed

    @property
    def needs_backup(self) -> bool:
        return self.becomes_standby or self.needs_restore or bool(self.missing_key_ids)

    @property
    def can_predict_activation(self) -> bool:
        """Check mode has not prepared the host, so ssod would refuse the activation."""
        return self.is_done or not (self.is_cluster or self.needs_restore or self.needs_restart)


def plan_promotion(promotion: PromotionPreflight, *, check_mode: bool) -> PromotionPlan:
    environment = promotion.environment
    old_master = environment.get("master") or ""
    is_other_server = old_master != promotion.host and old_master in promotion.groups.get("sso_servers", ())
    stays_standby = not (promotion.is_listed or promotion.needs_restart or promotion.is_cluster)
    if promotion.needs_restore:
        restores_backup = not promotion.becomes_standby
    else:
        restores_backup = bool(promotion.missing_key_ids) and not (check_mode and promotion.needs_restart)
    return PromotionPlan(
        host=promotion.host,
        info=promotion.info,
        epoch=environment.get("epoch", 0),
        key_id=environment.get("current_key_id") or "",
        old_master=old_master,
        is_cluster=promotion.is_cluster,
        is_done=promotion.is_done,
        is_listed=promotion.is_listed,
        becomes_standby=promotion.becomes_standby,
        needs_restart=promotion.needs_restart,
        has_working_master=promotion.has_working_master,
        needs_restore=promotion.needs_restore,
        missing_key_ids=promotion.missing_key_ids,
        stays_standby=stays_standby,
        restores_backup=restores_backup,
        needs_preparation=promotion.becomes_standby or stays_standby or restores_backup or promotion.is_cluster,
        steps_down=is_other_server and not promotion.is_cluster and master_is_active(environment),
        resource=promotion.database_resource if promotion.topology == "database_cluster" else "sso-master-clone",
    )


def must_test_activation(promotion: PromotionPreflight, plan: PromotionPlan, *, activates: bool) -> bool:
    """The activation refuses for the same reasons as its test. So the test is needed only if the run changes something earlier, or ends earlier."""
    if not promotion.server or plan.is_done:
        return False
    if plan.is_cluster:  # it decides by itself whether it can promote a server that has the secret
        return plan.needs_restore
    return not activates or plan.needs_preparation or plan.steps_down or bool(promotion_errors(promotion))


def list_refusals(promotion: PromotionPreflight, backup: Fields, backup_dir: str) -> list[str]:
    """Every reason against the promotion. `backup` is the one that the host would get."""
    if promotion.is_done:
        promotion = dataclasses.replace(promotion, obstacles=())
    if promotion.needs_restore:
        errors = candidate_errors(host=promotion.host, key_id=promotion.environment["current_key_id"], backup=backup, directory=backup_dir)
        promotion = dataclasses.replace(promotion, restore=errors)
    return promotion_errors(promotion)
