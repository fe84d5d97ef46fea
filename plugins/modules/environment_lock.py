#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: environment_lock
short_description: "Internal: refuse to continue while another run changes the environment"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Takes the environment's lock on the control node, as M(holdfast.sso.control_node) does. The lock ends with this run of Ansible.
  - The task fails and names the other run if that has the lock. In check mode, it does nothing.
options:
  control_dir:
    description: The C(sso_control_dir).
    type: path
    required: true
  pki_dir:
    description: The C(sso_pki_dir). If it is outside of O(control_dir), it has the lock.
    type: path
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Lock out other runs
  holdfast.sso.environment_lock:
    control_dir: /home/admin/.config/holdfast/production
    pki_dir: /home/admin/.config/holdfast/production/pki
  run_once: true
"""

RETURN = r"""
"""
