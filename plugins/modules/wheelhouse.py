#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: wheelhouse
short_description: "Internal: build the packages of ssod on the control node"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Builds one archive for each combination of Python and architecture, unless the cache has it.
options:
  platforms:
    description: The C(host.platform) of M(holdfast.sso.host_state), for each host.
    type: list
    elements: dict
    required: true
  cache:
    description: The C(sso_wheelhouse).
    type: path
    required: true
  python:
    description: The C(sso_wheelhouse_python).
    type: path
    required: true
  with_dependencies:
    description: If V(false), the hosts get the dependencies of C(ssod) from a package index.
    type: bool
    default: true
  archive:
    description: The C(sso_wheelhouse_archive). If it is not empty, the task takes all packages from it, and does not run pip.
    type: path
  for_client:
    description: Whether to include only the packages that C(ssoctl) needs on a client.
    type: bool
    default: false
    version_added: 0.5.0
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  check_mode:
    support: partial
    details:
      - It fills the cache in check mode too, because the role compares the hosts with the result.
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Build ssod for Debian 13
  holdfast.sso.wheelhouse:
    platforms: [{python: "3.13", architecture: x86_64}]
    cache: ~/.cache/holdfast/wheelhouse
    python: "{{ ansible_playbook_python }}"
"""

RETURN = r"""
wheelhouses:
  description: For each platform, such as V(3.13 x86_64), the C(archive), the C(version) of C(ssod), its C(directory) on a host, and its C(sha256).
  returned: success
  type: dict
"""
