#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enrols a server in the SSO database, or removes it. Only enrolled servers get the keyring."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: server
short_description: Enrol or remove an SSO server
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Enrols a server in the SSO database, or removes it. Only enrolled servers get the keyring.
  - Only a server with the keyring can sign an enrolment. So run the task on such a server, and not on the new one. The task also signs an
    enrolment that has no valid signature.
  - When a server is removed, all other servers refuse its certificates within a second. The removed server keeps what it already has until
    it stops. If you no longer trust it, rotate the master secret.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  name:
    description:
      - The server's name. It is one of the DNS names of its certificate.
    type: str
    required: true
  address:
    description:
      - Address at which the other servers reach it, as C(HOST:PORT). Required to enrol it.
    type: str
  may_become_master:
    description:
      - Whether the server may become master. Such a server keeps a sealed copy of the keyring.
      - By default, an enrolled server stays as it is, and a new one is not a standby. An enrolment without a valid signature keeps
        V(true) only if you say so.
    type: bool
  state:
    description:
      - V(enrolled) or V(removed). The master cannot be removed.
    type: str
    choices: [enrolled, removed]
    default: enrolled
seealso:
  - module: holdfast.sso.server_info
  - module: holdfast.sso.master_secret_distribution
"""

EXAMPLES = r"""
- name: The standby is enrolled
  holdfast.sso.server:
    name: m2
    address: m2.example.com:7443
    may_become_master: true
  become: true

- name: The server no longer gets the keyring
  holdfast.sso.server:
    name: s7
    state: removed
  become: true
"""

RETURN = r"""
server:
  description: The server. In check mode, as it would be after the change.
  returned: success
  type: dict
  contains:
    revoked:
      description:
        - With O(state=removed), the certificates of this name that every server refuses, with C(key), C(serial), C(expires_at) and
          C(revoked_at). In check mode, those that are already refused.
      type: list
      elements: dict
    name:
      description: Its name.
      type: str
    state:
      description: V(enrolled) or V(removed).
      type: str
    address:
      description: Address at which the other servers reach it.
      type: str
    may_become_master:
      description: Whether the server is a standby or the master.
      type: bool
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import server_view

SPEC: dict[str, t.Any] = {
    "name": {"type": "str", "required": True},
    "address": {"type": "str"},
    "may_become_master": {"type": "bool"},
    "state": {"type": "str", "choices": ["enrolled", "removed"], "default": "enrolled"},
}
SERVER_DIFF_FIELDS = ("name", "state", "address", "may_become_master")


def find_server(servers: t.Iterable[t.Mapping[str, t.Any]], name: str) -> Fields:
    """The server with this name in the form of this module. A server that does not exist is `removed`."""
    for server in servers:
        if server["name"] == name:
            # `signed` is None or missing if this ssod cannot tell.
            return {**pick_fields(server_view(server), SERVER_DIFF_FIELDS), **({"signed": False} if server.get("signed") is False else {})}
    return {"name": name, "state": "removed"}


def plan_server_change(before: t.Mapping[str, t.Any], params: t.Mapping[str, t.Any]) -> ChangePlan:
    """Compare the server with the options. Missing options keep their value."""
    if params["state"] == "removed":
        return ChangePlan(before["state"] != "removed", {"name": before["name"], "state": "removed"})
    may_become_master = params["may_become_master"]
    if may_become_master is None:
        may_become_master = before.get("may_become_master", False)
        if may_become_master and "signed" in before:
            detail = f"the enrolment of {before['name']} as a standby is not signed, so anybody with access to the database may have written it"
            raise SsodError("row-not-trusted", detail, "set the option may_become_master")
    after = {
        "name": before["name"],
        "state": "enrolled",
        "address": params["address"],
        "may_become_master": may_become_master,
    }
    return ChangePlan(before != after, after)


def refuse_to_remove_master(name: str, environment: t.Mapping[str, t.Any] | None) -> None:
    """The daemon refuses this too, but has no dry run for it. Check mode must be correct, so check it here."""
    if environment is not None and environment["master"] == name:
        next_step = "make another server the master first (holdfast.sso.master_server)"
        raise SsodError("server-is-master", f"{name} is the master and cannot be removed", next_step)


def enroll_or_remove_server(module: SsoModule, plan: ChangePlan) -> Fields:
    desired = plan.predicted
    if desired["state"] == "removed":
        module.api.delete("servers", desired["name"])
    else:
        module.api.put("servers", desired["name"], body=pick_fields(desired, ("address", "may_become_master")))
    return find_server(module.api.get("servers")["servers"], desired["name"])


def main() -> None:
    module = SsoModule(SPEC, returns="server", required_if=[("state", "enrolled", ("address",))])
    with module.reporting_errors():
        before = find_server(module.api.get("servers")["servers"], module.params["name"])
        plan = plan_server_change(before, module.params)
        if plan.changed and plan.predicted["state"] == "removed":
            refuse_to_remove_master(before["name"], module.api.get("status")["environment"])
        after = module.apply_plan(plan, lambda: enroll_or_remove_server(module, plan))
        result = None
        if after["state"] == "removed":
            revocations = module.api.get("revocations")["revocations"]
            result = {**after, "revoked": [each for each in revocations if each["name"] == after["name"]]}
        module.exit_with_diff(plan, before, after, result)


if __name__ == "__main__":
    main()
