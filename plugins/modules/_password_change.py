#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carries out the steps of a change of password that concern Holdfast. It never reaches the target."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _password_change
short_description: "Private: one step of a change of password"
version_added: 0.3.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Only the role C(holdfast.sso.password) uses this module. It can change in any release.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
options:
  entry:
    description: The configuration, as C(APPLICATION/NAME).
    type: str
    required: true
  step:
    description:
      - V(plan) refuses what V(claim) would refuse, and changes nothing. In check mode, it reports the whole change.
      - V(claim) stages a value unless one is pending, claims it, and waits until a second host has it.
      - V(read) returns the values, so its task needs C(no_log).
    type: str
    choices: [plan, claim, read, activate, discard]
    required: true
  generate:
    description: The fields that get a new value, as in M(holdfast.sso.application_config).
    type: list
    elements: raw
    default: []
  accounts:
    description: The two accounts that alternate in O(account_field).
    type: list
    elements: str
    default: []
  account_field:
    description: The field with the name of the account.
    type: str
    default: user
  resume:
    description: Whether to take the pending value from another run.
    type: bool
    default: false
  discard:
    description: Whether this run will discard the pending value.
    type: bool
    default: false
  claim:
    description: What V(claim) has returned under this name.
    type: dict
"""

EXAMPLES = r"""
- name: Check the change
  holdfast.sso._password_change:
    entry: billing/db
    step: plan
    generate: [password]
"""

RETURN = r"""
summary:
  description: What has changed, or would.
  returned: except for V(read)
  type: str
"""

import typing as t
import uuid

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._store.generation import parse_generation_rules
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import list_environment_readers

SPEC: dict[str, t.Any] = {
    "entry": {"type": "str", "required": True},
    "step": {"type": "str", "choices": ["plan", "claim", "read", "activate", "discard"], "required": True},
    "generate": {"type": "list", "elements": "raw", "default": []},
    "accounts": {"type": "list", "elements": "str", "default": []},
    "account_field": {"type": "str", "default": "user"},
    "resume": {"type": "bool", "default": False},
    "discard": {"type": "bool", "default": False},
    "claim": {"type": "dict"},
}
# How long to wait for a snapshot on a second host, and for a standby to replace a lost master (seconds).
SECOND_HOST_TIMEOUT = 120.0
MASTER_TIMEOUT = 60.0
POLL_INTERVAL = 1.0
RESUME = "run this again with -e sso_resume=true"


def next_account(accounts: t.Sequence[str], field: str, values: t.Mapping[str, str]) -> str:
    if values.get(field) not in accounts:
        raise SsodError("invalid-value", f"the field {field} has none of the two sso_accounts", "correct sso_accounts or sso_account_field")
    return next(each for each in accounts if each != values[field])


class PasswordChange:
    def __init__(self, api: SsodClient, params: Fields, *, dry_run: bool) -> None:
        self._api = api
        self._params = params
        self._dry_run = dry_run
        self._entry = params["entry"]
        self._application, _slash, self._name = self._entry.partition("/")
        self._path = ("applications", self._application, "config", self._name)
        self._pending_path = (*self._path[:-1], f"{self._name}.next")
        self.changed = False

    def plan(self) -> Fields:
        current = self._api.get(*self._path, reveal="true")  # a disabled application must not be noticed after the target has changed
        pending = self._api.find(*self._path, "pending")
        application = self._api.get("applications", self._application)
        result = {"is_pending": pending is not None, "version": current["version"], "readers": [*application["users"], *application["administrators"]]}
        result["readers"] += self._list_administrators()
        if pending is None and self._params["discard"]:
            return {**result, "summary": f"{self._entry} has no pending value"}
        fields = self._claim(pending, current, dry_run=True)["fields"]
        grants = self._api.get("applications", self._application, "unit-credentials")["unit_credentials"]
        result["units"] = sorted({each["unit"] for each in grants if each["config"] == self._name and each["field"] in fields})
        self.changed = self._dry_run
        verb = "discard" if self._params["discard"] else "complete" if pending else "make"
        return {**result, "summary": f"this would {verb} a change of {', '.join(fields)} of {self._entry}"}

    def _list_administrators(self) -> list[str]:
        """They may read every application. An application's own administrator may not ask for them."""
        try:
            return list_environment_readers(self._api)
        except SsodRefusal as refusal:
            if refusal.problem != "forbidden":
                raise
            return []

    def claim(self) -> Fields:
        pending = self._api.find(*self._path, "pending")
        claimed = self._claim(pending, self._api.get(*self._path, **({"reveal": "true"} if self._params["accounts"] else {})), dry_run=self._dry_run)
        self.changed = True
        hosts = [] if self._params["discard"] or self._dry_run else self._wait_for_second_host()
        summary = f"{', '.join(claimed['fields'])} of {self._entry} is pending" + (f", and is also on {', '.join(hosts)}" if hosts else "")
        claim = {name: claimed[name] for name in ("run", "version", "base_version")}
        return {"claim": claim, "was_pending": pending is not None, "summary": summary}

    def _claim(self, pending: Fields | None, current: Fields, *, dry_run: bool) -> Fields:
        params, run = self._params, str(uuid.uuid4())
        if pending is None and not params["discard"]:
            field = params["account_field"]
            account = {field: next_account(params["accounts"], field, current["properties"])} if params["accounts"] else {}
            body = {"properties": account, "generate": parse_generation_rules(params["generate"]), "run": run}
            return {**self._api.post(*self._path, "stage", body=body, dry_run=dry_run), "run": run}
        if pending is not None and pending["base_version"] != current["version"] and not params["discard"]:
            raise SsodError(
                "version-conflict",
                f"{self._entry} is at version {current['version']}, and its pending value is for version {pending['base_version']}",
                "to discard it if the current value logs in, run this again with -e sso_discard=true -e sso_resume=true. If the target has the"
                f" pending value, run `ssoctl config activate {self._application} {self._name} --if-version {current['version']} --force`",
            )
        return {**self._api.post(*self._path, "claim", body={"run": run, "force": params["resume"]}, dry_run=dry_run), "run": run}

    def _wait_for_second_host(self) -> list[str]:
        for _attempt in poll(SECOND_HOST_TIMEOUT, POLL_INTERVAL):
            if (copies := self._api.get(*self._path, "pending", "copies"))["safe"]:
                return copies["hosts"]
        detail = f"no second host has the pending value of {self._entry}, so this run has not given it to the target"
        raise SsodError("no-second-host", detail, f"bring another server back, and {RESUME}", copies["reasons"])

    def read(self) -> Fields:
        """`wrong` is the pending value with another password. `hidden` are the values that no message may contain."""
        current = self._api.get(*self._path, reveal="true")
        hidden = [current["properties"][field] for field in current["masked"]]
        if self._params["claim"] is None:
            return {"current": current["properties"], "hidden": hidden}
        # Read first. If the claim still holds afterwards, these values are those that were claimed.
        pending = self._api.get(*self._pending_path, reveal="true")
        self._send("discard", dry_run=True)
        old, new = current["properties"], pending["properties"]
        secret = {*pending["masked"], *parse_generation_rules(self._params["generate"])}
        hidden += [value for each in (old, new) for field, value in each.items() if field in secret]
        wrong = {field: uuid.uuid4().hex if field in secret and value != old.get(field) else value for field, value in new.items()}
        return {"current": old, "pending": new, "wrong": wrong, "hidden": hidden}

    def _send(self, verb: str, *, dry_run: bool) -> Fields:
        return self._api.post(*self._path, verb, body={"run": self._params["claim"]["run"]}, dry_run=dry_run)

    def activate(self) -> Fields:
        """Logins fail until this is done, so outlast a takeover."""
        for _attempt in poll(MASTER_TIMEOUT, POLL_INTERVAL):
            try:
                version = self._activate()
            except SsodError as error:
                failure = error
                if isinstance(error, SsodRefusal) and error.status != 503:
                    break
                error.next_step = f"when Holdfast can write again, {RESUME}"
            else:
                self.changed = True
                return {"version": version, "summary": f"{self._entry} is at version {version}, which has logged in"}
        failure.detail = f"the target has the new value of {self._entry}, which is not current yet: {failure.detail}"
        raise failure

    def _activate(self) -> int:
        claim = self._params["claim"]
        try:
            return self._send("activate", dry_run=self._dry_run)["version"]
        except SsodRefusal as refusal:
            if refusal.problem != "pending-not-found":
                raise
            current, staged = (self._api.get(*path, "history")["versions"][0] for path in (self._path, self._pending_path))
            is_ours = staged["version"] == claim["version"]
            if is_ours and current["version"] == claim["base_version"] + 1 and "the target" in current["written"]["fields"]:
                return current["version"]  # an answer was lost, or a resumed run was faster
            if not is_ours or current["version"] != claim["base_version"] or staged["state"] != "deleted":
                refusal.next_step = f"it is version {claim['version']} of {self._entry}.next: see `ssoctl config history {self._application} {self._name}.next`"
                raise
        # Somebody has discarded the value while this run gave it to the target.
        self._api.post(*self._pending_path, "undelete", body={})
        self._api.post(*self._path, "claim", body={"run": claim["run"]})
        return self._send("activate", dry_run=False)["version"]

    def discard(self) -> Fields:
        self._send("discard", dry_run=self._dry_run)
        self.changed = True
        return {"summary": f"the current value of {self._entry} logs in, and the pending one is discarded"}


def main() -> None:
    module = SsoModule(SPEC)
    change = PasswordChange(module.api, module.params, dry_run=module.check_mode)
    with module.reporting_errors(lambda: {"changed": change.changed}):
        result = getattr(change, module.params["step"])()
        hide_in_output(result.get("hidden", ()))
        module.exit_json(changed=change.changed, **result)


if __name__ == "__main__":
    main()
