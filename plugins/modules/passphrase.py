#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: passphrase
short_description: "Internal: make the passphrase of backups on the control node"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Makes a file with a random passphrase, if there is none. The passphrase is in no variable, argument, result or diff.
  - If the task makes the file, it prints the path, and asks you to keep a copy.
options:
  path:
    description: The file. A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
  encrypted_like:
    description:
      - A file that ansible-vault may have encrypted. If it is encrypted, the new file is encrypted with the same vault password.
      - If it is not encrypted and the run has several vault passwords, the task fails, unless E(ANSIBLE_VAULT_ENCRYPT_IDENTITY) chooses one.
      - A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
seealso:
  - module: holdfast.sso.master_secret_backup
"""

EXAMPLES = r"""
- name: Make a passphrase for backups
  holdfast.sso.passphrase:
    path: /home/admin/.config/holdfast/production/backup/passphrase
    encrypted_like: /home/admin/.config/holdfast/production/pki/ca.key
  run_once: true
"""

RETURN = r"""
encrypted:
  description: Whether ansible-vault has encrypted the file.
  returned: success
  type: bool
"""
