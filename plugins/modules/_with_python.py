#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _with_python
short_description: "Private: run a module with a given Python"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs a module on the host, and returns the result of that module. It ignores C(ansible_python_interpreter), which a task cannot override
    if the user sets it with C(-e).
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
  python:
    description: The path of the Python on the host.
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Read a key with the packages of ssod
  holdfast.sso._with_python:
    python: /opt/ssod/current/bin/python
    module: community.crypto.openssl_privatekey_info
    args:
      path: /etc/ssod/tls/server.key
"""

RETURN = r"""#"""
