# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the reasons why a run must not start, for the roles of this collection."""

from __future__ import annotations

DOCUMENTATION = r"""
name: environment_faults
short_description: List the reasons why a run of site.yml must not start
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Checks whether the groups of the inventory fit together, and whether they fit the hosts and the SSO database. Each fault includes a
    solution.
positional: _input
options:
  _input:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  looks:
    description:
      - For each host of the run, the result of M(holdfast.sso.server_info), or a result that says that the host is unreachable.
      - Without it, only the groups are compared with each other.
    type: dict
  topologies:
    description: For each host of the run, its C(sso_topology).
    type: dict
    default: {}
  managed:
    description: The hosts on which Pacemaker manages the master.
    type: list
    elements: str
    default: []
  parts:
    description:
      - For each host, a list of what it has. V(keyring) is a sealed copy of the master secret, V(sqlite) an SSO database that its C(ssod)
        uses, and V(postgresql) any PostgreSQL.
    type: dict
    default: {}
  engine:
    description: The C(sso_database_engine).
    type: str
    default: postgresql
  database_address:
    description: The C(sso_database_address).
    type: str
    default: ""
  sources:
    description: The inventories, as given to C(ansible-playbook) with C(-i).
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Refuse an inventory that contradicts the environment
  ansible.builtin.assert:
    that: _sso_faults | length == 0
    fail_msg: "{{ _sso_faults }}"
  vars:
    _sso_faults: "{{ groups | holdfast.sso.environment_faults(looks=looks, topologies=topologies) }}"
"""

RETURN = r"""
_value:
  description: One sentence for each fault.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.environment import Inventory, Seen, faults, incomplete


def environment_faults(
    groups: t.Mapping[str, t.Sequence[str]],
    looks: t.Mapping[str, t.Mapping[str, t.Any]] | None = None,
    topologies: t.Mapping[str, str] | None = None,
    managed: t.Sequence[str] = (),
    engine: str = "postgresql",
    database_address: str = "",
    sources: t.Sequence[str] | None = None,
    parts: t.Mapping[str, t.Sequence[str]] | None = None,
) -> list[str]:
    inventory = Inventory(groups, topologies or {}, engine, database_address, sources or ())
    if looks is None:
        return incomplete(inventory)
    silent = [name for name, look in looks.items() if look.get("unreachable")]
    servers = {name: look for name, look in looks.items() if name in groups.get("sso_servers", ())}
    return faults(inventory, Seen(servers, managed, silent, parts or {}))


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"environment_faults": environment_faults}
