# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Joins a host and a port."""

from __future__ import annotations

DOCUMENTATION = r"""
name: host_port
short_description: "Internal: join a host and a port"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Writes C(HOST:PORT) as in URLs and C(ssod.toml), with an IPv6 address in brackets.
positional: _input, port
options:
  _input:
    description: A name, an IPv4 address or an IPv6 address.
    type: str
    required: true
  port:
    description: The port.
    type: int
    required: true
"""

EXAMPLES = r"""
- name: Show where the server is reached
  ansible.builtin.debug:
    msg: "{{ ansible_host | holdfast.sso.host_port(7443) }}"  # 2001:db8::11 is [2001:db8::11]:7443
"""

RETURN = r"""
_value:
  description: The host and the port.
  type: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import host_port


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"host_port": host_port}
