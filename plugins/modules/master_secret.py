#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generates the master secret if the environment has none, and rotates it in steps."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_secret
short_description: Generate or rotate the master secret
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Generates the environment's master secret, if the environment has none, or rotates the secret. Run the module on the active master.
  - The master makes the secret, which never reaches Ansible. The module returns only key ids, which are public.
  - A secret without a verified backup cannot encrypt. Use M(holdfast.sso.master_secret_backup) next.
  - A rotation has three steps, with a backup after the first. Requests continue during all of them. You can repeat each step, and finished
    work stays as it is. The playbook C(holdfast.sso.rotate_secret) does all steps.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  state:
    description:
      - V(present) generates a master secret if the environment has none. An existing one stays as it is.
      - V(prepared) generates the next secret. If there already is one, or if the current one is younger than O(max_age), nothing changes.
        Every server gets the next secret, but none uses it yet. If a server was removed since the next secret was generated, a new one
        replaces it.
      - V(rotated) makes the next secret the current one, if there is a next one. The task fails if a server does not have that secret,
        if it is in no verified backup, or if a removed server may have it.
      - V(renewed) re-encrypts values that are under a retired secret, for O(seconds).
    type: str
    choices: [present, prepared, rotated, renewed]
    default: present
  max_age:
    description:
      - With O(state=prepared), only replace a secret that is older than this many days. By default it is always replaced.
    type: int
  without:
    description:
      - With O(state=rotated), servers that need not have the next secret yet. They fetch it when they reach the master.
    type: list
    elements: str
    default: []
  timeout:
    description:
      - With O(state=rotated), how long to wait for a server's answer, in seconds. C(ssod) accepts up to 60.
    type: int
    default: 10
  rate:
    description:
      - With O(state=renewed), how many values to re-encrypt per second at most, so that the database can serve other requests. V(0) means
        no limit.
    type: int
    default: 12000
  seconds:
    description:
      - With O(state=renewed), how many seconds to work before the task ends, so that the next task can report the progress.
    type: int
    default: 30
seealso:
  - module: holdfast.sso.master_secret_info
  - module: holdfast.sso.master_secret_backup
  - module: holdfast.sso.master_server
"""

EXAMPLES = r"""
# /root/backup-passphrase on the master has one line and the mode 0600. Keep a copy of it on another host.
- name: Find the active master
  ansible.builtin.import_role:
    name: holdfast.sso.master
    tasks_from: find

- name: The environment has a master secret
  holdfast.sso.master_secret:
    state: present
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: There is a next secret, if the current one is older than a year
  holdfast.sso.master_secret:
    state: prepared
    max_age: 365
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: The master has a directory for backups
  ansible.builtin.file:
    path: /var/lib/sso-backup
    state: directory
    mode: "0700"
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: Every secret has a verified backup, because none is used without one
  holdfast.sso.master_secret_backup:
    path: /var/lib/sso-backup/master-secret.age
    passphrase_file: /root/backup-passphrase
    reminder: "the envelope in the safe, building 2"
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: The next secret is the current one, if there is one
  holdfast.sso.master_secret:
    state: rotated
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true
"""

RETURN = r"""
extends_documentation_fragment:
  - holdfast.sso._results.keyring
rotation:
  description: The progress of the rotation.
  returned: with all states but V(present)
  type: dict
  contains:
    left:
      description: How many values and old versions are still under a retired secret. Not known before the secret is rotated.
      type: int
    renewed:
      description: How many values this task has re-encrypted.
      type: int
    seconds:
      description: How long that took.
      type: float
    damaged:
      description: Values that cannot be decrypted. They stay as they are.
      type: list
      elements: dict
    servers:
      description: What each server had before the secret was rotated.
      type: list
      elements: dict
"""

import datetime
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule, pick_fields
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import master_secret_view

SPEC: dict[str, t.Any] = {
    "state": {"type": "str", "choices": ["present", "prepared", "rotated", "renewed"], "default": "present"},
    "max_age": {"type": "int"},
    "without": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 10},
    "rate": {"type": "int", "default": 12000},
    "seconds": {"type": "int", "default": 30},
}
SECRET_DIFF_FIELDS = ("state", "current_key_id", "next_key_id")
REENCRYPTION_BATCH_SECONDS = 180  # longer than the limit of ssod for a batch
REENCRYPTION_BATCH_SIZE = 1000


def plan_secret_generation(before: t.Mapping[str, t.Any]) -> ChangePlan:
    """Generate a secret if there is none. Its key id cannot be predicted. An existing secret is never changed."""
    if before["state"] == "present":
        return ChangePlan(changed=False, predicted=before)
    predicted: Fields = {**before, "state": "present"}
    return ChangePlan(changed=True, predicted=predicted)


def plan_next_secret(before: t.Mapping[str, t.Any], max_age: int | None, now: datetime.datetime, *, predates_removal: bool) -> ChangePlan:
    """Nothing changes if the master already has a next secret that no removed server has, or if the current secret is young enough."""
    require_master_secret(before)
    has_next = before["next_key_id"] in before["held_key_ids"] and not predates_removal
    is_recent = max_age is not None and now - parse_ssod_time(before["generated_at"]) < datetime.timedelta(days=max_age)
    return ChangePlan(changed=not has_next and (before["next_key_id"] is not None or not is_recent), predicted=before)


def plan_secret_rotation(before: t.Mapping[str, t.Any]) -> ChangePlan:
    """Something changes if there is a next secret."""
    require_master_secret(before)
    if before["next_key_id"] is None:
        return ChangePlan(changed=False, predicted=before)
    return ChangePlan(changed=True, predicted={**before, "current_key_id": before["next_key_id"], "next_key_id": None})


def require_master_secret(before: t.Mapping[str, t.Any]) -> None:
    """Raises SsodError if there is no secret to rotate."""
    if before["state"] != "present":
        raise SsodError("no-secret", "the environment has no master secret", "generate it with state=present, or site.yml")


def parse_ssod_time(text: str) -> datetime.datetime:
    """Parse a time of the daemon: RFC 3339 in whole seconds, UTC."""
    return datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%SZ").replace(tzinfo=datetime.timezone.utc)


def fetch_rotation_progress(api: SsodClient, **extra: t.Any) -> Fields:
    """The progress of the rotation, as the module returns it."""
    defaults: Fields = {"renewed": 0, "seconds": 0.0, "damaged": [], "servers": []}
    return {"left": api.get("secret", "rotation")["left"], **defaults, **extra}


def ensure_master_secret(module: SsoModule, before: Fields) -> tuple[ChangePlan, Fields, Fields]:
    """Generate the secret. Like the functions for the other states, it returns the plan, the secret afterwards, and further results."""
    plan = plan_secret_generation(before)
    return plan, module.apply_plan(plan, lambda: master_secret_view(module.api.post("secret", "generate", body={}))), {}


def ensure_next_secret(module: SsoModule, before: Fields) -> tuple[ChangePlan, Fields, Fields]:
    """Make sure that there is a next secret."""
    predates_removal = before["next_key_id"] is not None and module.api.get("secret", "rotation")["predates_removal"]
    plan = plan_next_secret(before, module.params["max_age"], datetime.datetime.now(datetime.timezone.utc), predates_removal=predates_removal)

    def act() -> Fields:
        module.api.post("secret", "rotation", "prepare", body={})
        return master_secret_view(module.api.get("secret"))

    return plan, module.apply_plan(plan, act), {"rotation": fetch_rotation_progress(module.api)}


def ensure_secret_rotated(module: SsoModule, before: Fields) -> tuple[ChangePlan, Fields, Fields]:
    """Make the next secret current. Even in check mode, ask whether every server has that secret."""
    plan = plan_secret_rotation(before)
    servers = []
    if plan.changed:
        timeout = module.params["timeout"]
        body = {"without": module.params["without"], "timeout": timeout, "dry_run": module.check_mode}
        # The daemon asks all servers at the same time. The additional seconds are for its own answer.
        servers = module.api.post("secret", "rotation", "switch", body=body, timeout=timeout + 30)["servers"]
    after = module.apply_plan(plan, lambda: master_secret_view(module.api.get("secret")))
    return plan, after, {"rotation": fetch_rotation_progress(module.api, servers=servers)}


def ensure_values_reencrypted(module: SsoModule, before: Fields) -> tuple[ChangePlan, Fields, Fields]:
    """Re-encrypt values under the current secret, until all are done or the time is up."""
    require_master_secret(before)
    rotation = fetch_rotation_progress(module.api)
    plan = ChangePlan(rotation["left"] > 0, {**rotation, "left": 0})
    return plan, before, {"rotation": module.apply_plan(plan, lambda: reencrypt_in_batches(module))}


def reencrypt_in_batches(module: SsoModule) -> Fields:
    """Re-encrypt values at the wanted rate, until all are done or the time is up."""
    api, rate, started = module.api, module.params["rate"], time.monotonic()
    renewed, damaged, after = 0, [], None
    while True:
        batch = api.post("secret", "rotation", "renew", body={"after": after, "limit": REENCRYPTION_BATCH_SIZE}, timeout=REENCRYPTION_BATCH_SECONDS)
        renewed += batch["renewed"]
        damaged += batch["damaged"]
        for each in batch.get("unreadable", ()):
            module.warn(f"version {each['field']} of {each['application']}/{each['owner']} is damaged, and nobody can bring it back")
        after = batch["last"]
        if after is None or time.monotonic() - started > module.params["seconds"]:
            return fetch_rotation_progress(api, renewed=renewed, damaged=damaged, seconds=round(time.monotonic() - started, 1))
        if rate:
            time.sleep(max(0.0, started + renewed / rate - time.monotonic()))  # keep to the rate, so that others can use the database


SECRET_STATE_HANDLERS = {
    "present": ensure_master_secret,
    "prepared": ensure_next_secret,
    "rotated": ensure_secret_rotated,
    "renewed": ensure_values_reencrypted,
}


def main() -> None:
    module = SsoModule(SPEC, returns="secret")
    with module.reporting_errors():
        before = master_secret_view(module.api.get("secret"))
        plan, after, extra = SECRET_STATE_HANDLERS[module.params["state"]](module, before)
        module.exit_with_diff(plan, pick_fields(before, SECRET_DIFF_FIELDS), pick_fields(after, SECRET_DIFF_FIELDS), result=after, **extra)


if __name__ == "__main__":
    main()
