#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the store through its history: rolls back, undeletes or destroys. It never sees a value."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: history
short_description: Roll back, undelete or destroy old versions
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Brings back an earlier state of a configuration, a mapping or a whole application, or destroys old versions.
  - The task is about one entry if you give O(config) or O(principal), and otherwise about the whole application.
  - A rollback makes new versions, so you can undo it with another rollback. The module shows the names of fields, but no values.
  - A mapping that its own user has disabled or deleted stays disabled until this user enables it.
  - A rollback gives no right back that was taken away since. It skips such a right, and names the command that gives it.
  - If a part of an application cannot come back, the module brings back the rest. Then the task fails and lists these parts in
    RV(ignore:conditions), in check mode too.
  - C(docs/guide/history.md) explains what the history keeps, and who may use it.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  application:
    description:
      - The application's name.
    type: str
    required: true
  config:
    description:
      - The name of a configuration.
    type: str
  principal:
    description:
      - The principal of a mapping, such as C(user:alice).
    type: str
  state:
    description:
      - V(rolled_back) gives an entry the values of O(to_version), or brings the application back to O(to_time).
      - V(undeleted) brings back a deleted entry, or a deleted application with its data. If it is not deleted, nothing changes. It fails for an
        application that was created again after its deletion.
      - V(destroyed) removes the O(versions) of an entry for good. Older backups and dumps still contain them.
    type: str
    choices: [rolled_back, undeleted, destroyed]
    required: true
  to_version:
    description:
      - The version to which an entry is rolled back. It has no default, because "the version before" would change with each run.
    type: int
  to_time:
    description:
      - The time to which the application is rolled back, with a time zone, such as C(2026-11-23T12:00:00Z).
      - The rollback covers the application's definition and its entries. It deletes the entries that were created after this time.
    type: str
  versions:
    description:
      - The versions to destroy. The current version is refused, so first write the new values or delete the entry.
      - The task fails if another old version has one of their masked values, unless that value is still current. Name that version too.
    type: list
    elements: int
seealso:
  - module: holdfast.sso.history_info
  - module: holdfast.sso.application
"""

EXAMPLES = r"""
- name: The gateway has the values of version 3 again
  holdfast.sso.history:
    application: payroll
    config: gateway
    state: rolled_back
    to_version: 3
  become: true

- name: Alice has her deleted account again
  holdfast.sso.history:
    application: tax-office
    principal: user:alice
    state: undeleted
  become: true

- name: The application is as it was before the bad playbook run
  holdfast.sso.history:
    application: payroll
    state: rolled_back
    to_time: "{{ bad_run_began }}"  # such as "2026-11-23T12:00:00Z"
  become: true

- name: The versions with the leaked password are gone
  holdfast.sso.history:
    application: payroll
    config: gateway
    state: destroyed
    versions: [1, 2]
  become: true
"""

RETURN = r"""
changes:
  description: What has changed, in sentences. In check mode, what would change. A task that fails lists what it has changed before.
  returned: always
  type: list
  elements: str
  sample: ["configuration gateway is rolled back to version 3: password"]
same_values:
  description:
    - The other versions of the configuration or mapping that share a masked value with a version that this run destroys. That value is still
      current. If it has leaked, change it. The module also warns about them.
  returned: success, with O(state=destroyed)
  type: list
  elements: int
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._store.history import ENTRY_OPTIONS, entry_path

SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    **ENTRY_OPTIONS,
    "state": {"type": "str", "choices": ["rolled_back", "undeleted", "destroyed"], "required": True},
    "to_version": {"type": "int"},
    "to_time": {"type": "str"},
    "versions": {"type": "list", "elements": "int"},
}
NOUNS = {"config": "configuration"}


def option_errors(params: t.Mapping[str, t.Any]) -> list[str]:
    """An option that does not apply is an error. Otherwise, a forgotten `config` could roll back a whole application."""
    state, is_entry = params["state"], entry_path(params) is not None
    if state == "destroyed" and not is_entry:
        return ["state destroyed needs config or principal"]
    needed = {"rolled_back": "to_version" if is_entry else "to_time", "destroyed": "versions"}.get(state)
    task = f"state {state} of {'an entry' if is_entry else 'a whole application'}"
    errors = [f"{task} needs {needed}"] if needed and params[needed] is None else []
    return errors + [f"{task} takes no {name}" for name in ("to_version", "to_time", "versions") if name != needed and params[name] is not None]


def describe_entry(entry: t.Mapping[str, t.Any]) -> str:
    """What happens to an entry. The sentence has no new version number, so that it is the same in check mode."""
    subject = f"{NOUNS.get(entry['kind'], entry['kind'])} {entry['name']}"
    if entry["action"] == "skip":
        return f"{subject}: {entry['problem']}"
    if entry["action"] == "delete":
        return f"{subject} is deleted"
    verb = "undeleted as" if entry["action"] == "undelete" else "rolled back to"
    return f"{subject} is {verb} version {entry['restored']}" + (f": {', '.join(entry['fields'])}" if entry["fields"] else "")


class HistoryChange:
    """Sends the requests, and collects what they have changed. The daemon decides what to change, because only it can compare values."""

    def __init__(self, api: SsodClient, warn: t.Callable[[str], None], dry_run: bool) -> None:
        self._api = api
        self._warn = warn
        self._dry_run = dry_run
        self._skipped: list[str] = []
        self.changes: list[str] = []

    def progress(self) -> Fields:
        return {"changed": bool(self.changes), "changes": self.changes}

    def run(self, params: t.Mapping[str, t.Any]) -> Fields:
        """Returns further fields of the result."""
        path, state = entry_path(params), params["state"]
        if path is None and state == "undeleted":
            self._restore_application(params["application"], "undelete", {})
        elif path is None:
            self._restore_application(params["application"], "rollback", {"to": params["to_time"]})
        elif state == "undeleted":
            self._record(self._api.post(*path, "undelete", body={}, dry_run=self._dry_run))
        elif state == "rolled_back":
            self._record(self._api.post(*path, "rollback", body={"to": params["to_version"]}, dry_run=self._dry_run))
        else:
            return {"same_values": self._destroy(path, params["versions"])}
        return {}

    def _record(self, entry: t.Mapping[str, t.Any]) -> None:
        if entry["action"] != "none":
            (self._skipped if entry["action"] == "skip" else self.changes).append(describe_entry(entry))
        if entry.get("warning"):
            self._warn(f"{entry['name']}: {entry['warning']}")
        if entry["left_out"]:
            self._warn(f"{entry['name']} does not get these values back, because the application lacks their fields: {', '.join(entry['left_out'])}")

    def _restore_application(self, name: str, verb: str, body: Fields) -> None:
        position: Fields = {}
        while True:
            page = self._api.post("applications", name, verb, body={**body, **position}, dry_run=self._dry_run)
            self.changes += page["changes"]
            self._skipped += page["problems"]
            for entry in page["entries"]:
                self._record(entry)
            if page["next"] is None:
                break
            position = {"after": page["next"]}
        if self._skipped:
            raise SsodError(
                "rollback-incomplete",
                f"these parts of application {name} cannot be brought back",
                "write them by hand. `changes` lists the rest, which " + ("would be brought back" if self._dry_run else "was brought back"),
                self._skipped,
            )

    def _destroy(self, path: t.Sequence[str], versions: list[int]) -> list[int]:
        answer = self._api.post(*path, "destroy", body={"versions": versions}, dry_run=self._dry_run)
        self.changes += [f"version {number} of {path[-1]} is destroyed" for number in answer["destroyed"]]
        for name, numbers in ((path[-1], answer["same_values"]), (f"{path[-1]}.next", answer.get("same_pending_values"))):
            if numbers:
                self._warn(f"these versions of {name} have one of the destroyed masked values too: {', '.join(map(str, numbers))}")
        return answer["same_values"]


def main() -> None:
    module = SsoModule(SPEC, returns="changes", mutually_exclusive=[tuple(ENTRY_OPTIONS)])
    change = HistoryChange(module.api, module.warn, module.check_mode)
    with module.reporting_errors(change.progress):
        errors = option_errors(module.params)
        if errors:
            raise SsodError("invalid-value", "the options do not fit together", "correct them; nothing was sent", errors)
        extra = change.run(module.params)
        module.exit_with_diff(ChangePlan(bool(change.changes)), {"changes": []}, {"changes": change.changes}, change.changes, **extra)


if __name__ == "__main__":
    main()
