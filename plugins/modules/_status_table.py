#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _status_table
short_description: "Private: write the table of the servers"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It sets C(_sso_servers_table).
  - Only the roles of this collection use this module. It can change in any release.
options:
  servers:
    description: The results of M(holdfast.sso.server_info).
    type: list
    elements: dict
    default: []
  members:
    description: The results of M(holdfast.sso._cluster_info).
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Write the table of the servers
  holdfast.sso._status_table:
    servers: "{{ status.results }}"
"""

RETURN = r"""#"""
