#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _replace_passphrase
short_description: "Private: replace the passphrase of backups on the control node"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Keeps the present file as C(PATH.until-TIME), and then writes the new passphrase. No passphrase is in a variable, argument, result or diff.
  - Only the roles of this collection use this module. It can change in any release.
options:
  path:
    description: The file with the passphrase.
    type: path
    required: true
  source:
    description: A file with the new passphrase. Without it, the passphrase is random.
    type: path
  encrypted_like:
    description: Unless ansible-vault has encrypted O(path), this file decides about the vault password, as in M(holdfast.sso.passphrase).
    type: path
    required: true
  history:
    description: The history of the backups, from M(holdfast.sso.master_plan).
    type: str
    default: ""
  may_be_retired:
    description: Whether O(source) may have a passphrase that was retired.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Replace the passphrase by a random one
  holdfast.sso._replace_passphrase:
    path: /home/admin/.config/holdfast/production/backup/passphrase
    encrypted_like: /home/admin/.config/holdfast/production/pki/ca.key
  run_once: true
"""

RETURN = r"""#"""
