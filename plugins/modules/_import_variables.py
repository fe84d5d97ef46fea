#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stores the values that its action has read from variables."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _import_variables
short_description: "Private: store variables of the inventory in a configuration"
version_added: 0.3.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Declares a masked field for each value, stores the values, and reads them back. Other fields keep their values.
  - A task gives C(hosts), C(prefix) and C(names) in place of O(configs) and O(user). The action reads the variables of these hosts.
  - Only the roles of this collection use this module. It can change in any release.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
options:
  application:
    description: The application. It is created if it does not exist.
    type: str
    required: true
  configs:
    description: The fields and their values, for each configuration.
    type: dict
    required: true
  user:
    description: The user of a new application. The users of an existing one stay as they are.
    type: str
    required: true
  overwrite:
    description: Whether to replace stored values that are different.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Store the variables
  holdfast.sso._import_variables:  # noqa: args[module]
    application: billing
    config: main
    prefix: vault_billing_
    hosts: "{{ groups.all }}"
    caller: root
"""

RETURN = r"""
summary:
  description: What has changed, in sentences. In check mode, what would change.
  returned: success
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields

SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    "configs": {"type": "dict", "required": True, "no_log": True},
    "user": {"type": "str", "required": True},
    "overwrite": {"type": "bool", "default": False},
}


def application_with_fields(before: Fields | None, names: t.Iterable[str], user: str) -> Fields | None:
    """The request that declares the fields. None if the application has them all."""
    fields = before["fields"] if before else []
    new = [{"name": name, "masked": True} for name in names if name not in {each["name"] for each in fields}]
    if before is None:
        return {"enabled": True, "users": [user], "fields": new, "if_version": 0}
    kept = pick_fields(before, ("description", "contact", "administrators", "users"))
    return {**kept, "fields": fields + new, "if_version": before["version"]} if new else None


def refuse_unfit_application(application: Fields, names: t.Collection[str]) -> None:
    name = application["name"]
    if application["type"] != "config_store":
        raise SsodError("invalid-value", f"application {name} stores credentials, and no configurations", "choose another sso_application")
    if not application["enabled"]:
        raise SsodError("application-disabled", f"application {name} is disabled, so nobody could read the values", "enable it first")
    if unmasked := [each["name"] for each in application["fields"] if each["name"] in names and not each["masked"]]:
        raise SsodError(
            "invalid-value",
            f"these fields of {name} are not masked, so their values would be shown: {', '.join(unmasked)}",
            "mask them with the module holdfast.sso.application, or leave their variables out",
        )


def import_values(module: SsoModule, configs: dict[str, dict[str, str]], summary: list[str]) -> tuple[Fields, Fields]:
    """Add each step to `summary` when it is done. Returns the fields before and after, for the diff."""
    api, application, check = module.api, module.params["application"], module.check_mode
    address, verb = ("applications", application, "config"), "would be" if check else "is"
    names = list({name: None for values in configs.values() for name in values})
    definition = api.find("applications", application)
    if definition:
        refuse_unfit_application(definition, names)
    stored = {config: (definition and api.find(*address, config, reveal="true")) or {"properties": {}, "version": 0} for config in configs}
    if not module.params["overwrite"]:
        refuse_other_values(application, configs, stored)
    body = application_with_fields(definition, names, module.params["user"])
    if body:
        api.put("applications", application, body=body, dry_run=check)
        summary.append(f"application {application} {verb} " + ("given new fields" if definition else f"created, for {module.params['user']}"))
    before, after = {}, {}
    for config, values in configs.items():
        old = stored[config]["properties"]
        marks = {name: "changed" if name in old else "added" for name, value in values.items() if old.get(name) != value}
        if marks and not check:
            api.put(*address, config, body={"properties": values, "merge": True, "if_version": stored[config]["version"]})
        summary += [f"{application}/{config}: {name} {verb} {mark}" for name, mark in sorted(marks.items())]
        if not check and api.get(*address, config, reveal="true")["properties"] != {**old, **values}:
            raise SsodError("version-conflict", f"somebody else has changed {application}/{config} in the meantime", "run this again")
        before[config], after[config] = sorted(old), [f"{name} ({marks[name]})" if name in marks else name for name in sorted({*old, *values})]
    return before, after


def refuse_other_values(application: str, configs: t.Mapping[str, t.Mapping[str, str]], stored: t.Mapping[str, Fields]) -> None:
    reasons = []
    for config, values in configs.items():
        if different := sorted(name for name, value in values.items() if stored[config]["properties"].get(name, value) != value):
            reasons.append(f"{application}/{config} has other values in {', '.join(different)}")
    if reasons:
        raise SsodError(
            "version-conflict",
            f"{'; '.join(reasons)}, and nothing was changed",
            "choose another configuration with -e sso_config=NAME. To replace the values, add -e sso_overwrite=true",
        )


def main() -> None:
    module = SsoModule(SPEC, returns="summary")
    summary: list[str] = []
    with module.reporting_errors(lambda: {"changed": bool(summary)}):
        before, after = import_values(module, module.pop_secret_values("configs"), summary)
        module.exit_with_diff(ChangePlan(bool(summary)), before, after, result=summary or ["all values are stored already"])


if __name__ == "__main__":
    main()
