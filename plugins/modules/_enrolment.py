#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _enrolment
short_description: "Private: enrol a server"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Works like M(holdfast.sso.server). It waits for an C(ssod) that has just started, and predicts the change for one that check mode has not started.
  - Only the roles of this collection use this module. It can change in any release.
options:
  name:
    description: The server's name.
    type: str
    required: true
  address:
    description: Its address.
    type: str
    required: true
  may_become_master:
    description: Whether it is a standby or the master.
    type: bool
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Enrol a server
  holdfast.sso._enrolment:
    name: m2
    address: m2.example.com:7443
    may_become_master: true
"""

RETURN = r"""#"""
