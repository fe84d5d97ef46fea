#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages one configuration of an application. It shows the names of fields, but never their values."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: application_config
short_description: Manage a configuration of an application
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Creates, replaces or deletes one configuration of an affiliate application. Its values are encrypted under the master secret.
  - The server compares the values and returns the names of the changed fields. It never returns a value, not even in check mode.
  - If somebody else writes the same configuration at the same time, the task does not overwrite it. With O(merge), both changes are kept.
  - The task fails before it loses a value that may be in use, see O(data_loss).
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  application:
    description:
      - The application's name. In check mode the application need not exist, because an earlier task may create it.
    type: str
    required: true
  name:
    description:
      - The configuration's name.
    type: str
    required: true
  properties:
    description:
      - The fields and their values. Values are text or whole numbers.
      - Put numbers in quotes, because YAML reads C(0123) as 83. Read a file with C(rstrip=false), or the lookup removes its last line end.
        Encode a binary file with base64.
      - Without O(merge), give the whole configuration. A field that is neither here nor in O(generate) is removed.
      - With O(state=present), you need this option, O(ciphertexts), O(generate) or O(expires).
    type: dict
  generate:
    description:
      - Fields for which the server makes a random value, if they have none. Hosts that run the task at the same time all get the same value.
      - "Each item is the name of a field, which gets 32 letters and digits. Or it is a rule, such as C({name: pin, length: 6, characters: digits})."
      - C(characters) is V(alphanumeric), V(letters), V(digits) or V(printable). Name allowed symbols after a plus sign, as in
        C(alphanumeric+-_!). With V(hex) or V(base64), the value is a key, and C(length) counts its bytes.
      - The server refuses this for a deleted configuration that the history can bring back.
    type: list
    elements: raw
    version_added: 0.3.0
  expires:
    description:
      - When the values of fields expire. Give a date such as C(2027-06-30), which is in UTC, or a duration such as V(90d), or V(never).
      - A duration begins when the value is written, and each later value gets it too. A PEM certificate needs no date, because it has its own.
      - A field that is not named here keeps its date until it gets a new value. An expired value is still served.
    type: dict
    version_added: 0.3.0
  merge:
    description:
      - Whether the fields that the task does not name keep their values. They always do if the task has only O(generate) or O(expires).
    type: bool
    default: false
    version_added: 0.3.0
  update:
    description:
      - V(on_create) writes O(properties), O(ciphertexts) and O(expires) only if the configuration does not exist. So it keeps later changes and rollbacks.
      - O(generate) still fills a field that has no value.
    type: str
    choices: [always, on_create]
    default: always
    version_added: 0.3.0
  ciphertexts:
    description:
      - The same as O(properties), but with encrypted values from C(ssoctl export).
    type: dict
    version_added: 0.1.0
  state:
    description:
      - Whether the configuration exists. M(holdfast.sso.history) brings a deleted configuration back while the application's history keeps it.
    type: str
    choices: [present, absent]
    default: present
  data_loss:
    description:
      - What to do if the task would remove or empty a masked field, put a replaced password back, overwrite an activation or a rollback,
        generate a field that was removed, or delete a pending value or a configuration that a systemd unit loads.
      - The server knows the replaced passwords that are in the history. If the history has a destroyed version, or no longer shows the last
        change of the password, the task refuses every other password.
      - V(refuse) fails and names the fields, in check mode too. V(accept) makes the change.
    type: str
    choices: [refuse, accept]
    default: refuse
    version_added: 0.6.0
seealso:
  - module: holdfast.sso.application
  - module: holdfast.sso.application_config_info
"""

EXAMPLES = r"""
- name: The payroll application has a user and a random password for its database
  holdfast.sso.application_config:
    application: payroll
    name: db
    properties: {user: payroll}
    generate:
      - password
      - {name: session_key, characters: hex}
    expires: {password: 90d}
    merge: true
  become: true

- name: The payroll application has the first settings of the gateway, and people may change them later
  holdfast.sso.application_config:
    application: payroll
    name: gateway
    properties:
      host: gateway.example.com
      password: "{{ vault_gateway_password }}"
    update: on_create
  become: true
  no_log: true  # otherwise the setting display_args_to_stdout can print the password

- name: The payroll application has its SSH key, byte for byte
  holdfast.sso.application_config:
    application: payroll
    name: sftp
    properties:
      key: "{{ lookup('ansible.builtin.file', 'id_ed25519', rstrip=false) }}"
    merge: true
  become: true
  no_log: true

- name: The old configuration is deleted
  holdfast.sso.application_config:
    application: payroll
    name: gateway-2024
    state: absent
  become: true
"""

RETURN = r"""
config:
  description: The configuration, without values. In check mode, as it would be after the change.
  returned: success
  type: dict
  contains:
    application:
      description: The application's name.
      type: str
    name:
      description: The configuration's name.
      type: str
    state:
      description: V(present) or V(absent).
      type: str
    version:
      description: A number that rises with each change. Not returned for an absent configuration.
      type: int
    fields:
      description: The names of its fields. Not returned for an absent configuration.
      type: list
      elements: str
changes:
  description: The names of the fields that were C(added), C(changed) and C(removed). In check mode, what would change.
  returned: success
  type: dict
new_dates:
  description: The fields that keep their value, and get another date.
  returned: success
  type: list
  elements: str
  version_added: 0.3.0
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._store.generation import parse_generation_rules
from ansible_collections.holdfast.sso.plugins.module_utils._store.overwrites import (
    DATA_LOSS_OPTION,
    read_versions,
    require_no_deleted_password,
    require_no_loss,
)
from ansible_collections.holdfast.sso.plugins.module_utils._store.values import mark_changed_fields, secret_values_body

SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    "name": {"type": "str", "required": True},
    "properties": {"type": "dict", "no_log": True},
    "ciphertexts": {"type": "dict", "no_log": False},
    "generate": {"type": "list", "elements": "raw"},
    "expires": {"type": "dict"},
    "merge": {"type": "bool", "default": False},
    "update": {"type": "str", "choices": ["always", "on_create"], "default": "always"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "data_loss": DATA_LOSS_OPTION,
}
HOW_TO_KEEP_VALUES = "to keep a value, leave it out of the task and set merge: true, or set update: on_create. `ssoctl config rollback` brings back an old one"
NO_CONFIG_CHANGES: Fields = {"added": [], "changed": [], "removed": []}


def find_application_config(configs: t.Iterable[t.Mapping[str, t.Any]], application: str, name: str) -> Fields:
    """The configuration with this name: the names of its fields, or `absent`."""
    identity = {"application": application, "name": name}
    for config in configs:
        if config["name"] == name:
            return {**identity, "state": "present", "version": config["version"], "fields": sorted(config["fields"])}
    return {**identity, "state": "absent"}


def config_request_body(before: Fields, values: Fields, rules: Fields, params: Fields) -> Fields | None:
    """None if there is nothing to ask for. It has only the members that the task needs."""
    others: dict[str, t.Any] = {"generate": rules} if rules else {}
    if params["update"] == "on_create" and before["state"] == "present":
        return others or None
    if params["expires"]:
        others["expires"] = {field: str(each) for field, each in params["expires"].items()}
    if not values:
        return others
    if params["merge"] and params["update"] == "always":
        others["merge"] = True
        if params["data_loss"] == "accept":
            return {**values, **others}
    # Send the version, so that a change by somebody else in the meantime is not overwritten.
    return {**values, **others, "if_version": before.get("version", 0)}


def config_field_names(body: Fields) -> list[str]:
    """The names of the fields that a request body gives a value."""
    return sorted(field for member in ("properties", "ciphertexts", "generate") for field in body.get(member, ()))


def plan_config_write(before: Fields, response: Fields, body: Fields) -> ChangePlan:
    """What the daemon has changed or, in check mode, would change. Creating an empty configuration is a change too."""
    changes, named = response["changes"], config_field_names(body)
    changed = any(changes.values()) or bool(response.get("new_dates")) or (before["state"] == "absent" and not named)
    fields = {*before.get("fields", ()), *named}.difference(changes["removed"])
    return ChangePlan(changed, {**before, "state": "present", "version": response["version"], "fields": sorted(fields)})


def plan_config_deletion(before: Fields) -> ChangePlan:
    """Delete the configuration, if it exists."""
    return ChangePlan(before["state"] != "absent", {**pick_fields(before, ("application", "name")), "state": "absent"})


class ConfigChange:
    """A change of one configuration. The daemon compares the values, so stored values are never read here."""

    def __init__(self, module: SsoModule) -> None:
        self._module = module
        self._application, self._name = module.params["application"], module.params["name"]
        self._address = ("applications", self._application, "config", self._name)
        self._refuses_loss = module.params["data_loss"] == "refuse"
        self.new_dates: list[str] = []
        self._read()

    def _read(self) -> None:
        listing = self._module.api.find(*self._address[:-1])
        self._application_exists = listing is not None
        self.before = find_application_config(listing["configs"] if listing else (), self._application, self._name)

    def delete(self) -> tuple[ChangePlan, Fields]:
        if self._application_exists and self.before["state"] == "absent" and self._is_in_local_copy():
            self.before = {**self.before, "state": "present"}
        plan = plan_config_deletion(self.before)
        if plan.changed and self._refuses_loss:
            if self._name.endswith(".next"):
                raise SsodError(
                    "data-loss",
                    f"{self._application}/{self._name} is a pending value, which its target may have, so it was not deleted",
                    "use `ssoctl config discard`. If you mean it, say data_loss: accept",
                )
            self._require_no_units()
        self._module.apply_plan(plan, lambda: self._module.api.delete(*self._address))
        return plan, {**NO_CONFIG_CHANGES, "removed": self.before.get("fields", [])}

    def _require_no_units(self) -> None:
        grants = self._module.api.get("applications", self._application, "unit-credentials")["unit_credentials"]
        if units := [f"{each['unit']} loads {each['field']} as {each['credential']}" for each in grants if each["config"] == self._name]:
            raise SsodError(
                "data-loss",
                f"units cannot start without {self._application}/{self._name}, so it was not deleted",
                "remove their grants first. If you mean it, say data_loss: accept",
                units,
            )

    def _is_in_local_copy(self) -> bool:
        """After a restore of the database, the servers still serve a lost configuration, but the list lacks it."""
        try:
            self._module.api.delete(*self._address, dry_run=True)
        except SsodRefusal as refusal:
            if refusal.problem != "config-not-found":
                raise
            return False
        return True

    def write(self, values: Fields, rules: Fields) -> tuple[ChangePlan, Fields]:
        """Returns the plan, and the names of the changed fields."""
        body, checked = config_request_body(self.before, values, rules, self._module.params), self.before
        try:
            response = self._put(body, dry_run=self._module.check_mode)
        except SsodRefusal as refusal:
            if refusal.problem != "version-conflict":
                raise
            # Another host of this play may have written the same. Go on, unless that would overwrite something.
            self._read()
            if "merge" in (body or ()) and self.before != checked:
                return self.write(values, rules)  # Check the new version for a loss, and merge into that one.
            body = config_request_body(self.before, values, rules, self._module.params)
            response = self._put(body, dry_run=self._module.check_mode or "if_version" in (body or ()))
            if "if_version" in (body or ()) and (any(response["changes"].values()) or response.get("new_dates")):
                raise
        self.new_dates = response.get("new_dates", [])
        return plan_config_write(self.before, response, body or {}), response["changes"]

    def _put(self, body: Fields | None, *, dry_run: bool) -> Fields:
        if body is None:
            return {"version": self.before["version"], "changes": NO_CONFIG_CHANGES}
        has_only_dates = self.before["state"] == "absent" and body.keys() == {"expires"}
        if dry_run and (has_only_dates or not self._application_exists):
            absent = f"configuration {self._name}" if self._application_exists else f"application {self._application}"
            self._module.warn(f"the {absent} is absent: check mode expects an earlier task to create it")
            return {"version": 1, "changes": {**NO_CONFIG_CHANGES, "added": config_field_names(body)}}
        is_present = self.before["state"] == "present"
        deleted = read_versions(self._module.api, self._address) if self._refuses_loss and self._application_exists and not is_present else []
        require_no_deleted_password(deleted, self._address, config_field_names(body))
        if self._refuses_loss and (is_present or deleted):
            preview = self._module.api.put(*self._address, body=body, dry_run=True)
            require_no_loss(self._module, self._address, preview, body, HOW_TO_KEEP_VALUES)
            if dry_run:
                return preview
        return self._module.api.put(*self._address, body=body, dry_run=dry_run)


def list_unmasked_fields(module: SsoModule) -> list[str]:
    """Empty if the application cannot be read, so that all values count as secret. The request for the configuration reports the cause."""
    try:
        return [each["name"] for each in module.api.get("applications", module.params["application"])["fields"] if not each["masked"]]
    except SsodError:
        return []


def main() -> None:
    module = SsoModule(
        SPEC,
        returns="config",
        mutually_exclusive=[("properties", "ciphertexts")],
        required_if=[("state", "present", ("properties", "ciphertexts", "generate", "expires"), True)],
    )
    with module.reporting_errors():
        unmasked = list_unmasked_fields(module) if module.params["properties"] else []
        values, rules = secret_values_body(module, "properties", unmasked), parse_generation_rules(module.params["generate"] or ())
        if module.params["state"] == "present" and not values and not rules and not module.params["expires"]:
            raise SsodError("invalid-value", "the task has no values, and `generate` is empty", "name a field in properties or generate")
        change = ConfigChange(module)
        if module.params["state"] == "present":
            plan, changes = change.write(values, rules)
            diff_after = mark_changed_fields(plan.predicted, changes)
            if change.new_dates:
                diff_after["expires"] = pick_fields(module.params["expires"], change.new_dates)
        else:
            plan, changes = change.delete()
            diff_after = plan.predicted
        module.exit_with_diff(plan, change.before, diff_after, result=plan.predicted, changes=changes, new_dates=change.new_dates)


if __name__ == "__main__":
    main()
