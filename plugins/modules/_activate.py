#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _activate
short_description: "Private: activate the new master"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Works like M(holdfast.sso.master_server), with the epoch after the step-down. If that fails, it says who the master is now.
  - Only the roles of this collection use this module. It can change in any release.
options:
  plan:
    description: The result of M(holdfast.sso._promotion_plan).
    type: dict
    required: true
  step_down:
    description: The result of the task that has stepped the old master down.
    type: dict
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Activate the new master
  holdfast.sso._activate:
    plan: "{{ plan }}"
    step_down: "{{ step_down }}"
"""

RETURN = r"""#"""
