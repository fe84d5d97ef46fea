# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says why an environment cannot be recovered to these hosts, for the role recovery."""

from __future__ import annotations

DOCUMENTATION = r"""
name: recovery_faults
short_description: List the reasons against the recovery of an environment
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Checks the files on the control node, the inventory, and whether the hosts are empty. Each reason includes a solution.
positional: _input
options:
  _input:
    description: The dump of the SSO database, a file on the control node.
    type: str
    required: true
  secret:
    description: The backup of the master secret, a file on the control node.
    type: str
    required: true
  groups:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  kind:
    description: The database engine that wrote the dump, and the major version of PostgreSQL. Empty if the file is not a dump.
    type: str
    default: ""
  sha256:
    description: The SHA-256 of the dump.
    type: str
    default: ""
  opener_fault:
    description: What is missing to open the backup. Empty if nothing is missing.
    type: str
    default: ""
  topology:
    description: The C(sso_topology).
    type: str
    default: standby_promotion
  engine:
    description: The C(sso_database_engine).
    type: str
    default: postgresql
  version:
    description: The major version of PostgreSQL that would restore the dump. V(0) if it is not known.
    type: int
    default: 0
  holds:
    description: For each host, the parts of an environment that it already has, and the SHA-256 of the dump that they belong to.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Refuse the recovery, with every reason
  ansible.builtin.assert:
    that: _faults | length == 0
    fail_msg: "{{ _faults }}"
  vars:
    _faults: "{{ '/backup/database.dump' | holdfast.sso.recovery_faults(secret='/backup/secret.age', groups=groups) }}"
"""

RETURN = r"""
_value:
  description: One sentence for each reason.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.recovery import Dump, Target
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.recovery import recovery_faults as faults


def recovery_faults(
    dump: str,
    secret: str,
    groups: t.Mapping[str, t.Sequence[str]],
    kind: str = "",
    sha256: str = "",
    opener_fault: str = "",
    topology: str = "standby_promotion",
    engine: str = "postgresql",
    version: int = 0,
    holds: t.Mapping[str, t.Sequence[str]] | None = None,
) -> list[str]:
    return faults(Dump(dump, kind, sha256), secret, opener_fault, Target(groups, topology, engine, version, holds or {}))


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"recovery_faults": recovery_faults}
