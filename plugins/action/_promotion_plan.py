# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the new master for its state, and returns the plan of its promotion, or every reason against it. It changes nothing.

Asks the server `sso_new_master` for its state. It fails with every reason against the promotion. It returns the fields of `PromotionPlan`
in `plugins/plugin_utils/_promotion/plan.py`, and the `backup` that the server would get.

Options:
  only_check  Whether no promotion follows in this run.
"""

from __future__ import annotations

import dataclasses
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import unpack_for_run
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import choose_backup
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import ASK_CLUSTER, PromotionPreflight
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan, list_refusals, must_test_activation, plan_promotion

REFUSED = "the promotion was refused, and nothing was changed"


class ActionModule(FolderAction):
    SPEC = {"only_check": {"type": "bool", "default": False}}

    def act(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        if errors := argument_errors("master", "promote", self.variables, self._templar.template):
            return refusal(errors, REFUSED)
        promotion = self._ask_candidate()
        began, plan = time.time(), plan_promotion(promotion, check_mode=self._task.check_mode)
        backup = self._choose_backup(plan) if plan.needs_backup else {}
        if promotion.server and plan.is_cluster:
            promotion = self._ask_cluster(promotion)
        if must_test_activation(promotion, plan, activates=not (self._task.check_mode or options["only_check"])):
            dry_run = self.call("master_server", check_mode=True, state="active", after_restore=plan.needs_restore)
            if dry_run.get("failed") and "problem" not in dry_run:
                return dry_run
            promotion = dataclasses.replace(promotion, dry_run=dry_run)
        if reasons := list_refusals(promotion, backup, self.places.backup_dir if backup else ""):
            return refusal(reasons, REFUSED)
        play_hosts = self.variables["ansible_play_hosts"]
        return {
            **dataclasses.asdict(plan),
            "began": began,
            "backup": backup,
            "old_operator": self.operator_of(plan.old_master) if plan.steps_down else "",
            # A plain server needs its own variables to become a standby.
            "preparing_host": plan.host if plan.host in play_hosts else play_hosts[0],
            "cluster": _describe_move(promotion) if plan.is_cluster else {},
        }

    def _ask_candidate(self) -> PromotionPreflight:
        """Ask only the new master, so that a frozen server does not delay the promotion. The test at the end asks the others too."""
        host, groups = self.variable("sso_new_master", ""), self.variables["groups"]
        promotion = PromotionPreflight(
            host=host,
            groups=groups,
            # Check mode has no test at the end.
            info=self.ask("server_info", everywhere=self._task.check_mode) if host in groups.get("sso_servers", ()) else {},
            topology=self.variable("sso_topology"),
            database=self.variable("sso_database_engine", "postgresql"),
            database_resource=str(self.variable("sso_cluster_database_resource")),
            expected_epoch=self.variable("sso_expected_epoch"),
            hostvars=self.variables["hostvars"],
            is_left_out=host not in self.variables["ansible_play_hosts_all"],
        )
        may_get_keyring_from_master = promotion.becomes_standby and promotion.server.get("state") == "attached"
        if may_get_keyring_from_master and not self._task.check_mode and "server" in (info := self.ask("server_info", everywhere=True)):
            return dataclasses.replace(promotion, info=info)
        return promotion

    def _choose_backup(self, plan: PromotionPlan) -> Result:
        """The new master has a copy of the present backup, so the control node needs none."""
        unpack_for_run(self.files, [self.run_script(f"cat {directory.DIRECTORY}/{directory.BACKUP} || true")])
        return choose_backup(
            key_id=next(iter(plan.missing_key_ids), plan.key_id),
            directories=self.backup_dirs,
            file=full_path(self.variable("sso_restore_file")),
            protection=self.variable("sso_restore_protection", ""),
            choose_openers=self.choose_openers,
        )

    def _ask_cluster(self, promotion: PromotionPreflight) -> PromotionPreflight:
        promotion = dataclasses.replace(promotion, cluster=self.run_script(f"{ASK_CLUSTER} || true").strip())
        if promotion.host not in promotion.groups.get("sso_cluster", ()):
            return promotion
        answer = self.ask("_cluster_info", caller=None)
        obstacles = answer["member"]["obstacles"] if "member" in answer else [{"kind": "unknown", "text": answer["msg"]}]
        return dataclasses.replace(promotion, obstacles=obstacles)


def _describe_move(promotion: PromotionPreflight) -> dict[str, t.Any]:
    preference_ends, node = promotion.cluster.splitlines()[-2:]
    return {"node": node, "preference_ends": preference_ends, "is_moving": any(each["kind"] == "moving" for each in promotion.obstacles)}
