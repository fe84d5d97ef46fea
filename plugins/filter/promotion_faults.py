# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the reasons why a server must not become the master now, for the role master."""

from __future__ import annotations

DOCUMENTATION = r"""
name: promotion_faults
short_description: List the reasons against a promotion
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares what the new master says with the inventory, the cluster and the backups on the control node.
positional: _input
options:
  _input:
    description: The host that is to be the master.
    type: str
    required: true
  groups:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  look:
    description: What M(holdfast.sso.server_info) returned for the host, also if it failed.
    type: dict
    required: true
  trial:
    description: What M(holdfast.sso.master_server) returned for the host in check mode, also if it failed.
    type: dict
    default: {}
  topology:
    description: The C(sso_topology).
    type: str
    default: standby_promotion
  database:
    description: The C(sso_database_engine).
    type: str
    default: postgresql
  moved:
    description: The cluster resource that moves the database.
    type: str
    default: ""
  cluster:
    description: The output of C(crm_mon) on the host.
    type: str
    default: ""
  restore:
    description: The reasons why the master secret could not be restored on the host.
    type: list
    elements: str
    default: []
  expected_epoch:
    description: The epoch in which the promotion was requested (a number that rises with each change of the master).
    type: int
"""

EXAMPLES = r"""
- name: Refuse the promotion, with every reason
  ansible.builtin.assert:
    that: _faults | length == 0
    fail_msg: "{{ _faults }}"
  vars:
    _faults: "{{ 'm2' | holdfast.sso.promotion_faults(groups=groups, look=look) }}"
"""

RETURN = r"""
_value:
  description: One sentence for each reason.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.promotion import STANDBY, Asked, Inventory
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.promotion import promotion_faults as faults


def promotion_faults(
    host: str,
    groups: t.Mapping[str, t.Sequence[str]],
    look: t.Mapping[str, t.Any],
    trial: t.Mapping[str, t.Any] | None = None,
    topology: str = STANDBY,
    database: str = "postgresql",
    moved: str = "",
    cluster: str = "",
    restore: t.Sequence[str] = (),
    expected_epoch: str | int | None = None,
) -> list[str]:
    epoch = None if expected_epoch in (None, "") else int(expected_epoch)
    return faults(host, Inventory(groups, topology, database, moved), Asked(look, trial or {}, cluster, restore, epoch))


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"promotion_faults": promotion_faults}
