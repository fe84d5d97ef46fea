#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _guard
short_description: "Private: refuse a run that lacks hosts or variables"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Fails if the inventory or C(--limit) leaves a playbook of this collection no host for its work, or if a required variable is not set.
  - Only the playbooks of this collection use this module. It can change in any release.
options:
  playbook:
    description: The name of the playbook, without C(.yml).
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes.info
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Refuse a promotion without a new master
  holdfast.sso._guard:
    playbook: promote_master
  run_once: true
"""

RETURN = r"""
reasons:
  description: What the run lacks.
  returned: failure
  type: list
  elements: str
"""
