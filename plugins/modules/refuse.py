#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: refuse
short_description: "Internal: fail, and print each reason once"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The task fails if there is a reason. Ansible then prints each reason once, on its own line.
  - The roles use this module.
options:
  reasons:
    description: One reason, or a list of reasons. Empty ones do not count.
    type: raw
    required: true
  heading:
    description: The message of the failed task.
    type: str
    default: refused
  warnings:
    description: What to print as warnings. They do not make the task fail.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - holdfast.sso._attributes.info
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Refuse an environment without a standby
  holdfast.sso.refuse:
    reasons: "group sso_standbys is empty: name a host that may become the master"
  when: groups['sso_standbys'] | length == 0
"""

RETURN = r"""
reasons:
  description: The reasons, each once.
  returned: failure
  type: list
  elements: str
"""
