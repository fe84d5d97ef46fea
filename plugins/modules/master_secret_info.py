#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of the master secret: the key ids, the servers that have them, and the backup."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_secret_info
short_description: Read the key ids of the master secret and its backup
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads which master secret the environment has, which keys this server has, and which backup was last verified.
  - Key ids are public. Nothing in this collection returns keys.
options:
  rotation:
    description:
      - Whether to count the values under each key too. The counts show the progress of a rotation.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
seealso:
  - module: holdfast.sso.master_secret
  - module: holdfast.sso.master_secret_backup
"""

EXAMPLES = r"""
- name: Read the master secret's key ids
  holdfast.sso.master_secret_info:
  become: true
  register: result

- name: Stop if the current secret has no verified backup
  ansible.builtin.assert:
    that: result.secret.backup.key_id | default('') == result.secret.current_key_id
    fail_msg: "the master secret {{ result.secret.current_key_id }} has no verified backup: run holdfast.sso.backup_secret"
"""

RETURN = r"""
extends_documentation_fragment:
  - holdfast.sso._results.keyring
rotation:
  description: The progress of a rotation, if O(rotation) is true.
  returned: success
  type: dict
  contains:
    left:
      description: How many values and old versions are still under a retired secret.
      type: int
    counts:
      description: How many current values are under each key id.
      type: dict
    predates_removal:
      description: Whether a removed server may have the next secret, or the current one if there is no next one.
      type: bool
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import master_secret_view


def main() -> None:
    module = SsoModule({"rotation": {"type": "bool", "default": False}})
    with module.reporting_errors():
        secret = master_secret_view(module.api.get("secret"))
        rotation = module.api.get("secret", "rotation") if module.params["rotation"] else None
        # Rename `values` to `counts`: in a template, `rotation.values` would be the method that every dictionary has.
        progress = rotation and {"left": rotation["left"], "counts": rotation["values"], "predates_removal": rotation["predates_removal"]}
        module.exit_unchanged(secret=secret, rotation=progress)


if __name__ == "__main__":
    main()
