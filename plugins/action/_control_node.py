# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Admits a run that changes an environment: this control node must have the environment's newest files, keep new ones, and get the lock.

It judges the results of _host_trust, which each host has in `__sso_trust`. plugin_utils/_folder/admission.py decides, and describes the result.

Options:
  sampled  For status.yml, the results of _host_trust on some hosts. The task then returns only `notes`.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admission import admit_run
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict, as_list


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"sampled": {"type": "list", "elements": "dict"}}

    def act(self, options: Result) -> Result:
        if options["sampled"] is not None:
            results = {each["host"]: each for each in options["sampled"] if "host" in each}
            return admit_run(self._describe_run() | {"playbook": "status"}, self.files, results)
        results = self._collect_results()
        if errors := [error for each in results.values() for error in each.get("errors", ())]:
            return refusal(errors)
        members = [*self.group("sso_servers"), *self.group("sso_database")]
        run = self._describe_run() | {
            "playbook": self.variable("_sso_playbook", "control_node"),
            "earlier": self.first_play,
            "removed_host": self.variable("sso_removed_server"),
            "watching": [name for name in self.group("sso_monitoring") if name not in members],
            "first": self.group("sso_database") or self.group("sso_master") or self.group("sso_servers")[:1],
            "needs_passphrase": any(each.get("needs_passphrase") for each in results.values()),
            "is_new": self.is_true("sso_environment_is_new"),
            "may_replace_passphrase": self.is_true("sso_backup_new_passphrase"),
            "makes_backup": self.is_true("sso_makes_backup", default=True),
            "always_writes": self.variable("_sso_always_writes", []),
            "check_mode": self._task.check_mode,
        }
        if not (admitted := admit_run(run, self.files, results)).get("failed"):
            self.register_host_variables({"__sso_control_node": admitted})  # with `register`, a skipped import would overwrite it
        return admitted

    def _describe_run(self) -> Result:
        return self.describe_folder() | {
            "uses_ca": self.uses_ca,
            "backup_dir": self.backup_dir,
            "passphrase_file": self.passphrase_file or None,
            "recipients": [str(each) for each in as_list(self.variable("sso_backup_recipients"))],
            "shares": as_dict(self.variable("sso_backup_shares")),
            "reused": [str(each) for each in as_list(self.variable("sso_backup_reuse_retired"))],
        }

    def _collect_results(self) -> dict[str, Result]:
        """With --limit, all hosts of the run may be new, although the environment exists. Only then do the other hosts count."""
        own: dict[str, Result] = {}
        others: dict[str, Result] = {}
        for name in self.variables["ansible_play_hosts_all"]:
            registered = self.variables["hostvars"][name].get("__sso_trust") or {}
            own[name], *asked = registered.get("results") or [registered]
            others |= {each["host"]: each for each in asked if "host" in each}
        own = {name: each for name, each in own.items() if each}  # a host that has failed in an earlier play has no result
        return own if any(each.get("is_enough") for each in own.values()) else own | others
