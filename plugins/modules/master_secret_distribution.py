#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes sure that each named server has the current secret. Otherwise the task names the servers that do not, with the reason."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_secret_distribution
short_description: Make sure that servers have the current master secret
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Makes each named server fetch the master secret from the master, waits, and compares the key ids. Run it on the active master.
  - The task fails if a named server does not have the current secret, and gives the reason for each. While a rotation is being prepared,
    the servers must have the next secret too.
  - Servers refresh by themselves within about a second. Use this module to check it, for example before a rotation or after a promotion.
  - In check mode, the module only reads what the servers last reported to the database. A server with another secret is then a change, not
    a failure.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  servers:
    description:
      - The names of the servers that must have the current secret. By default all enrolled servers.
    type: list
    elements: str
  timeout:
    description:
      - How long to wait for a server, in seconds. C(ssod) accepts up to 60.
    type: int
    default: 10
seealso:
  - module: holdfast.sso.master_secret
  - module: holdfast.sso.server
"""

EXAMPLES = r"""
- name: Find the active master
  ansible.builtin.import_role:
    name: holdfast.sso.master
    tasks_from: find

- name: Every enrolled server holds the current master secret
  holdfast.sso.master_secret_distribution:
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: The servers of the inventory hold the current master secret
  holdfast.sso.master_secret_distribution:
    servers: "{{ groups['sso_servers'] }}"
    timeout: 30
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true
"""

RETURN = r"""
distribution:
  description: Which secrets the servers have. Also returned if the task fails.
  returned: when the servers could be asked
  type: dict
  contains:
    key_id:
      description: The key id of the current secret.
      type: str
    next_key_id:
      description: The key id of the next secret during a rotation. V(none) if there is none. Not returned in check mode.
      type: str
    servers:
      description:
        - Each named server with its C(name), C(attached), C(key_id) and C(epoch). Outside check mode also C(reachable), C(seconds) and
          C(detail).
      type: list
      elements: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule

SPEC: dict[str, t.Any] = {
    "servers": {"type": "list", "elements": "str"},
    "timeout": {"type": "int", "default": 10},
}
REPORTED_SERVER_FIELDS = ("name", "attached", "key_id", "epoch")


def reported_secret_distribution(status: t.Mapping[str, t.Any], names: t.Sequence[str] | None) -> Fields:
    """What the named servers last reported to the database. Refuses names that are not enrolled, all at once."""
    if status["environment"] is None or status["servers"] is None:
        raise SsodError(
            "database-unavailable",
            f"the SSO database cannot be reached from here: {status['database'].get('detail') or 'no detail'}",
            status["server"].get("next") or "see `ssoctl status` on this host",
        )
    if status["environment"]["current_key_id"] is None:
        # Without a current key id, every server would seem to have the current secret.
        raise SsodError("no-secret", "the environment has no master secret", "generate it with holdfast.sso.master_secret")
    enrolled = {server["name"]: server for server in status["servers"]}
    unknown = sorted(set(names or ()) - set(enrolled))
    if unknown:
        raise SsodError(
            "server-not-found",
            "not every named server is enrolled",
            f"enrol it with holdfast.sso.server, or name one of: {', '.join(sorted(enrolled))}",
            conditions=[f"{name} is not enrolled" for name in unknown],
        )
    selected = [enrolled[name] for name in (sorted(enrolled) if names is None else names)]
    return {
        "key_id": status["environment"]["current_key_id"],
        "servers": [{field: server.get(field) for field in REPORTED_SERVER_FIELDS} for server in selected],
    }


def key_ids_by_server(distribution: t.Mapping[str, t.Any]) -> Fields:
    """The key id that each server has, for comparisons and for the diff."""
    return {server["name"]: server["key_id"] for server in distribution["servers"]}


def plan_secret_distribution(before: t.Mapping[str, t.Any], after: t.Mapping[str, t.Any]) -> ChangePlan:
    """It is a change if a server had another key id before and has the current one now."""
    old, new = key_ids_by_server(before), key_ids_by_server(after)
    changed = any(new.get(name) == after["key_id"] and held != after["key_id"] for name, held in old.items())
    return ChangePlan(changed, after)


def predict_secret_distribution(before: t.Mapping[str, t.Any]) -> Fields:
    """The goal of a distribution: every named server has the current key id."""
    return {**before, "servers": [{**server, "key_id": before["key_id"]} for server in before["servers"]]}


def server_lacks_secret_error(server: t.Mapping[str, t.Any], key_id: str | None, next_key_id: str | None = None) -> str | None:
    """Why a server lacks the current secret or the next one. None if it has both."""
    detail = f": {server['detail']}" if server.get("detail") else ""
    if not server["reachable"]:
        return f"{server['name']} cannot be reached{detail}"
    if server["key_id"] != key_id:
        return f"{server['name']} holds {server['key_id'] or 'no secret'}{detail}"
    if next_key_id is not None and next_key_id not in server["held_key_ids"]:
        return f"{server['name']} does not hold the next secret {next_key_id}{detail}"
    return None


def secret_distribution_errors(response: t.Mapping[str, t.Any], names: t.Sequence[str] | None) -> list[str]:
    """Every named server that lacks the current secret, with the reason. This includes servers that did not answer."""
    answered = {server["name"] for server in response["servers"]}
    not_asked = [f"{name} was not asked" for name in names or () if name not in answered]
    return not_asked + [
        reason for server in response["servers"] for reason in [server_lacks_secret_error(server, response["key_id"], response.get("next_key_id"))] if reason
    ]


def distribute_master_secret(module: SsoModule, names: t.Sequence[str] | None) -> Fields:
    """Notify the servers, wait, and fail with the names of all servers that lack the secret."""
    timeout = module.params["timeout"]
    # The daemon asks all servers at the same time. The additional seconds are for its own answer.
    response = module.api.post("secret", "distribute", body={"servers": names, "timeout": timeout}, timeout=timeout + 30)
    missing = secret_distribution_errors(response, names)
    if missing:
        module.fail_json(
            msg=f"{len(missing)} of {len(response['servers'])} servers do not hold the current master secret "
            f"{response['key_id']}: {'; '.join(missing)}. Next: see `systemctl status ssod` on each, then run the task again.",
            problem="not-distributed",
            conditions=missing,
            distribution=response,
        )
    return response


def main() -> None:
    module = SsoModule(SPEC, returns="distribution")
    with module.reporting_errors():
        names = module.params["servers"]
        before = reported_secret_distribution(module.api.get("status"), names)
        after = predict_secret_distribution(before) if module.check_mode else distribute_master_secret(module, names)
        module.exit_with_diff(plan_secret_distribution(before, after), key_ids_by_server(before), key_ids_by_server(after), result=after)


if __name__ == "__main__":
    main()
