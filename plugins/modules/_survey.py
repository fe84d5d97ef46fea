#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _survey
short_description: "Private: read a host and its variables"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Checks the host's variables, reads the host, and sets C(_sso_host). C(Host) in C(plugins/plugin_utils/_model/host.py) describes that.
  - It returns the result of M(holdfast.sso.host_state).
  - Only the roles of this collection use this module. It can change in any release.
options:
  scope:
    description: V(platform) does not ask the SSO database. V(outside) asks a host that the play leaves out, if the run needs its answer, and sets nothing.
    type: str
    choices: [environment, platform, outside]
    default: environment
  test_ports:
    description: Whether to test the ports of the other hosts.
    type: bool
    default: true
  as_standby:
    description: Whether the server may become the master, whatever the inventory says.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Read a host and its variables
  holdfast.sso._survey:
"""

RETURN = r"""#"""
