# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says which servers need a restart, and in which order, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: restart_order
short_description: List the servers that need a restart, in order
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Lists the servers that run another version or configuration than the one on their disks. Standbys come first, and the master last.
positional: _input
options:
  _input:
    description: The hosts of the run.
    type: list
    elements: str
    required: true
  hostvars:
    description: The variables of the hosts, with the results of the tasks of the role.
    type: dict
    required: true
  written:
    description: For check mode, names of registered results. Each says whether a run would change a file that a server reads at its start.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Show which server is restarted first
  ansible.builtin.debug:
    msg: "{{ ansible_play_batch | holdfast.sso.restart_order(hostvars) | first }}"
"""

RETURN = r"""
_value:
  description: The names of the servers.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import Running
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import restart_order as order


def _running(host: t.Mapping[str, t.Any], written: t.Sequence[str]) -> Running:
    server = (host.get("__sso_before") or {}).get("server") or {}
    return Running(
        findings=host["__sso_running"]["stdout_lines"],
        is_written=any((host.get(name) or {}).get("changed") for name in written),
        mastership=server.get("mastership") or "passive",
        keeps_copy=bool(host.get("_sso_keeps_copy")),
    )


def restart_order(hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]], written: t.Sequence[str] = ()) -> list[str]:
    return order({name: _running(hostvars[name], written) for name in hosts})


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"restart_order": restart_order}
