# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides and records for the role password. It connects to no host.

Options:
  step     `begin` checks the variables. `passed` and `failed` record an attempt. `forget` erases the values.
           `other_account`, `fit` and `delivered` judge the answers of _password_reader to that question.
  attempt  The name of the attempt.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.password_action import PasswordAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._store import password
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password_progress import Progress


class ActionModule(DecidingAction, PasswordAction):
    SPEC = {
        "step": {"type": "str", "choices": ["begin", "passed", "failed", "forget", "other_account", "fit", "delivered"], "required": True},
        "attempt": {"type": "str"},
    }

    def execute(self, options: Result) -> Result:
        match step := options["step"]:
            case "begin":
                return self._begin()
            case "passed" | "failed":
                self.record(self.progress, errors={**self.progress.errors, options["attempt"]: "" if step == "passed" else self._describe_failure()})
            case "forget":
                self.register_host_variables({"__sso_password_values": {}, "ansible_failed_result": {}})
            case _:
                return self._judge_readers(step, self.progress)
        return {}

    def _begin(self) -> Result:
        progress = Progress(
            entry=str(self.variable("sso_entry", "")),
            files={name: full_path(self.variable(name)) for name in ("sso_apply", "sso_test")},
            accounts=as_list(self.variable("sso_accounts")),
            unchecked=as_list(self.variable("sso_unchecked_hosts")),
            discards=self.is_true("sso_discard"),
            tests_current=self.is_true("sso_test_current"),
            check_mode=self._task.check_mode,
        )
        self.record(progress)
        generate, servers = as_list(self.variable("sso_generate")), self.variables["groups"].get("sso_servers", ())
        errors = password.variable_errors(entry=progress.entry, files=progress.files, generate=generate, accounts=progress.accounts, servers=servers)
        return self.judge(NOTHING_CHANGED, errors)

    def _describe_failure(self) -> str:
        task, hidden = self.variables["ansible_failed_task"], self.variables["__sso_password_values"]["hidden"]
        return password.describe_failure(task=task["name"] or task["action"], result=self.variables["ansible_failed_result"], hidden=hidden)

    def _judge_readers(self, question: str, progress: Progress) -> Result:
        entry, version = progress.entry, progress.version

        def collect(kind: str) -> list[Result]:
            results = self.variables["__sso_password_readers"].get("results", ())
            return [{password.HOST: each[password.HOST], "msg": each.get("msg"), **each.get(kind, {})} for each in results]

        statuses = collect("status")
        if question == "other_account":
            accepted = [*progress.unchecked, *progress.programs]
            return self.judge(NOTHING_CHANGED, password.delivery_errors(results=statuses, entry=entry, version=version, accepted=accepted))
        if question == "delivered":
            heading = f"the target and Holdfast have the new value of {entry}, but these hosts do not work with it"
            return self.judge(heading, **password.judge_deliveries(results=statuses, entry=entry, version=version))
        fit = password.judge_fit(results=collect("fit"), entry=entry)
        return self.judge(
            f"this run has not changed the target, because a host could not take the new value of {entry}. It stays pending",
            fit["errors"] + password.stopped_service_errors(results=statuses, entry=entry, accepted=progress.unchecked),
            fit["warnings"] + password.list_stuck_deliveries(results=statuses, entry=entry, version=version),
        )
