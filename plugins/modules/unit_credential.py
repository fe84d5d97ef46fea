#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages a grant: which value of a configuration a systemd unit gets, and under which name."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: unit_credential
short_description: Give a systemd unit a stored value as a credential
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Allows a systemd unit to read one value of an application's configuration when it starts, on every SSO server. The unit needs the line
    C(LoadCredential=NAME:/run/ssod/credentials.sock).
  - The module stores only this permission (the grant) and the place of the value, not the value.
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
  unit:
    description:
      - The full name of the unit, such as V(sftp.service). The name of a template, such as V(sftp@.service), includes all its instances.
    type: str
    required: true
  credential:
    description:
      - The name of the credential in the unit.
    type: str
    required: true
  config:
    description:
      - The configuration that contains the value. You can create it later.
      - With O(state=present), you need this option and O(field).
    type: str
  field:
    description:
      - The field that contains the value.
    type: str
  state:
    description:
      - Whether the unit may read the value.
    type: str
    choices: [present, absent]
    default: present
seealso:
  - module: holdfast.sso.application_config
  - module: holdfast.sso.unit_credential_info
"""

EXAMPLES = r"""
- name: The transfer service gets its password when it starts
  holdfast.sso.unit_credential:
    application: payroll
    unit: sftp-transfer.service
    credential: sftp-password
    config: gateway
    field: password
  become: true
"""

RETURN = r"""
unit_credential:
  description: The grant. In check mode, as it would be after the change.
  returned: success
  type: dict
  contains:
    application:
      description: The application's name.
      type: str
    unit:
      description: The unit's name.
      type: str
    credential:
      description: The name of the credential in the unit.
      type: str
    state:
      description: V(present) or V(absent). For an absent grant, nothing below is returned.
      type: str
    config:
      description: The configuration that contains the value.
      type: str
    field:
      description: The field that contains the value.
      type: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import unit_credential_view

UNIT_CREDENTIAL_KEY_FIELDS = ("application", "unit", "credential")
SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    "unit": {"type": "str", "required": True},
    # `credential` is only a name, and not secret.
    "credential": {"type": "str", "required": True, "no_log": False},
    "config": {"type": "str"},
    "field": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def plan_unit_credential(before: Fields, params: t.Mapping[str, t.Any]) -> ChangePlan:
    """Compare the existing grant with the wanted one."""
    if params["state"] == "absent":
        return ChangePlan(before["state"] != "absent", {**pick_fields(before, UNIT_CREDENTIAL_KEY_FIELDS), "state": "absent"})
    desired = pick_fields(params, (*UNIT_CREDENTIAL_KEY_FIELDS, "config", "field", "state"))
    return ChangePlan(before != desired, desired)


def unit_credential_api_path(params: t.Mapping[str, t.Any]) -> tuple[str, ...]:
    return ("applications", params["application"], "unit-credentials", params["unit"], params["credential"])


def read_unit_credential(module: SsoModule) -> Fields:
    """After a restore of the database, a grant that only the local copies have is `lost`."""
    key = pick_fields(module.params, UNIT_CREDENTIAL_KEY_FIELDS)
    try:
        response = module.api.find(*unit_credential_api_path(module.params))
    except SsodRefusal as refusal:
        if refusal.problem != "row-not-trusted":
            raise
        return {**key, "state": "lost"}
    return {**key, "state": "absent"} if response is None else unit_credential_view(response)


def apply_unit_credential_plan(module: SsoModule, plan: ChangePlan) -> Fields:
    if plan.predicted["state"] == "absent":
        module.api.delete(*unit_credential_api_path(module.params))
        return plan.predicted
    body = pick_fields(plan.predicted, ("config", "field"))
    return unit_credential_view(module.api.put(*unit_credential_api_path(module.params), body=body))


def validate_grant_in_check_mode(module: SsoModule, plan: ChangePlan) -> None:
    """In check mode, ask the daemon whether it would refuse the grant.

    If the application does not exist, only warn, because an earlier task may create it in a real run.
    """
    if not module.check_mode or not plan.changed or plan.predicted["state"] == "absent":
        return
    if module.api.find("applications", module.params["application"]) is None:
        module.warn(f"the application {module.params['application']} is absent: check mode expects an earlier task to create it")
        return
    module.api.put(*unit_credential_api_path(module.params), body=pick_fields(plan.predicted, ("config", "field")), dry_run=True)


def main() -> None:
    module = SsoModule(SPEC, returns="unit_credential", required_if=[("state", "present", ("config", "field"))])
    with module.reporting_errors():
        before = read_unit_credential(module)
        plan = plan_unit_credential(before, module.params)
        validate_grant_in_check_mode(module, plan)
        after = module.apply_plan(plan, lambda: apply_unit_credential_plan(module, plan))
        module.exit_with_diff(plan, before, after)


if __name__ == "__main__":
    main()
