# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads what the hosts of a cluster have found, and their variables."""

from __future__ import annotations

import re
import typing as t

from ansible.module_utils.common.validation import check_type_dict

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]


def found_lines(variables: t.Mapping[str, t.Any]) -> list[list[str]]:
    """The words of each line that tasks/preflight.yml of the role cluster has printed on a host."""
    return [line.split() for line in variables.get("__sso_found", {}).get("stdout_lines", ())]


def fence_device(variables: t.Mapping[str, t.Any]) -> tuple[str, dict[str, t.Any]]:
    """The agent that powers a host off, and its parameters. They may include a password."""
    return str(variables.get("sso_fence_agent") or ""), dict(check_type_dict(variables.get("sso_fence_parameters") or {}))


def link_address(*, name: str, hostvars: HostVars) -> str:
    """The address at which the members reach this host."""
    return str(hostvars[name].get("sso_cluster_link_address") or hostvars[name].get("ansible_host", name))


def list_nodes(*, members: t.Sequence[str], hostvars: HostVars) -> list[dict[str, t.Any]]:
    """The `name`, `id` and `address` of each member. An id must not change, so one that `is_known` keeps it, and new ones get the next ids."""
    known = {words[1]: int(words[2]) for name in members for words in found_lines(hostvars[name]) if words[0] == "node"}
    new = [name for name in members if name not in known]
    ids = known | {name: number for number, name in enumerate(new, max(known.values(), default=0) + 1)}
    return [{"name": name, "id": ids[name], "address": link_address(name=name, hostvars=hostvars), "is_known": name in known} for name in members]


def online_nodes(status: str) -> list[str]:
    """`status` is the XML of crm_mon."""
    return re.findall(r'<node name="([^"]+)"[^>]* online="true"', status)
