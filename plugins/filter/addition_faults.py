# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says why a server must not be added, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: addition_faults
short_description: List the reasons against the addition of a server
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares the new server with the inventory and with what the servers say. Each reason includes a solution.
positional: _input
options:
  _input:
    description: The server that is to be added.
    type: str
    required: true
  groups:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  looks:
    description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Refuse the addition, with every reason
  ansible.builtin.assert:
    that: _faults | length == 0
    fail_msg: "{{ _faults }}"
  vars:
    _faults: "{{ 's1' | holdfast.sso.addition_faults(groups=groups, looks=looks) }}"
"""

RETURN = r"""
_value:
  description: One sentence for each reason.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import addition_faults as faults


def addition_faults(host: str, groups: t.Mapping[str, t.Sequence[str]], looks: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[str]:
    return faults(host, groups, looks)


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"addition_faults": addition_faults}
