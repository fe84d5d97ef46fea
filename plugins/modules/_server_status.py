#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _server_status
short_description: "Private: ask a server for the state of all servers"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It returns the result of M(holdfast.sso.server_info), and C(is_enough) if no other server need be asked. It never fails.
  - Only the roles of this collection use this module. It can change in any release.
options:
  asked_before:
    description: How many servers the loop has asked.
    type: int
    default: 0
  has_early_answers:
    description: Whether the previous play has asked the hosts, so that their answers still count.
    type: bool
    default: false
  must_reach_database:
    description: Whether only the answer of a server with the newest database is enough.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Ask a server for the state of all servers
  holdfast.sso._server_status:
"""

RETURN = r"""#"""
