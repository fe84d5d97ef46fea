#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _choose_server
short_description: "Private: choose the server to ask for the master"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It returns its name as C(server). That is empty if check mode has started no server of the play.
  - Only the roles of this collection use this module. It can change in any release.
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Choose the server to ask for the master
  holdfast.sso._choose_server:
  run_once: true
"""

RETURN = r"""#"""
