#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _promotion_report
short_description: "Private: test all servers after a promotion, and report"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It fails if a server that answers cannot encrypt, or if another server has become the master.
  - Only the roles of this collection use this module. It can change in any release.
options:
  plan:
    description: The result of M(holdfast.sso._promotion_plan).
    type: dict
    default: {}
  restore:
    description: The result of M(holdfast.sso._restore).
    type: dict
    default: {}
  step_down:
    description: The result of the task that has stepped the old master down.
    type: dict
    default: {}
  activation:
    description: The result of M(holdfast.sso._activate).
    type: dict
    default: {}
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Test all servers after a promotion, and report
  holdfast.sso._promotion_report:
    plan: "{{ plan }}"
    activation: "{{ activation }}"
"""

RETURN = r"""#"""
