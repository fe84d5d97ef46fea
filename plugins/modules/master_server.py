#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the server on this host the master, or makes it step down. The server decides whether that is allowed."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_server
short_description: Make a server the master secret server, or step it down
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Makes the server on the managed host the master, or makes it step down.
  - Each new master raises the epoch, a number in the database. When a former master returns, it finds the higher epoch and steps down.
  - If the server cannot become the master, the task fails and lists every failed condition, in check mode too. If a cluster manages the
    master, one condition is that the cluster has chosen this server.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  state:
    description:
      - V(active) makes this server the master. It also writes back the rotations and revocations that the database has lost in a restore.
        If the server is the master already and nothing is lost, nothing changes.
      - V(inactive) steps it down. The environment then has no active master, and its servers can only decrypt.
    type: str
    choices: [active, inactive]
    required: true
  expected_epoch:
    description:
      - Activate the server only if the database is at this epoch. If two promotions start at the same time, only one succeeds.
      - It is ignored if the server is active already. Use it only with O(state=active).
    type: int
  after_restore:
    description:
      - Check whether the server could become the master after a restore of the master secret. The check then
        ignores the choice of the cluster, and conditions that the restore will fulfil. Use it only in C(check_mode).
    type: bool
    default: false
seealso:
  - module: holdfast.sso.master_server_info
  - module: holdfast.sso.master_secret_restore
"""

EXAMPLES = r"""
- name: Step down before maintenance
  holdfast.sso.master_server:
    state: inactive
  become: true

- name: Read the epoch
  holdfast.sso.master_server_info:
  become: true
  register: before

- name: Check whether this server could become the master
  holdfast.sso.master_server:
    state: active
  become: true
  check_mode: true

- name: Make this server the master, unless another one was faster
  holdfast.sso.master_server:
    state: active
    expected_epoch: "{{ before.master.epoch }}"
  become: true
"""

RETURN = r"""
extends_documentation_fragment:
  - holdfast.sso._results.master
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import master_server_view

SPEC: dict[str, t.Any] = {
    "state": {"type": "str", "choices": ["active", "inactive"], "required": True},
    "expected_epoch": {"type": "int"},
    "after_restore": {"type": "bool", "default": False},
}
MASTERSHIP_DIFF_FIELDS = ("state", "master", "epoch")


def plan_mastership(before: Fields, state: str, response: t.Mapping[str, t.Any]) -> ChangePlan:
    """What the daemon has done or, in check mode, would do."""
    if not response["changed"]:
        return ChangePlan(changed=False, predicted=before)
    active = state == "active"
    if active and before["mastership"] == "active":  # only the database is repaired
        return ChangePlan(changed=True, predicted=before)
    changes: Fields = {
        "state": state,
        "master": before["this_server"] if active else None,
        "epoch": before["epoch"] + 1,
        "mastership": "active" if active else "passive",
    }
    return ChangePlan(changed=True, predicted={**before, **changes})


def change_mastership(module: SsoModule) -> dict[str, t.Any]:
    """Decide and act with one request, because the state could change between two requests, and a server's own information may be outdated."""
    body: Fields = {"dry_run": module.check_mode}
    if module.params["state"] == "inactive":
        return module.api.post("master", "deactivate", body=body)
    if module.params["expected_epoch"] is not None:
        body["expected_epoch"] = module.params["expected_epoch"]
    if module.params["after_restore"]:
        body["after_restore"] = True
    return module.api.post("master", "activate", body=body)


def main() -> None:
    module = SsoModule(SPEC, returns="master")
    with module.reporting_errors():
        before = master_server_view(module.api.get("master"))
        response = change_mastership(module)
        if not response["changed"]:
            before = {**before, "epoch": response["epoch"]}
        plan = plan_mastership(before, module.params["state"], response)
        # Use the epoch of the database. After an older copy was restored, the server remembers a higher one.
        after = module.apply_plan(plan, lambda: {**master_server_view(module.api.get("master")), "epoch": response["epoch"]})
        module.exit_with_diff(plan, pick_fields(before, MASTERSHIP_DIFF_FIELDS), pick_fields(after, MASTERSHIP_DIFF_FIELDS), result=after)


if __name__ == "__main__":
    main()
