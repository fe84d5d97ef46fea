# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the variables of the hosts of a cluster."""

import re
import typing as t

from ansible.module_utils.common.validation import check_type_dict

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]


def fence_device(variables: t.Mapping[str, t.Any]) -> tuple[str, dict[str, t.Any]]:
    """The agent that powers a host off, and its parameters. They may include a password."""
    return str(variables.get("sso_fence_agent") or ""), dict(check_type_dict(variables.get("sso_fence_parameters") or {}))


def link_address(*, name: str, hostvars: HostVars) -> str:
    """The address at which the members reach this host."""
    return str(hostvars[name].get("sso_cluster_link_address") or hostvars[name].get("ansible_host", name))


def online_nodes(status: str) -> list[str]:
    """`status` is the XML of crm_mon."""
    return re.findall(r'<node name="([^"]+)"[^>]* online="true"', status)
