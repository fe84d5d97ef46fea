#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _report
short_description: "Private: show a report"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Works like M(ansible.builtin.debug), but keeps the lines of a text, and also shows it with C(display_ok_hosts=false).
  - Only the roles of this collection use this module. It can change in any release.
options:
  msg:
    description: A text, or a list of texts. Each begins on a new line.
    type: raw
    required: true
  errors:
    description: If there are any, the task shows them below the report, and fails. Empty ones do not count.
    type: list
    elements: str
    default: []
  heading:
    description: The message of the failed task.
    type: str
    default: failed
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Show the result
  holdfast.sso._report:
    msg: m2 is the master
  run_once: true
"""

RETURN = r"""#"""
