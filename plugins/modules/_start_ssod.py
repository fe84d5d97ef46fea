#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _start_ssod
short_description: "Private: start ssod, and show why it does not start"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Starts or restarts C(ssod.service), and enables it. If that fails, the result has the last lines that C(ssod) has logged.
  - Only the roles of this collection use this module. It can change in any release.
options:
  state:
    description: As in M(ansible.builtin.systemd_service).
    type: str
    choices: [started, restarted]
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Start ssod
  holdfast.sso._start_ssod:
    state: started
"""

RETURN = r"""
ssod_log:
  description: The last lines that C(ssod) has logged.
  returned: failure
  type: list
  elements: str
"""
