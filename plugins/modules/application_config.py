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
  - If somebody else writes the same configuration at the same time, the task does not overwrite it.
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
      - Give the whole configuration. A field that you leave out is removed.
      - With O(state=present), you need this option or O(ciphertexts).
    type: dict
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
seealso:
  - module: holdfast.sso.application
  - module: holdfast.sso.application_config_info
"""

EXAMPLES = r"""
- name: The payroll application has the settings of the gateway
  holdfast.sso.application_config:
    application: payroll
    name: gateway
    properties:
      host: gateway.example.com
      password: "{{ vault_gateway_password }}"

- name: The payroll application has its SSH key, byte for byte
  holdfast.sso.application_config:
    application: payroll
    name: sftp
    properties:
      key: "{{ lookup('ansible.builtin.file', 'id_ed25519', rstrip=false) }}"

- name: The old configuration is deleted
  holdfast.sso.application_config:
    application: payroll
    name: gateway-2024
    state: absent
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
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._values import mark_changed_fields, secret_values_body

SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    "name": {"type": "str", "required": True},
    "properties": {"type": "dict", "no_log": True},
    "ciphertexts": {"type": "dict", "no_log": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
CONFIG_CHANGE_KINDS = ("added", "changed", "removed")


def find_application_config(configs: t.Iterable[t.Mapping[str, t.Any]], application: str, name: str) -> Fields:
    """The configuration with this name: the names of its fields, or `absent`."""
    identity = {"application": application, "name": name}
    for config in configs:
        if config["name"] == name:
            return {**identity, "state": "present", "version": config["version"], "fields": sorted(config["fields"])}
    return {**identity, "state": "absent"}


def config_field_names(values: Fields) -> list[str]:
    """The names of the fields that have values in a request body."""
    return sorted(field for member in values.values() for field in member)


def predict_new_config_response(fields: t.Iterable[str]) -> Fields:
    """The daemon's answer for a new configuration."""
    return {"version": 1, "changes": {"added": sorted(fields), "changed": [], "removed": []}}


def plan_config_write(before: Fields, response: t.Mapping[str, t.Any], fields: t.Iterable[str]) -> ChangePlan:
    """What the daemon has changed or, in check mode, would change. Creating an empty configuration is a change too."""
    changed = before["state"] == "absent" or any(response["changes"][kind] for kind in CONFIG_CHANGE_KINDS)
    after = {**before, "state": "present", "version": response["version"], "fields": sorted(fields)}
    return ChangePlan(changed, after)


def plan_config_deletion(before: Fields) -> ChangePlan:
    """Delete the configuration, if it exists."""
    return ChangePlan(before["state"] != "absent", {**pick_fields(before, ("application", "name")), "state": "absent"})


def write_application_config(module: SsoModule, before: Fields, values: Fields, application_exists: bool) -> dict[str, t.Any]:
    """Write the configuration. The daemon compares the values; in check mode it does nothing else. Stored values are never read here."""
    if module.check_mode and not application_exists:
        module.warn(f"the application {before['application']} is absent: check mode expects an earlier task to create it")
        return predict_new_config_response(config_field_names(values))
    # Send the version, so that a change by somebody else in the meantime is not overwritten.
    body = {**values, "if_version": before.get("version", 0)}
    address = ("applications", before["application"], "config", before["name"])
    return module.api.put(*address, body=body, dry_run=module.check_mode)


def main() -> None:
    module = SsoModule(
        SPEC,
        returns="config",
        mutually_exclusive=[("properties", "ciphertexts")],
        required_if=[("state", "present", ("properties", "ciphertexts"), True)],
    )
    with module.reporting_errors():
        application, name = module.params["application"], module.params["name"]
        values = secret_values_body(module, "properties")
        listing = module.api.find("applications", application, "config")
        before = find_application_config(listing["configs"] if listing else (), application, name)
        if module.params["state"] == "present":
            response = write_application_config(module, before, values, application_exists=listing is not None)
            plan = plan_config_write(before, response, config_field_names(values))
            diff_after, changes = mark_changed_fields(plan.predicted, response["changes"]), response["changes"]
        else:
            plan = plan_config_deletion(before)
            module.apply_plan(plan, lambda: module.api.delete("applications", application, "config", name))
            diff_after, changes = plan.predicted, {"added": [], "changed": [], "removed": before.get("fields", [])}
        module.exit_with_diff(plan, before, diff_after, result=plan.predicted, changes=changes)


if __name__ == "__main__":
    main()
