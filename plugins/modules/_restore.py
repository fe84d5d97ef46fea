#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _restore
short_description: "Private: restore a backup of the control node on a server"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Copies the backup and what opens it into the host's memory, and runs M(holdfast.sso.master_secret_restore).
  - Only the roles of this collection use this module. It can change in any release.
options:
  backup:
    description: The result of C(choose_backup) in C(plugins/plugin_utils/_master/restore.py).
    type: dict
    required: true
  only_check:
    description: Whether to only compare the backup with the database and with the server's memory.
    type: bool
    default: false
  is_optional:
    description: Whether the task succeeds without a backup that opens and fits.
    type: bool
    default: false
  make_snapshot_key:
    description: Whether to make a key for snapshots with the same protection.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Restore a backup of the control node on a server
  holdfast.sso._restore:
    backup: "{{ plan.backup }}"
"""

RETURN = r"""#"""
