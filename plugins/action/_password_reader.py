# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a host that may read a password about its deliveries. It does not fail, because _password_progress judges all answers together.

Options:
  question  `other_account` waits until the host has left the account whose password changes. `fit` tests the pending value in each delivery.
            `delivered` waits until the host has the new value.

Result:
  status  The result of `ssoctl deliver status --json`.
  fit     The result of `ssoctl deliver check --pending`.
"""

from __future__ import annotations

import time
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import SSOCTL
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.password_action import PasswordAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password import delivery_problem, has_delivered

# How long the run waits for one command, for the account of one host, and for the deliveries of all hosts together.
COMMAND_SECONDS, ACCOUNT_SECONDS, DELIVERY_SECONDS = 300, 90, 120


class ActionModule(PasswordAction):
    SPEC = {"question": {"type": "str", "choices": ["other_account", "fit", "delivered"], "required": True}}

    def execute(self, options: Result) -> Result:
        entry, version = self.progress.entry, self.progress.version
        if options["question"] == "fit":
            fit = self._run_ssoctl("check", "--pending", entry)
            return {"fit": fit, "status": self._run_ssoctl("status", "--json") if fit.get("rc") == 0 else {}}
        if options["question"] == "other_account":
            return self._wait(ACCOUNT_SECONDS, lambda status: not delivery_problem(result=status, entry=entry, version=version))
        seconds = self.progress.finished_at + DELIVERY_SECONDS - time.time()
        return self._wait(seconds, lambda status: has_delivered(result=status, entry=entry, version=version))

    def _run_ssoctl(self, *arguments: str) -> Result:
        return self.try_command([SSOCTL, "deliver", *arguments], seconds=COMMAND_SECONDS)

    def _wait(self, seconds: float, is_done: t.Callable[[Result], bool]) -> Result:
        for _attempt in poll(seconds, 2):
            if "rc" not in (status := self._run_ssoctl("status", "--json")) or is_done(status):
                break
        return {"status": status}
