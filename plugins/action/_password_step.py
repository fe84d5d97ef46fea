# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carries out one step of the role password on the SSO server to which the task is delegated.

Options:
  step  `ask` returns the result of server_info, and `can_write`. The others are steps of the module _password_change.
"""

from __future__ import annotations

import time

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.action.server_info import add_slowness_warning
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory, old_folder, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import QUICK_SECONDS, login_seconds
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.password_action import PasswordAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import read_places
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._store import password
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password_progress import Progress


class ActionModule(PasswordAction):
    SPEC = {"step": {"type": "str", "choices": ["ask", "plan", "claim", "activate", "discard"], "required": True}}

    def execute(self, options: Result) -> Result:
        step, progress = options["step"], self.progress
        if step == "ask":
            return self._ask_server()
        if errors := password.server_errors(results=self.variables["__sso_password_servers"]["results"]):
            unfinished = f"the change of {progress.entry} is not complete. Logins may fail until you run this with -e sso_resume=true"
            return self.judge(f"no SSO server can write, and {unfinished if progress.claim else 'nothing was changed'}", errors)
        result = self.call(
            "_password_change",
            entry=progress.entry,
            step=step,
            generate=as_list(self.variable("sso_generate")),
            accounts=progress.accounts,
            account_field=self.variable("sso_account_field"),
            resume=self.is_true("sso_resume"),
            discard=progress.discards,
            claim=progress.claim or None,
        )
        if result.get("failed"):
            return result
        if step == "plan":
            return self._record_plan(progress, result) or result
        if step == "claim":
            self.record(progress, claim=result["claim"], was_pending=result["was_pending"])
        else:
            self.record(progress, version=result.get("version", progress.version), finished_at=time.time(), summary=result["summary"])
        return result

    def _ask_server(self) -> Result:
        if self._connection.transport == "ssh":  # a team's playbook may run this role, without playbooks/vars/connection.yml
            has_others = len(self.variables["groups"]["sso_servers"]) > 1
            self._connection.set_option("timeout", QUICK_SECONDS if has_others else login_seconds(self.host, self.variables["hostvars"]))
        began = time.monotonic()
        try:
            info = add_slowness_warning(self.ask("server_info", caller=None), time.monotonic() - began)
        except AnsibleError as error:
            info = {"msg": str(error)}
        return info | {"failed": False, "can_write": not password.server_problem(result=info)}

    def _record_plan(self, progress: Progress, plan: Result) -> Result:
        """Returns a refusal if the run cannot ask a reader that it must ask."""
        readers = password.find_readers(groups=self.variables["groups"], readers=plan["readers"], recorded=self._read_records())
        found = {name: plan[name] for name in ("is_pending", "version", "summary")}
        self.record(progress, hosts=readers["hosts"], programs=readers["programs"], **found)
        if progress.discards:
            return {}
        verdict = password.judge_readers(
            readers=readers, has_accounts=bool(progress.accounts), accepted=progress.unchecked, units=plan["units"], is_pending=plan["is_pending"]
        )
        return self.judge(NOTHING_CHANGED, **verdict)

    def _read_records(self) -> records.Records:
        """This playbook needs no admin key. The server could as well lie about the readers, so no signature is checked."""
        files, hostvars = directory.split_output(self.run_script(directory.READ_SCRIPT))[1], self.variables["hostvars"]
        places = read_places(self.variable, hostvars[self.variables["inventory_hostname"]], hostvars[self.host])
        return records.collect_records([*files.items(), *([] if directory.STATE in files else old_folder.read_records(places))], None)
