# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of the master from one server, looks for its backup on the control node, and returns the plan of the role master."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.action._tls_files import make_script
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import SNAPSHOT_KEY
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import backup_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_folder import (
    PROTECTION_SPEC,
    read_backup_settings,
    read_folder_backup,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import find_backup
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import HEADING, shared_folder_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import INCIDENT_PLAYBOOKS, judge_folder
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import parse_host_contents
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import (
    MasterPlan,
    MasterRun,
    master_errors,
    plan_master,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import list_attached
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

SPEC: dict[str, t.Any] = {
    "purpose": {"type": "str", "choices": ["site", "backup", "rotate", "passphrase"], "required": True},
    "environment": {"type": "str", "required": True},
    "first_master": {"type": "str", "required": True},
    "is_cluster": {"type": "bool", "default": False},
    "must_be_master": {"type": "bool", "default": False},
    "predicted_snapshots": {"type": "bool"},
    "backup_dir": {"type": "path", "required": True},
    "passphrase_file": {"type": "path", "required": True},
    **PROTECTION_SPEC,
    "has_new_passphrase": {"type": "bool", "default": False},
    "backup_on_host": {"type": "str", "default": ""},
    "control_node": {"type": "dict", "default": {}},
    "caller": {"type": "str"},
}
RUN_OPTIONS = ("purpose", "environment", "first_master", "is_cluster", "must_be_master", "predicted_snapshots")
# Each purpose is judged as this playbook, unless it is a step of an incident. No rotation works without its backup.
PLAYBOOKS = {"site": "site", "backup": "backup_secret", "rotate": "rotate_secret", "passphrase": "change_passphrase"}
REFUSED_STEPS = {
    "site": "no backup was made",
    "backup": "no backup was made",
    "rotate": "the master secret was NOT rotated",
    "passphrase": "the passphrase was not changed",
}
NO_HISTORY = {"history": "", "history_takers": [], "is_new_period": False, "lacks_newest_backup": False, "notes": []}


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


class ActionModule(ShellAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        task_vars = task_vars or {}
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        try:
            state: dict[str, t.Any] = self._execute_module("holdfast.sso.master_state_info", {"caller": options["caller"]}, task_vars=task_vars)
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        if state.get("failed"):
            return state
        run = MasterRun(
            asked=self._task.delegate_to or task_vars["inventory_hostname"],
            servers=task_vars["groups"]["sso_servers"],
            play_hosts=task_vars["ansible_play_hosts_all"],
            remaining_hosts=task_vars["ansible_play_hosts"],
            check_mode=self._task.check_mode,
            **_describe_servers(task_vars),
            **{name: options[name] for name in RUN_OPTIONS},
        )
        backup = read_backup_settings(options)
        if errors := master_errors(run, state, backup):
            return refusal(errors)
        # The first play cannot know the id if the servers are new and the database is external. A team's own playbook has no such play.
        is_incident = options["control_node"].get("playbook") in INCIDENT_PLAYBOOKS
        if not is_incident and (errors := shared_folder_errors(options["backup_dir"], [state["environment"]["id"]])):
            return refusal(errors, f"{HEADING}, so {REFUSED_STEPS[run.purpose]}")
        recorded = (state["secret"] or {}).get("backup")
        kept = find_backup(options["backup_dir"], recorded["key_id"], recorded["sha256"], backup.recipients) if recorded else None
        plan = plan_master(run, state, backup, kept)
        has_backups = plan.is_available and state["secret"] is not None
        compared = self._compare_with_history(options, plan, state["environment"]["id"]) if has_backups else NO_HISTORY
        if compared.get("failed"):
            return compared
        result: dict[str, t.Any] = dataclasses.asdict(plan) | compared
        # Shares and the key for snapshots are made only together with a backup.
        makes_backup = result["needs_backup"] or run.purpose in ("rotate", "passphrase") or (run.purpose == "backup" and result["needs_shares"])
        if (plan.needs_secret or makes_backup) and (errors := lasting_errors([LastingFile("the backup of the master secret", options["backup_dir"])])):
            return refusal(errors)
        # The first play of a playbook has warned already, before this run could make a passphrase.
        warnings = [*(state.get("warnings") or []), *result["notes"], *([] if options["control_node"] else backup.warnings)]
        # The facts have the host's Python, if Ansible has just found it.
        return {"changed": False, "ansible_facts": state.get("ansible_facts", {}), "warnings": warnings, **result}

    def _compare_with_history(self, options: t.Mapping[str, t.Any], plan: MasterPlan, environment_id: str) -> dict[str, t.Any]:
        """The results that depend on the history of the backups, or a refusal.

        The first play of a playbook has compared the folder too. But it may not have asked the master, and a team's own playbook has no
        such play.
        """
        first_play, purpose = options["control_node"], options["purpose"]
        on_master = parse_host_contents(self.run_script(make_script(backup_history.host_paths(options["backup_on_host"]))))
        own = backup_history.read_folder_sources(options["backup_dir"])
        seen = backup_history.parse_history(first_play.get("history", "").encode())
        history = backup_history.merge_history([*backup_history.parse_host_sources(on_master), *filter(None, [seen]), *own], environment_id)
        may_back_up = purpose != "site" or plan.needs_backup
        must_test = may_back_up or not first_play.get("history")
        folder = read_folder_backup(ControlNodeFiles(AnsibleVault(self._loader)), options, own, must_test=must_test, is_new=options["has_new_passphrase"])
        is_incident = first_play.get("playbook") in INCIDENT_PLAYBOOKS and purpose != "rotate"
        verdict = judge_folder(first_play["playbook"] if is_incident else PLAYBOOKS[purpose], backup=folder, history=history)
        if verdict.refusals:
            return refusal(verdict.refusals, f"{verdict.heading}, so {REFUSED_STEPS[purpose]}")
        if purpose == "passphrase" and history and history[-1].recipients:
            return refusal(["the backups have recipients or shares, and this inventory names none: update it (docs/operations/backups.md)"])
        if verdict.notes:
            skipped = dict.fromkeys(("needs_backup", "needs_shares", "needs_snapshot_key_copies"), False)
            return {**NO_HISTORY, **skipped, "notes": verdict.notes, "kept_backup": None}
        text = backup_history.format_history(environment_id, history)
        holders = set(first_play.get("history_holders", ())) if first_play.get("history") == text else set()
        if on_master.get(backup_history.PATH_ON_SERVERS) == text.strip().encode():
            holders.update([plan.master] if first_play else plan.history_keepers)
        is_new_period = bool(history) and may_back_up and not folder.matches(history[-1])
        return {
            **NO_HISTORY,
            "history": text,
            "history_takers": [name for name in plan.history_keepers if name not in holders],
            "is_new_period": is_new_period,
            "lacks_newest_backup": bool(history) and not folder.has_backup_of(history[-1]),
            "needs_backup": plan.needs_backup or is_new_period,
        }
