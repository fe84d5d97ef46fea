#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _standby_enrolment
short_description: "Private: enrol a former plain server as a standby"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It refuses a server that cannot be the master, or whose enrolment has no valid signature.
  - Only the roles of this collection use this module. It can change in any release.
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Enrol a former plain server as a standby
  holdfast.sso._standby_enrolment:
"""

RETURN = r"""#"""
