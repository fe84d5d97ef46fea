#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages an affiliate application: its type, its users and administrators, and the fields of its data."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: application
short_description: Manage an affiliate application
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Creates, changes or deletes an affiliate application. This includes who may administer and use it, and which fields its configurations
    or credentials have.
  - Options that you leave out stay as they are.
  - RV(plan) says what a change does to stored data, in check mode too.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  name:
    description:
      - The application's name.
    type: str
    required: true
  description:
    description:
      - A description for people.
    type: str
  contact:
    description:
      - The contact for questions about the application.
    type: str
  enabled:
    description:
      - Whether the application can be used. By default, a new application is disabled.
      - You can enable it only if somebody may use it. Otherwise the task fails and lists everything that is missing.
    type: bool
  administrators:
    description:
      - Who may change its configurations, mappings and users. Give the whole list, each as C(group:UNIX-GROUP), C(user:UNIX-USER) or
        C(certificate:NAME).
    type: list
    elements: str
  users:
    description:
      - Who may encrypt, decrypt, read its configurations and look up their own credentials. Give the whole list, each as
        C(group:UNIX-GROUP), C(user:UNIX-USER) or C(certificate:NAME).
      - This is the only option that the application's own administrators may change, besides O(add_users) and O(remove_users).
      - If several runs or teams share the application, use those instead.
    type: list
    elements: str
  add_users:
    description:
      - Add these principals to the users, and leave the others. Many tasks can do that at once.
      - A user may read all configurations of the application. A C(*) is no pattern.
    type: list
    elements: str
    version_added: 0.4.0
  remove_users:
    description:
      - Remove these principals from the users, and leave the others.
    type: list
    elements: str
    version_added: 0.4.0
  fields:
    description:
      - The fields that its configurations or credentials may have, in this order. Give the whole list.
    type: list
    elements: dict
    suboptions:
      name:
        description:
          - The field's name.
        type: str
        required: true
      masked:
        description:
          - Whether the field's values are left out when a configuration is shown.
          - If you leave it out, a stored field stays as it is. A new field is masked if its name suggests a secret, such as V(password),
            V(api_token) or V(key).
        type: bool
      label:
        description:
          - A name for people, shown instead of the field's name.
        type: str
        default: ""
  type:
    description:
      - "What the application stores. V(config_store) stores configurations. The other types store credentials: V(individual) one set for
        each principal, and V(group) an ordered list of sets, from which a caller gets the first one that is for this caller or one of the
        caller's groups. V(host_group) is like V(group), but a set can also be for a host."
      - By default, a new application is a V(config_store).
      - A change of the type deletes everything that the application stores, see O(data_loss).
    type: str
    choices: [individual, group, host_group, config_store]
  flags:
    description:
      - Further settings. A flag that you leave out stays as it is.
    type: dict
    suboptions:
      tickets_allowed:
        description:
          - Whether users of the application may issue tickets. By default, a new application does not allow it.
        type: bool
      tickets_validated:
        description:
          - Whether a ticket can be redeemed only together with the name of its sender. This is the default for a new application.
        type: bool
      tickets_single_use:
        description:
          - Whether a ticket can be redeemed only once.
        type: bool
      ticket_timeout:
        description:
          - How long a ticket is valid, in seconds, at most one day. The default for a new application is 120.
        type: int
      credential_cache:
        description:
          - Whether servers may keep an encrypted copy of its credentials, for the time when the database is lost. This is the default for a
            new application.
        type: bool
  history:
    description:
      - How much the history keeps of its configurations and mappings. A limit that you leave out stays as it is.
      - Lower limits can remove old versions for good, see O(data_loss).
    type: dict
    suboptions:
      versions:
        description:
          - How many versions of each configuration or mapping are kept, including the current one. The default for a new application is 10.
          - With V(0), the history keeps no values, not even those of a deleted entry.
        type: int
      days:
        description:
          - For how many days a deleted entry is kept. The default for a new application is 30.
        type: int
  state:
    description:
      - Whether the application exists.
    type: str
    choices: [present, absent]
    default: present
  data_loss:
    description:
      - What to do if stored data would be deleted. That can happen with O(state=absent), when you remove a field, with another O(type), or
        with lower limits in O(history).
      - V(refuse) fails and names the data. V(accept) deletes the data. M(holdfast.sso.history) brings it back while the O(history) keeps it.
      - A new application with the name of a deleted one needs V(accept) too, because its users can decrypt the ciphertexts of that one.
    type: str
    choices: [refuse, accept]
    default: refuse
seealso:
  - module: holdfast.sso.application_info
  - module: holdfast.sso.application_config
  - module: holdfast.sso.credential_mapping
  - module: holdfast.sso.history
"""

EXAMPLES = r"""
- name: The payroll application exists
  holdfast.sso.application:
    name: payroll
    description: Payroll, at the tax office's gateway
    contact: payroll-team@example.com
    enabled: true
    administrators: ["group:payroll-admins"]
    users: ["group:payroll", "certificate:batch7"]
    fields:
      - name: host
      - name: user
      - name: password
        masked: true
      - name: session_key
        masked: true
      - name: key
        masked: true
  become: true

- name: Each member of payroll can have an account at the tax office
  holdfast.sso.application:
    name: tax-office
    type: individual
    enabled: true
    users: ["group:payroll"]
    fields:
      - name: password
        label: Password at the tax office
        masked: true
    flags:
      tickets_allowed: true
      ticket_timeout: 60
    history:
      versions: 3
      days: 7
  become: true

- name: The hosts of the group web may read it too
  holdfast.sso.application:
    name: payroll
    add_users: "{{ groups['web'] | default([]) | map('regex_replace', '^', 'certificate:') }}"
  become: true

- name: The application and its data are deleted
  holdfast.sso.application:
    name: legacy
    state: absent
    data_loss: accept
  become: true
"""

RETURN = r"""
application:
  description: The application. In check mode, as it would be after the change.
  returned: success
  type: dict
  contains:
    name:
      description: Its name.
      type: str
    state:
      description: V(present) or V(absent).
      type: str
    description:
      description: Its description.
      type: str
    contact:
      description: The contact for questions about the application.
      type: str
    enabled:
      description: Whether it can be used.
      type: bool
    administrators:
      description: Who may change its configuration.
      type: list
      elements: str
    users:
      description: Who may use it.
      type: list
      elements: str
    fields:
      description: The fields of its data, each with its name, whether it is masked, and its label.
      type: list
      elements: dict
    type:
      description: What the application stores.
      type: str
    flags:
      description: Further settings.
      type: dict
    history:
      description: The limits of its history, C(versions) and C(days). It is missing if this version of C(ssod) keeps no history.
      type: dict
    version:
      description: A number that rises with each change. In check mode, the number before the change.
      type: int
plan:
  description: What the change does, in sentences. In check mode, what it would do.
  returned: success
  type: dict
  contains:
    changes:
      description: What changes. Empty if nothing changes.
      type: list
      elements: str
    destroys:
      description: The stored data that is deleted.
      type: list
      elements: str
"""

import random
import re
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import DEFAULT_API_TIMEOUT_SECONDS, SsodClient, SsodError, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import application_view
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import exclude_principals, warn_about_unknown_principals
from ansible_collections.holdfast.sso.plugins.module_utils._store.secret_fields import is_masked_by_default

SPEC: dict[str, t.Any] = {
    "name": {"type": "str", "required": True},
    "description": {"type": "str"},
    "contact": {"type": "str"},
    "enabled": {"type": "bool"},
    "administrators": {"type": "list", "elements": "str"},
    "users": {"type": "list", "elements": "str"},
    "add_users": {"type": "list", "elements": "str"},
    "remove_users": {"type": "list", "elements": "str"},
    "fields": {
        "type": "list",
        "elements": "dict",
        "options": {
            "name": {"type": "str", "required": True},
            "masked": {"type": "bool"},
            "label": {"type": "str", "default": ""},
        },
    },
    "type": {"type": "str", "choices": ["individual", "group", "host_group", "config_store"]},
    "flags": {
        "type": "dict",
        "options": {
            "tickets_allowed": {"type": "bool"},
            "tickets_validated": {"type": "bool"},
            "tickets_single_use": {"type": "bool"},
            "ticket_timeout": {"type": "int"},
            "credential_cache": {"type": "bool"},
        },
    },
    "history": {"type": "dict", "options": {"versions": {"type": "int"}, "days": {"type": "int"}}},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "data_loss": {"type": "str", "choices": ["refuse", "accept"], "default": "refuse"},
}
# Always send these fields, because the daemon resets them if a request lacks them. Other missing fields keep their value.
APPLICATION_BODY_DEFAULTS: Fields = {"description": "", "contact": "", "administrators": [], "users": [], "fields": []}
OPTIONAL_APPLICATION_FIELDS = ("enabled", "type")
# Each conflict means that another task has made its change.
MAX_CONFLICTS = 500
PRINCIPAL = re.compile(r"(group|user|certificate):[^*]+")
# The time to delete data grows with its amount. ssod answers earlier if the database stops answering.
DELETION_TIMEOUT_SECONDS = 3600.0


def absent_application_view(name: str) -> Fields:
    """An application that does not exist."""
    return {"name": name, "state": "absent"}


def application_request_body(before: t.Mapping[str, t.Any], params: t.Mapping[str, t.Any]) -> Fields:
    """The wanted state of the application. Options that are missing keep their value. With `if_version`, the daemon refuses the change if
    somebody else has changed the application in the meantime.
    """
    body = {name: before.get(name, default) if params[name] is None else params[name] for name, default in APPLICATION_BODY_DEFAULTS.items()}
    # An ssod of release 0.5.0 takes a missing `masked` for false.
    masks = {each["name"]: each["masked"] for each in before.get("fields", ())}
    body["fields"] = [{**each, "masked": is_masked_by_default(each["name"], masks)} if each["masked"] is None else each for each in body["fields"]]
    if params["add_users"] or params["remove_users"]:
        body["users"] = exclude_principals(body["users"], params["remove_users"] or ())
        body["users"] += dict.fromkeys(exclude_principals(params["add_users"] or (), body["users"]))
    body.update({name: params[name] for name in OPTIONAL_APPLICATION_FIELDS if params[name] is not None})
    for option in ("flags", "history"):
        given = {name: value for name, value in (params[option] or {}).items() if value is not None}
        if given:
            body[option] = given
    return {**body, "data_loss": params["data_loss"], "if_version": before.get("version", 0)}


class ApplicationChange:
    """A change of an application. The daemon plans and makes it, because only the daemon knows the stored data."""

    def __init__(self, api: SsodClient, before: t.Mapping[str, t.Any], params: t.Mapping[str, t.Any]) -> None:
        self._api = api
        self._before = before
        self._params = params
        self.summary: Fields = {"changes": [], "destroys": []}

    @property
    def _timeout(self) -> float:
        return DELETION_TIMEOUT_SECONDS if self.summary["destroys"] else DEFAULT_API_TIMEOUT_SECONDS

    def plan(self) -> ChangePlan:
        """Get the plan. If the change would be refused, this fails too, so that check mode is correct."""
        if self._params["state"] == "absent":
            if self._before["state"] == "absent":
                return ChangePlan(changed=False, predicted=self._before)
            self.summary = {"changes": ["the application is deleted"], "destroys": self._delete(dry_run=True)}
            return ChangePlan(changed=True, predicted=absent_application_view(self._before["name"]))
        after = self._put(dry_run=True)
        return ChangePlan(bool(self.summary["changes"]), after)

    def apply(self) -> Fields:
        if self._params["state"] == "absent":
            self._delete(dry_run=False)
            return absent_application_view(self._before["name"])
        return self._put(dry_run=False)

    def _put(self, dry_run: bool) -> Fields:
        body = application_request_body(self._before, self._params)
        response = self._api.put("applications", self._before["name"], body=body, timeout=self._timeout, dry_run=dry_run)
        self.summary = response.pop("plan")
        return application_view(response)

    def _delete(self, dry_run: bool) -> list[str]:
        with_data = self._params["data_loss"] == "accept"
        return self._api.delete("applications", self._before["name"], timeout=self._timeout, with_data=with_data, dry_run=dry_run)["destroys"]


def find_application(api: SsodClient, name: str) -> Fields:
    response = api.find("applications", name)
    return absent_application_view(name) if response is None else application_view(response)


def changes_some_users(params: t.Mapping[str, t.Any]) -> bool:
    return params["add_users"] is not None or params["remove_users"] is not None


def require_sound_user_options(before: Fields, params: t.Mapping[str, t.Any]) -> None:
    added = params["add_users"] or []
    if added != exclude_principals(added, params["remove_users"] or ()):
        raise SsodError("invalid-value", "a principal is in add_users and in remove_users", "remove it from one of them")
    if params["state"] == "absent" and changes_some_users(params):
        raise SsodError("invalid-value", "state: absent would delete the whole application", "to remove only some users, leave it out")
    if wrong := [each for each in exclude_principals(params["remove_users"] or (), before.get("users", ())) if not PRINCIPAL.fullmatch(each)]:
        raise SsodError("invalid-value", f"remove_users would remove nobody for {', '.join(wrong)}", "write each as KIND:NAME. A * is no pattern")


def require_application_for_users(module: SsoModule, before: Fields) -> None:
    has_definition = any(module.params[name] is not None for name in ("fields", "enabled", "type"))
    if before["state"] == "absent" and changes_some_users(module.params) and not has_definition:
        if not module.check_mode:
            raise SsodError("application-not-found", f"there is no application {before['name']}", "check the name, or give its fields to create it")
        module.warn(f"the application {before['name']} is absent: check mode expects an earlier task to create it")


def change_application(module: SsoModule) -> None:
    before = find_application(module.api, module.params["name"])
    require_sound_user_options(before, module.params)
    require_application_for_users(module, before)
    change = ApplicationChange(module.api, before, module.params)
    plan = change.plan()
    after = module.apply_plan(plan, change.apply)
    warn_about_unknown_principals(module, [*(after.get("administrators") or ()), *(after.get("users") or ())])
    lost = exclude_principals(before.get("users", ()), after.get("users", ())) if module.params["users"] is not None else []
    if hosts := [each for each in lost if each.startswith("certificate:")]:
        module.warn(f"users is the whole list, so these lose {before['name']}: {', '.join(hosts)}. To keep the other users, write add_users")
    module.exit_with_diff(plan, before, after, plan=change.summary)


def main() -> None:
    module = SsoModule(SPEC, returns="application", mutually_exclusive=[("users", "add_users"), ("users", "remove_users")])
    with module.reporting_errors():
        for _attempt in range(MAX_CONFLICTS if changes_some_users(module.params) else 0):
            try:
                change_application(module)
            except SsodRefusal as refusal:
                if refusal.problem != "version-conflict":
                    raise
                time.sleep(random.uniform(0, 0.1))  # noqa: S311  it only spreads the attempts
        change_application(module)


if __name__ == "__main__":
    main()
