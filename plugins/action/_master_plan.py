# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of the master from one server, and returns the `MasterPlan` of plugin_utils/_master/plan.py, or refuses.

With `changes_state`, the servers must store a new state before a backup is made. It also sets `_sso_state_takers`.
The options are fields of `MasterRun`.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import SNAPSHOT_KEY
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.authorities import needs_change
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import choose_protection
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, edit_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import foreign_folder_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import job_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import MasterRun, master_errors, plan_master, unlisted_server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import list_attached

REFUSED_STEPS = {
    "site": "no backup was made",
    "backup": "no backup was made",
    "rotate": "the master secret was NOT rotated",
    "passphrase": "the passphrase was not changed",
}


def _describe_servers(task_vars: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """The fields of MasterRun that come from earlier tasks."""
    hostvars = {name: task_vars["hostvars"][name] for name in task_vars["ansible_play_hosts_all"]}
    infos = {name: variables.get("__sso_info") or {} for name, variables in hostvars.items()}
    is_settled = {name: variables.get("_sso_host", {}).get("is_settled") for name, variables in hostvars.items()}
    return {
        "silent": {name: info.get("msg", "") for name, info in infos.items() if "server" not in info},
        "attached": list_attached(infos=infos),
        "configured": [name for name in task_vars["ansible_play_hosts"] if hostvars[name].get("_sso_install")],
        "backup_files": [(info.get("environment") or {}).get("backup_file") for info in infos.values()],
        "snapshot_keys": {name: info["host"]["files"].get(SNAPSHOT_KEY) for name, info in infos.items() if is_settled[name] and "host" in info},
    }


class ActionModule(PkiAction):
    SPEC = {
        "purpose": {"type": "str", "choices": list(REFUSED_STEPS), "required": True},
        "first_master": {"type": "str", "required": True},
        "is_cluster": {"type": "bool", "default": False},
        "must_be_master": {"type": "bool", "default": False},
        "predicted_snapshots": {"type": "bool"},
    }

    def act(self, options: Result) -> Result:
        if (state := self.call("master_state_info")).get("failed"):
            return state
        run = MasterRun(
            asked=self.host,
            servers=self.group("sso_servers"),
            play_hosts=self.variables["ansible_play_hosts_all"],
            remaining_hosts=self.variables["ansible_play_hosts"],
            check_mode=self._task.check_mode,
            **_describe_servers(self.variables),
            **options,
        )
        refuse(master_errors(run, state), "refused")
        with edit_session(self.files) as session:
            return self._plan(session, run, state)

    def _plan(self, session: Session, run: MasterRun, state: Result) -> Result:
        heading, recorded = f"refused, so {REFUSED_STEPS[run.purpose]}", (state["secret"] or {}).get("backup")
        # New servers cannot tell beforehand whether an external database has the environment of this control node.
        if self.is_true("sso_servers_are_lost"):
            refuse(foreign_folder_errors(backup_dir=session.places.backup_dir, environment_id=state["environment"]["id"]), heading)
        playbook = "change_passphrase" if run.purpose == "passphrase" else session.playbook
        may_change = run.purpose == "backup" and playbook in ("backup_secret", "control_node")
        protection = choose_protection(session.state, self.wanted, has_passphrase=session.has_passphrase, playbook=playbook, may_change=may_change)
        refuse(protection.errors, heading)
        if run.purpose == "passphrase" or (protection.is_new and recorded):
            refuse([*unlisted_server_errors(run, state), *(session.missing_server_errors() if session.sealed else session.obstacles)], heading)
        refuse(job_errors("the shares") if protection.needs_shares else [], heading)
        session.backup_keepers = [each["name"] for each in state["servers"] or ()]
        record = session.find_backup(recorded["sha256"]) if recorded and not protection.is_new else None
        plan = plan_master(run, state, protection, session.use_backup(record, may_write=not run.check_mode) if record else None)
        has_takers = self.name_takers(session)
        changes_state = protection.is_new or bool(session.required) or needs_change(session, self.settings)
        return {**dataclasses.asdict(plan), "changes_state": changes_state, "changed": has_takers and run.check_mode}
