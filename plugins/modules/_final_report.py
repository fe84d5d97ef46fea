#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _final_report
short_description: "Private: show the report at the end of a run"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It joins what earlier plays have recorded.
  - Only the roles of this collection use this module. It can change in any release.
options:
  is_site:
    description: Whether the run is one of C(site.yml).
    type: bool
    default: false
  is_strict:
    description: Whether it fails if something needs attention.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Show the report at the end of a run
  holdfast.sso._final_report:
  run_once: true
"""

RETURN = r"""#"""
