#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: role_variables
short_description: "Internal: refuse role variables with invalid or misread values"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Without quotes, YAML reads C(0470) as the number 312, C(on) as true, and C(12:30:45) as 45045. The task fails if a variable of this
    collection's roles has such a value and should have text. The message names the variable and its place, but not the value.
  - A number that is written as usual, such as C(2026), is accepted as text.
  - Variables that should have a number are checked for numbers such as C(07443), which YAML reads as 3875.
  - The task also fails if a variable without a value replaces a default, if a number is outside its limits, and if a dictionary has a key
    that its role does not know. The message then names the most similar key.
  - The task warns of a variable with nearly the name of one of this collection's variables.
  - The roles use this module.
options:
  hosts:
    description: Hosts whose variables are checked.
    type: list
    elements: str
    required: true
  other_errors:
    description: More reasons to refuse the run. They are printed together with those that the task finds.
    type: list
    elements: str
    default: []
    version_added: 0.2.0
  entry_point:
    description:
      - Also check the variables that only this job uses, such as those of V(password/main). Other playbooks ignore them, because a user's own
        variable may have such a name.
    type: str
    version_added: 0.4.0
extends_documentation_fragment:
  - holdfast.sso._attributes.info
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Refuse variables that YAML has changed
  holdfast.sso.role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true
"""

RETURN = r""" # """
