#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _rclone_files
short_description: "Private: list the files that belong to a configuration of rclone"
version_added: 0.3.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - These are the files in the directory C(rclone.d) beside the configuration that the configuration names, and C(ca.pem) there.
  - Fails if a remote would accept any SFTP server, or if a file is missing. Warns of a file that is named by another path.
options:
  config:
    description: The configuration of rclone on the control node.
    type: path
    required: true
  may_lack_files:
    description: Whether files may be missing. A recovery needs only those of the remote that it reads.
    type: bool
    default: false
    version_added: 0.6.0
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Find the files that rclone needs
  holdfast.sso._rclone_files:
    config: /home/admin/.config/holdfast/production/rclone.conf
"""

RETURN = r"""
paths:
  description: The files on the control node.
  returned: success
  type: list
  elements: str
names:
  description: The names of the files that a host needs, even if the control node lacks them.
  returned: success
  type: list
  elements: str
"""
