#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Leaves a client one valid key, or takes all its access away."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _client_access
short_description: "Private: leave a client one valid key, or take all its access away"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs on an SSO server. It revokes the keys that the SSO database has recorded for the client, and those in O(known).
  - Only the roles of this collection use this module. It can change in any release.
options:
  name:
    description: The inventory name of the client.
    type: str
    required: true
  state:
    description: V(present) spares the key in O(new), and records it. V(absent) also takes the name out of all applications and roles.
    type: str
    choices: [present, absent]
    required: true
  new:
    description: The new certificate of the client, with C(key), C(serial) and C(expires_at). C(key) is the hash of its public key.
    type: dict
  known:
    description: Certificates of the client that the database may lack, in the same form.
    type: list
    elements: dict
    default: []
  may_be_down:
    description: Whether a host that does not answer is a normal result. The task then returns only C(reachable=false) and a message.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._ssod
attributes:
  check_mode:
    description: Can run in check mode, and predict the result.
    support: full
  diff_mode:
    description: Returns what has changed.
    support: none
  idempotent:
    description: A second run with the same options changes nothing.
    support: full
"""

EXAMPLES = r"""
- name: Take the access of web1 away
  holdfast.sso._client_access:
    name: web1
    state: absent
"""

RETURN = r"""
revoked:
  description: The hashes of all revoked keys of the client.
  returned: success
  type: list
  elements: str
taken_out_of:
  description: The applications and roles that had the name, such as C(application billing).
  returned: success
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import exclude_principals

SPEC: dict[str, t.Any] = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "required": True},
    "new": {"type": "dict"},
    "known": {"type": "list", "elements": "dict", "default": []},
    "may_be_down": {"type": "bool", "default": False},
}


def read_recorded(api: SsodClient, name: str) -> list[Fields] | None:
    """The valid certificates that the database has for the client. None if the server is of the last release, which records none."""
    try:
        return list(api.get("clients", name)["certificates"])
    except SsodRefusal as refusal:
        if refusal.problem != "no-such-path":
            raise
        return None


def revoke_keys(api: SsodClient, name: str, new: Fields | None, known: t.Sequence[Fields], check_mode: bool) -> Fields:
    """Revoke every key of the client but the `new` one. Returns `changed` and `revoked`."""
    recorded, revocations = read_recorded(api, name), api.get("revocations")["revocations"]
    refused = {each["key"] for each in revocations}
    if new and new["key"] in refused:
        raise SsodError("certificate-revoked", f"this key of {name} has been revoked", "delete /etc/ssoctl/tls there, and run this again")
    earlier = {each["key"]: each for each in (*known, *(recorded or ())) if not new or each["key"] != new["key"]}
    due = [each for key, each in earlier.items() if key not in refused]
    is_unrecorded = bool(new) and recorded is not None and all(each["key"] in earlier for each in recorded)
    if not check_mode:
        for each in due:
            api.put("revocations", each["key"], body={"name": name, "serial": each["serial"], "expires_at": each["expires_at"]})
        if new and is_unrecorded:
            api.put("clients", name, body=new)
    return {"changed": bool(due) or is_unrecorded, "revoked": sorted({*earlier, *(each["key"] for each in revocations if each["name"].lower() == name)})}


def plan_withdrawals(api: SsodClient, principal: str) -> t.Iterator[tuple[str, tuple[str, str], Fields]]:
    """For each application and role that has the principal: its label, and the path and the body of the request that takes it out."""
    for each in api.get("applications")["applications"]:
        lists = {kind: exclude_principals(each[kind], [principal]) for kind in ("users", "administrators")}
        if any(members != each[kind] for kind, members in lists.items()):
            kept = {key: each[key] for key in ("description", "contact", "fields")}
            yield f"application {each['name']}", ("applications", each["name"]), {**kept, **lists, "if_version": each["version"]}
    for each in api.get("roles")["roles"]:
        members, lost = (exclude_principals(each[kind], [principal]) for kind in ("members", "lost"))
        if (members, lost) != (each["members"], each["lost"]):
            yield f"role {each['role']}", ("roles", each["role"]), {"members": members, "keep_lost": lost}


def withdraw_rights(api: SsodClient, name: str, has_revoked_key: bool, check_mode: bool) -> list[str]:
    """Take the client out of all lists, and return their labels. One list that cannot be changed does not keep it in the others."""
    principal = f"certificate:{name}"
    done, errors = [], []
    for label, path, body in plan_withdrawals(api, principal):
        try:
            api.put(*path, body=body, dry_run=check_mode)
            done.append(label)
        except SsodRefusal as refusal:
            errors.append(f"{label}: {refusal.full_message()}")
    if not has_revoked_key:
        configured = [each for each in api.get("roles")["roles"] if exclude_principals(each["configured"], [principal]) != each["configured"]]
        errors += [f"role {each['role']}: ssod.toml names it, so take it out of the inventory's variables, and run site.yml" for each in configured]
    if errors:
        progress = f"It is out of these: {', '.join(done)}. " if done and not check_mode else ""
        raise SsodError("client-is-listed", f"{progress}{principal} stays in these lists", "correct that, and run this again", errors)
    if not (done or has_revoked_key):
        next_step = "check the name. If your own CA has issued its certificate, run `ssoctl servers revoke FILE` on a server"
        raise SsodError("client-not-found", f"no certificate, application or role has the name {name}", next_step)
    return done


def main() -> None:
    module = SsoModule(SPEC, returns="revoked", required_if=[("state", "present", ("new",))])
    params, name, is_removal = module.params, module.params["name"].lower(), module.params["state"] == "absent"
    result: Fields = {}
    with module.reporting_errors(lambda: {"changed": result.get("changed", False)}):
        result = revoke_keys(module.api, name, None if is_removal else params["new"], params["known"], module.check_mode)
        lists = withdraw_rights(module.api, name, bool(result["revoked"]), module.check_mode) if is_removal else []
        module.exit_json(changed=result["changed"] or bool(lists), revoked=result["revoked"], taken_out_of=lists)


if __name__ == "__main__":
    main()
