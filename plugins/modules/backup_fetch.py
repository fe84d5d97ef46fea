#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: backup_fetch
short_description: "Internal: copy the verified backup from the master to the control node"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Copies the backup and its description, unless the control node has the same files.
  - The task fails if the copy does not have the SHA-256 of the verified backup.
options:
  history:
    description: The history of the backups. If it is given, the task returns it with the new backup.
    type: str
    default: ""
  is_new_period:
    description: Whether the new backup has another passphrase or other recipients.
    type: bool
    default: false
  backup:
    description: What M(holdfast.sso.master_secret_backup) returned on this host.
    type: dict
    required: true
  directory:
    description:
      - The directory on the control node. If it does not exist, it is made with mode 0700.
      - A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
  prefix:
    description: The start of the file's name. Parts of the key id and of the SHA-256 follow.
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Copy the backup to the control node
  holdfast.sso.backup_fetch:
    backup: "{{ made.backup }}"
    directory: /home/admin/.config/holdfast/production/backup
    prefix: production
"""

RETURN = r"""
path:
  description: The backup on the control node. V(none) in check mode if it would be copied.
  returned: success
  type: str
"""
