#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _plan
short_description: "Private: refuse what cannot work, and plan the run"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It follows M(holdfast.sso._survey), and returns the fields of C(Plan) in C(plugins/plugin_utils/_server/plan.py).
  - Only the roles of this collection use this module. It can change in any release.
options:
  scope:
    description: V(platform) refuses only distributions and closed ports.
    type: str
    choices: [environment, platform]
    default: environment
  heading:
    description: The message of a refusal.
    type: str
    default: refused
  others:
    description: The results of the survey of hosts outside the play.
    type: list
    elements: dict
    default: []
  running_servers:
    description: In a play of only servers, those whose ports must be open.
    type: list
    elements: str
  firewalls_are_open:
    description: Whether this run has opened its ports in firewalld already.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Refuse what cannot work, and plan the run
  holdfast.sso._plan:
  run_once: true
"""

RETURN = r"""#"""
