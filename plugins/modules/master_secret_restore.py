#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends a backup to a server. The server decides whether the keys fit, and whether it needs them."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_secret_restore
short_description: Restore the master secret from a backup file
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Gives the server on the managed host the keyring of a backup, so that it can become the master.
  - The server first checks the keys against the database. It refuses a backup that is damaged, too old or of another environment, and gives
    every reason.
  - Nothing changes if the server already has every key that the database needs.
  - This does not make the server the master. Use M(holdfast.sso.master_server) next.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  path:
    description:
      - The backup file on the managed host.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
    type: path
    required: true
  passphrase_file:
    description:
      - A file on the managed host with the passphrase in one line. The line end is not part of the passphrase.
      - The file is refused if anybody but its owner can use it.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
      - You need exactly one of O(passphrase_file), O(passphrase), O(identity_file) and O(share_files).
    type: path
  passphrase:
    description:
      - The passphrase. Prefer O(passphrase_file), so that Ansible never has the passphrase.
    type: str
  identity_file:
    description:
      - A file on the managed host with one C(age) identity (C(AGE-SECRET-KEY-1...)), as C(age-keygen) writes it. It opens a backup for
        recipients.
      - The file is refused if anybody but its owner can use it.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
    type: path
  share_files:
    description:
      - Files on the managed host with decrypted shares of the identity, as many as the backup needs.
      - Each file is refused if anybody but its owner can use it.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
    type: list
    elements: path
  keep_prunes:
    description:
      - By default, a pruned secret comes back only if the database needs it. V(false) cancels the prune of each secret in the backup.
    type: bool
    default: true
    version_added: 0.4.0
seealso:
  - module: holdfast.sso.master_secret_backup
  - module: holdfast.sso.master_server
"""

EXAMPLES = r"""
# This works on a standby too. First copy the backup and its passphrase to the server, with the mode 0600.
- name: Find the active master
  ansible.builtin.import_role:
    name: holdfast.sso.master
    tasks_from: find

- name: Check whether the backup would be accepted
  holdfast.sso.master_secret_restore:
    path: /var/lib/sso-backup/master-secret.age
    passphrase_file: /root/backup-passphrase
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true
  check_mode: true

- name: This server holds the master secret
  holdfast.sso.master_secret_restore:
    path: /var/lib/sso-backup/master-secret.age
    passphrase_file: /root/backup-passphrase
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true
"""

RETURN = r"""
restored:
  description: What the server has. In check mode, what it would have.
  returned: success
  type: dict
  contains:
    path:
      description: The backup file.
      type: str
    current_key_id:
      description: The key id of the current secret.
      type: str
    key_ids:
      description: The key ids in the backup, except those that stay pruned.
      type: list
      elements: str
    left_out_key_ids:
      description: The key ids in the backup that stay pruned.
      type: list
      elements: str
      version_added: 0.6.0
"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._backups.request import BACKUP_RULES, BACKUP_SPEC, send_backup

SPEC: dict[str, t.Any] = {**BACKUP_SPEC, "keep_prunes": {"type": "bool", "default": True}}


def plan_secret_restore(response: t.Mapping[str, t.Any], path: str) -> ChangePlan:
    """Use the daemon's answer, because only the daemon knows which keys the database needs."""
    restored: Fields = {"path": path, "current_key_id": response["current_key_id"], "key_ids": sorted(response["key_ids"])}
    restored["left_out_key_ids"] = response.get("left_out_key_ids", [])  # ssod 0.5.0 does not name them
    return ChangePlan(changed=response["changed"], predicted=restored)


def main() -> None:
    module = SsoModule(SPEC, returns="restored", **BACKUP_RULES)
    with module.reporting_errors():
        response = send_backup(module, "restore", dry_run=module.check_mode, keep_prunes=module.params["keep_prunes"])
        plan = plan_secret_restore(response, os.path.abspath(module.params["path"]))
        after = plan.predicted
        module.exit_with_diff(plan, {} if plan.changed else after, after)


if __name__ == "__main__":
    main()
