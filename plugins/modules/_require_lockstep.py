#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _require_lockstep
short_description: "Private: refuse serial and the strategy free"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Fails if the hosts of the play do not run each task together. A play with one host always passes.
  - It is the first task of a role that uses C(run_once), or reads the results of other hosts.
  - Only the roles of this collection use this module. It can change in any release.
options:
  allow_serial:
    description: Whether the role works on one batch of hosts after the other.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true
"""

RETURN = r"""#"""
