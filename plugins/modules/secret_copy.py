#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: secret_copy
short_description: "Internal: copy a secret file from the control node to a host"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Copies a file like M(ansible.builtin.copy). If ansible-vault has encrypted the file, the module decrypts it only in memory, never on a
    disk of the control node.
  - The result contains neither the content nor its checksum.
options:
  src:
    description: The file on the control node. The module looks for a relative path in the same places as M(ansible.builtin.copy).
    type: path
    required: true
  dest:
    description: The file on the host.
    type: str
    required: true
  owner:
    description: The owner of the file on the host.
    type: str
  group:
    description: The group of the file on the host.
    type: str
  mode:
    description: The mode of the file on the host, as a quoted octal number. A number such as C(640) without quotes is refused.
    type: raw
    default: "0600"
  lifetime:
    description:
      - After this many seconds, a unit of systemd removes O(dest), even if the run was killed. This needs root.
      - Such a file passes through C(/dev/shm), and not through the temporary directory of Ansible.
    type: int
    version_added: 0.4.0
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
seealso:
  - module: ansible.builtin.copy
"""

EXAMPLES = r"""
- name: Copy the passphrase to the master
  holdfast.sso.secret_copy:
    src: /home/admin/.config/holdfast/production/backup/passphrase
    dest: /run/passphrase
    owner: root
"""

RETURN = r"""
dest:
  description: The file on the host.
  returned: success
  type: str
"""
