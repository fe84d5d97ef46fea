#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _server_keys
short_description: "Private: plan the list of the servers' keys"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It returns the C(content) of the list, the servers where it is C(outdated), and those that were C(missed).
  - Only the roles of this collection use this module. It can change in any release.
options:
  servers:
    description: The results of the task that has read the files of the servers.
    type: list
    elements: dict
    default: []
  services:
    description: The same for PostgreSQL and Prometheus.
    type: list
    elements: dict
    default: []
  roster:
    description: The results of M(holdfast.sso.server_info). The last one counts.
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Plan the list of the servers' keys
  holdfast.sso._server_keys:
    servers: "{{ files.results }}"
"""

RETURN = r"""#"""
