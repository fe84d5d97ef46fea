# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which steps a promotion has. A step is the name of a file in roles/master/tasks/promote."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import candidate_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import PromotionPreflight, promotion_errors

Fields = t.Mapping[str, t.Any]


def plan_promotion(*, request: Fields, hostvars: Fields, check_mode: bool, only_checks: bool) -> dict[str, t.Any]:
    """What the run must do, according to the candidate's answer. `request` has the fields of PromotionPreflight.

    The `epoch`, the `key_id` and the `old_master` are those from before the promotion. With `only_checks`, no activation follows.
    """
    promotion = PromotionPreflight(**request, hostvars=hostvars)
    environment = promotion.environment
    old_master = environment.get("master") or ""
    other_master = old_master if old_master != promotion.host else ""
    steps_down = not promotion.is_cluster and other_master in promotion.groups.get("sso_servers", ()) and master_is_active(environment)
    preparations = list_preparations(promotion, check_mode=check_mode)
    # The activation refuses for the same reasons as its test. So the test is needed only if the run may change something earlier, or end earlier.
    activates_first = not (preparations or steps_down or check_mode or only_checks or promotion_errors(promotion))
    return {
        "questions": list_questions(promotion, check_mode=check_mode, tests_activation=not (promotion.is_done or activates_first)),
        "preparations": preparations,
        "steps_down": steps_down,
        # Check mode has not prepared the candidate, so ssod would refuse the activation.
        "can_predict_activation": promotion.is_done or not (promotion.is_cluster or promotion.needs_restore or promotion.needs_restart),
        "epoch": environment.get("epoch"),
        "key_id": environment.get("current_key_id") or "",
        "old_master": old_master,
        "other_master": other_master,
        "is_cluster": promotion.is_cluster,
        "is_done": promotion.is_done,
        "is_listed": promotion.is_listed,
        "was_plain": promotion.becomes_standby or not promotion.is_listed,
        "becomes_standby": promotion.becomes_standby,
        "needs_restart": promotion.needs_restart,
        "has_working_master": promotion.has_working_master,
        "needs_restore": promotion.needs_restore,
        "missing_key_ids": promotion.missing_key_ids,
        # The resource that the cluster must move. The master follows the database.
        "resource": promotion.database_resource if promotion.topology == "database_cluster" else "sso-master-clone",
    }


@dataclasses.dataclass(frozen=True)
class Answers:
    """The `request` of the plan, and the results of its questions. The result of a question that was not asked is empty."""

    request: Fields
    hostvars: Fields
    dry_run: Fields
    cluster_state: Fields
    cluster_member: Fields
    backup: Fields
    backup_dir: str


def list_refusals(answers: Answers) -> list[str]:
    """Every reason against the promotion."""
    promotion = PromotionPreflight(**answers.request, hostvars=answers.hostvars, dry_run=answers.dry_run, cluster=answers.cluster_state.get("stdout", ""))
    if not promotion.is_done:
        promotion = dataclasses.replace(promotion, obstacles=answers.cluster_member.get("member", {}).get("obstacles", ()))
    if promotion.needs_restore:
        errors = candidate_errors(host=promotion.host, key_id=promotion.environment["current_key_id"], backup=answers.backup, directory=answers.backup_dir)
        promotion = dataclasses.replace(promotion, restore=errors)
    return promotion_errors(promotion)


def list_questions(promotion: PromotionPreflight, *, check_mode: bool, tests_activation: bool) -> list[str]:
    """The steps that come before the refusal. They change nothing."""
    steps = {
        # In check mode, the first answer has the other servers already.
        "ask_peers": promotion.becomes_standby and promotion.server.get("state") == "attached" and not check_mode,
        "choose_backup": promotion.becomes_standby or promotion.needs_restore or promotion.missing_key_ids,
        "ask_cluster": promotion.is_cluster,
        # A cluster decides by itself whether it can promote a server that has the secret.
        "test_activation": tests_activation and (promotion.needs_restore or not promotion.is_cluster),
    }
    return [name for name, is_due in steps.items() if is_due and promotion.server]


def list_preparations(promotion: PromotionPreflight, *, check_mode: bool) -> list[str]:
    """The steps between the refusal and the step-down of the old master."""
    steps = {
        "make_standby": promotion.becomes_standby,
        "keep_standby": not (promotion.is_listed or promotion.needs_restart or promotion.is_cluster),
        "restore_missing": promotion.missing_key_ids and not (check_mode and promotion.needs_restart),
        "restore_secret": promotion.needs_restore and not promotion.becomes_standby,
        "move": promotion.is_cluster,
    }
    return [name for name, is_due in steps.items() if is_due]
