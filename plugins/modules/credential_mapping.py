#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages the external account of one principal, with its credentials. It shows the names of credentials, but never their values."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: credential_mapping
short_description: Manage a credential mapping of an application
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Creates, changes or deletes a mapping. A mapping contains the account that a principal (a user, a group or a program) has in an external
    system. The credentials of the account are encrypted under the master secret.
  - Options that you leave out stay as they are.
  - The server compares the credentials and returns the names of the changed ones. It never returns a value, not even in check mode.
  - If somebody else writes the same mapping at the same time, the task does not overwrite it.
  - An administrator sets the credentials, but only the principal can read them.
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
  principal:
    description:
      - The owner of the mapping. The form depends on the type of the application.
      - With V(individual), it is C(user:UNIX-USER) or C(certificate:NAME). With V(group), it is C(group:UNIX-GROUP) or C(certificate:NAME).
        With V(host_group), it is C(certificate:HOST), C(group:UNIX-GROUP) or C(user:UNIX-USER).
    type: str
    required: true
  external_id:
    description:
      - The name of the external account. Required for a new mapping.
      - In an application of the type V(individual), only one principal can have a given account.
    type: str
  position:
    description:
      - The order of the mappings in an application of the type V(group). A caller gets the mapping with the lowest position that is for
        this caller or one of the caller's groups. By default, a new mapping has V(0).
    type: int
  credentials:
    description:
      - The credentials of the account, by the application's fields. Values are text or whole numbers.
      - Put numbers in quotes, because YAML reads C(0123) as 83. Read a file with C(rstrip=false), or the lookup removes its last line end.
        Encode a binary file with base64.
      - Give all credentials. A credential that you leave out is removed.
    type: dict
  ciphertexts:
    description:
      - The same as O(credentials), but with encrypted values from C(ssoctl export).
    type: dict
  disabled_by_administrator:
    description:
      - Whether an administrator has disabled the mapping. Then nobody gets the credentials. Users can disable their own mappings too, and
        this option does not change that.
      - By default, a stored mapping stays as it is, and a new one is disabled only if its application has no fields.
    type: bool
  state:
    description:
      - Whether the mapping exists. M(holdfast.sso.history) brings a deleted mapping back while the application's history keeps it.
    type: str
    choices: [present, absent]
    default: present
  data_loss:
    description:
      - What to do if the task would remove or empty a masked credential, put a replaced password back, or overwrite a rollback or a change by
        the mapping's own user.
      - The server knows the replaced passwords that are in the history. If the history has a destroyed version, or no longer shows the last
        change of the password, the task refuses every other password.
      - V(refuse) fails and names the fields, in check mode too. V(accept) makes the change.
    type: str
    choices: [refuse, accept]
    default: refuse
    version_added: 0.6.0
seealso:
  - module: holdfast.sso.application
  - module: holdfast.sso.credential_mapping_info
  - plugin: holdfast.sso.credential
    plugin_type: lookup
"""

EXAMPLES = r"""
- name: Alice has an account at the tax office's gateway
  holdfast.sso.credential_mapping:
    application: tax-office
    principal: user:alice
    external_id: A4711
    credentials:
      password: "{{ vault_alice_gateway_password }}"
  become: true
  no_log: true  # otherwise the setting display_args_to_stdout can print the password

- name: Disable Bob's account during a vacation
  holdfast.sso.credential_mapping:
    application: tax-office
    principal: user:bob
    external_id: B0815
    disabled_by_administrator: true
  become: true

- name: Carol's mapping is deleted
  holdfast.sso.credential_mapping:
    application: tax-office
    principal: user:carol
    state: absent
  become: true
"""

RETURN = r"""
mapping:
  description: The mapping, without values. In check mode, as it would be after the change.
  returned: success
  type: dict
  contains:
    application:
      description: The application's name.
      type: str
    principal:
      description: The owner of the mapping.
      type: str
    state:
      description: V(present) or V(absent). For an absent mapping, nothing below is returned.
      type: str
    external_id:
      description: The name of the external account.
      type: str
    position:
      description: Its place in the order of an application of the type V(group).
      type: int
    enabled:
      description: Whether the credentials can be used. That is so if neither the user nor an administrator has disabled the mapping.
      type: bool
    disabled_by_user:
      description: Whether the user has disabled it.
      type: bool
    disabled_by_administrator:
      description: Whether an administrator has disabled it.
      type: bool
    fields:
      description: The names of the credentials that are set.
      type: list
      elements: str
    version:
      description: A number that rises with each change.
      type: int
changes:
  description:
    - The names of the credentials that were C(added), C(changed) and C(removed), and under C(mapping) the names of other changed settings.
      In check mode, what would change.
  returned: success
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import credential_mapping_view
from ansible_collections.holdfast.sso.plugins.module_utils._store.overwrites import DATA_LOSS_OPTION, read_versions, require_no_loss
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import warn_about_unknown_principals
from ansible_collections.holdfast.sso.plugins.module_utils._store.values import mark_changed_fields, secret_values_body

MAPPING_KEY_FIELDS = ("application", "principal")
PUBLIC_MAPPING_FIELDS = (
    *MAPPING_KEY_FIELDS,
    "state",
    "external_id",
    "position",
    "enabled",
    "disabled_by_user",
    "disabled_by_administrator",
    "fields",
    "version",
)
MAPPING_CHANGE_KINDS = ("added", "changed", "removed", "mapping")
SPEC: dict[str, t.Any] = {
    "application": {"type": "str", "required": True},
    "principal": {"type": "str", "required": True},
    "external_id": {"type": "str"},
    "position": {"type": "int"},
    "credentials": {"type": "dict", "no_log": True},
    "ciphertexts": {"type": "dict", "no_log": False},
    "disabled_by_administrator": {"type": "bool"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "data_loss": DATA_LOSS_OPTION,
}


def find_mapping(module: SsoModule) -> Fields:
    """The public fields of the mapping, or `absent`."""
    application, principal = module.params["application"], module.params["principal"]
    mapping = module.api.find("applications", application, "mappings", principal)
    if mapping is None:
        return {"application": application, "principal": principal, "state": "absent"}
    return pick_fields(credential_mapping_view(application, mapping), PUBLIC_MAPPING_FIELDS)


def mapping_request_body(before: t.Mapping[str, t.Any], params: t.Mapping[str, t.Any], values: t.Mapping[str, t.Any]) -> Fields:
    """The wanted state of the mapping. Missing options keep their value, or get the default of a new mapping."""
    external_id = params["external_id"] if params["external_id"] is not None else before.get("external_id")
    if external_id is None:
        raise SsodError(
            "invalid-value",
            f"{before['principal']} has no mapping in {before['application']} yet, and a new one needs external_id",
            "set external_id",
        )
    position = params["position"] if params["position"] is not None else before.get("position", 0)
    return {
        "external_id": external_id,
        "position": position,
        # With None, the daemon decides: an existing mapping keeps its value, and a new one gets the default.
        "disabled_by_administrator": params["disabled_by_administrator"],
        # Send the version, so that a change by somebody else in the meantime is not overwritten.
        "if_version": before.get("version", 0),
        **values,
    }


def predict_new_mapping_response(before: t.Mapping[str, t.Any], body: t.Mapping[str, t.Any]) -> Fields:
    """What the daemon would answer for a new mapping. In check mode, it cannot answer while the application does not exist."""
    fields = sorted(body.get("credentials") or body.get("ciphertexts") or ())
    disabled = bool(body["disabled_by_administrator"])
    return {
        "principal": before["principal"],
        "external_id": body["external_id"],
        "position": body["position"],
        "enabled": not disabled,
        "disabled_by_user": False,
        "disabled_by_administrator": disabled,
        "fields": fields,
        "version": 1,
        "changes": {"added": fields, "changed": [], "removed": [], "mapping": []},
    }


def plan_mapping_write(before: Fields, response: t.Mapping[str, t.Any]) -> ChangePlan:
    """What the daemon has changed or, in check mode, would change."""
    changed = before["state"] == "absent" or any(response["changes"][kind] for kind in MAPPING_CHANGE_KINDS)
    return ChangePlan(changed, pick_fields(credential_mapping_view(before["application"], response), PUBLIC_MAPPING_FIELDS))


def plan_mapping_deletion(before: Fields) -> ChangePlan:
    """Delete the mapping, if it exists."""
    return ChangePlan(before["state"] != "absent", {**pick_fields(before, MAPPING_KEY_FIELDS), "state": "absent"})


def write_mapping(module: SsoModule, before: Fields, body: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Write the mapping. The daemon compares the values; in check mode it does nothing else. Stored values are never read here."""
    application, principal = before["application"], before["principal"]
    if module.check_mode and before["state"] == "absent" and module.api.find("applications", application) is None:
        module.warn(f"the application {application} is absent: check mode expects an earlier task to create it")
        return predict_new_mapping_response(before, body)
    address = ("applications", application, "mappings", principal)
    if module.params["data_loss"] == "refuse" and (before["state"] == "present" or read_versions(module.api, address)):
        preview = module.api.put(*address, body=body, dry_run=True)
        require_no_loss(module, address, preview, body, "give all credentials with their present values, or leave the option out")
        if module.check_mode:
            return preview
    return module.api.put(*address, body=body, dry_run=module.check_mode)


def main() -> None:
    module = SsoModule(SPEC, returns="mapping", mutually_exclusive=[("credentials", "ciphertexts")])
    with module.reporting_errors():
        values = secret_values_body(module, "credentials")
        before = find_mapping(module)
        if module.params["state"] == "present":
            response = write_mapping(module, before, mapping_request_body(before, module.params, values))
            warn_about_unknown_principals(module, [before["principal"]])
            plan, changes = plan_mapping_write(before, response), response["changes"]
            diff_after = mark_changed_fields(plan.predicted, changes)
        else:
            plan = plan_mapping_deletion(before)
            address = ("applications", before["application"], "mappings", before["principal"])
            module.apply_plan(plan, lambda: module.api.delete(*address))
            diff_after = plan.predicted
            changes = {"added": [], "changed": [], "removed": before.get("fields", []), "mapping": []}
        module.exit_with_diff(plan, before, diff_after, result=plan.predicted, changes=changes)


if __name__ == "__main__":
    main()
