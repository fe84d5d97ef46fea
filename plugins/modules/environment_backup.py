#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: environment_backup
short_description: "Internal: keep a dump and the backup that opens it on the control node"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The name of the directory of a dump ends with C(.part), until a test has shown that a backup of the master secret opens the dump.
  - The role C(recovery) uses this module.
options:
  act:
    description:
      - V(begin) chooses the host that makes the dump, and makes a private directory for the dump in O(directory).
      - V(keep) checks the dump and O(proof), adds the backup and C(manifest.json) to O(directory), and gives it its final name.
      - V(discard) removes O(directory), unless it has its final name.
    type: str
    choices: [begin, keep, discard]
    required: true
  directory:
    description: With V(begin), the directory for all dumps. Otherwise, the RV(directory) that V(begin) has returned.
    type: path
    required: true
  engine:
    description: Kind of the SSO database. V(external) is refused.
    type: str
    choices: [sqlite, postgresql, external]
    required: true
  hosts:
    description: With V(begin), the hosts of the SSO database that answer. Each has the result of the command that asked whether it is the primary.
    type: dict
  dump:
    description: With V(keep), the C(file), C(host), C(made_at) and C(sha256) of the dump.
    type: dict
  secret:
    description: With V(keep), the C(path), C(sha256) and C(protection) of the backup.
    type: dict
  proof:
    description: With V(keep), the result of the test. It has C(proof) or C(refused).
    type: dict
  environment:
    description: With V(keep), the name of the environment.
    type: str
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  idempotent:
    support: none
    details:
      - Each dump has its own directory.
notes:
  - The task always runs on the control node, even if its play is for other hosts.
"""

EXAMPLES = r"""
- name: Make the directory for a dump
  holdfast.sso.environment_backup:
    act: begin
    directory: /home/admin/.config/holdfast/production/backup/environment
    engine: sqlite
    hosts: {sso1: {}}
"""

RETURN = r"""
directory:
  description: The directory of this dump, with its present name.
  returned: success
  type: str
host:
  description: The host that makes the dump.
  returned: with O(act=begin)
  type: str
made_at:
  description: The time of the dump, in UTC.
  returned: with O(act=begin)
  type: str
"""
