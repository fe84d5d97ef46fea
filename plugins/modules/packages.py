#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs the module of the host's package manager."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: packages
short_description: "Internal: install packages of the distribution"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Installs packages without those that they only recommend. It upgrades no package that is installed.
  - apt fetches new package lists only if the old ones fail.
options:
  names:
    description: The packages.
    type: list
    elements: str
    required: true
  manager:
    description: The host's package manager.
    type: str
    choices: [apt, dnf]
    required: true
  start_services:
    description: Whether apt may start the services of the packages. dnf starts none.
    type: bool
    default: true
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  diff_mode:
    support: full
"""

EXAMPLES = r"""
- name: Install rclone
  holdfast.sso.packages:
    names: [rclone]
    manager: apt
  become: true
"""

RETURN = r"""#"""
