# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the pattern for the hosts of a play."""

from __future__ import annotations

DOCUMENTATION = r"""
name: host_pattern
short_description: "Internal: select the groups that the inventory has"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Ansible warns of a group in C(hosts) that the inventory lacks. This filter leaves such groups out.
  - Ansible evaluates C(hosts) in its main process, and so loads all filters of this collection once. Otherwise, each task would load them again.
positional: _input, names
options:
  _input:
    description: The variable C(groups).
    type: dict
    required: true
  names:
    description: The name of each group, as one argument each.
    type: str
    required: true
  otherwise:
    description: The pattern if the inventory has none of these groups. The default selects no host.
    type: str
    default: "!all"
"""

EXAMPLES = r"""
- name: Run on the database, if the inventory has one
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  tasks: []
"""

RETURN = r"""
_value:
  description: The pattern.
  type: str
"""

import typing as t


def host_pattern(groups: t.Mapping[str, t.Any], *names: str, otherwise: str = "!all") -> str:
    return ":".join(name for name in names if name in groups) or otherwise


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"host_pattern": host_pattern}
