#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _on_control_node
short_description: "Private: run a module on the control node"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs a module as the user of Ansible and with its Python, and returns the result of that module.
  - Use it in place of C(delegate_to=localhost). There, C(ansible_become), C(ansible_connection) and C(ansible_python_interpreter) apply if
    the user sets them for all hosts or with C(-e).
  - Only the roles of this collection use this module. It can change in any release.
options:
  module:
    description: The full name of the module.
    type: str
    required: true
  args:
    description: The options of the module.
    type: dict
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Make a directory on the control node
  holdfast.sso._on_control_node:
    module: ansible.builtin.file
    args:
      path: /home/admin/reports
      state: directory
      mode: "0700"
"""

RETURN = r"""#"""
