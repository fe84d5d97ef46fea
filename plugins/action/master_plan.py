# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of the master from one server, looks for its backup on the control node, and returns the plan of the role master."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.job import lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.backups import find_backup, find_shares_recipient
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import BackupSettings, MasterRun, master_errors, plan_master
from ansible_collections.holdfast.sso.plugins.plugin_utils._refusal import refusal

SPEC: dict[str, t.Any] = {
    "purpose": {"type": "str", "choices": ["site", "backup", "rotate"], "required": True},
    "environment": {"type": "str", "required": True},
    "first_master": {"type": "str", "required": True},
    "is_cluster": {"type": "bool", "default": False},
    "must_be_master": {"type": "bool", "default": False},
    "silent": {"type": "dict", "default": {}},
    "configured": {"type": "list", "elements": "str", "default": []},
    "backup_files": {"type": "list", "elements": "str", "default": []},
    "predicted_snapshots": {"type": "bool"},
    "backup_dir": {"type": "path", "required": True},
    "passphrase_file": {"type": "path", "required": True},
    "may_replace_passphrase": {"type": "bool", "default": False},
    "recipients": {"type": "list", "elements": "str", "default": []},
    "shares": {"type": "dict", "default": {}},
    "caller": {"type": "str"},
}
RUN_OPTIONS = ("purpose", "environment", "first_master", "is_cluster", "must_be_master", "silent", "configured", "predicted_snapshots", "backup_files")


def read_backup_settings(options: t.Mapping[str, t.Any]) -> BackupSettings:
    return BackupSettings(
        passphrase_file=options["passphrase_file"],
        has_passphrase=os.path.isfile(options["passphrase_file"]),
        may_replace_passphrase=options["may_replace_passphrase"],
        own_recipients=options["recipients"],
        uses_shares=bool(options["shares"]),
        shares_recipient=find_shares_recipient(options["backup_dir"], options["shares"]) if options["shares"] else None,
    )


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        task_vars = task_vars or {}
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        try:
            state = self._execute_module("holdfast.sso.master_state_info", {"caller": options["caller"]}, task_vars=task_vars)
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
            **{name: options[name] for name in RUN_OPTIONS},
        )
        backup = read_backup_settings(options)
        if errors := master_errors(run, state, backup):
            return refusal(errors)
        recorded = (state["secret"] or {}).get("backup")
        kept = find_backup(options["backup_dir"], recorded["key_id"], recorded["sha256"], backup.recipients) if recorded else None
        plan = plan_master(run, state, backup, kept)
        # Shares and the key for snapshots are made only together with a backup.
        makes_backup = plan.needs_secret or plan.needs_backup or run.purpose == "rotate" or (run.purpose == "backup" and plan.needs_shares)
        if makes_backup and (errors := lasting_errors([LastingFile("the backup of the master secret", options["backup_dir"])])):
            return refusal(errors)
        # The facts have the host's Python, if Ansible has just found it.
        passed_on = {name: state[name] for name in ("ansible_facts", "warnings") if name in state}
        return {"changed": False, **passed_on, **dataclasses.asdict(plan)}
