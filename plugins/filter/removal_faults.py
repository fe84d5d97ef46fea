# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says why a server must not be removed, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: removal_faults
short_description: List the reasons against the removal of a server
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares what the operator asks for with the inventory and with what the servers say. Each reason includes a solution.
positional: _input
options:
  _input:
    description: The server that is to be removed.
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
  rotate:
    description: Whether to rotate the master secret after the removal, as the operator wrote it.
    type: raw
    default: ""
  is_gone:
    description: Whether the operator says that the host is lost for good.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Refuse the removal, with every reason
  ansible.builtin.assert:
    that: _faults | length == 0
    fail_msg: "{{ _faults }}"
  vars:
    _faults: "{{ 's1' | holdfast.sso.removal_faults(groups=groups, looks=looks, rotate='yes') }}"
"""

RETURN = r"""
_value:
  description: One sentence for each reason.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import removal_faults as faults


def removal_faults(
    host: str, groups: t.Mapping[str, t.Sequence[str]], looks: t.Mapping[str, t.Mapping[str, t.Any]], rotate: t.Any = "", is_gone: bool = False
) -> list[str]:
    return faults(host, groups, looks, rotate=rotate, is_gone=is_gone)


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"removal_faults": removal_faults}
