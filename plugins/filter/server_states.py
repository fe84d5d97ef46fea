# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarizes the states of all servers, for the role master."""

from __future__ import annotations

DOCUMENTATION = r"""
name: server_states
short_description: Summarize the states of all servers
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Lists which servers answer, and which of them encrypt and decrypt. One call of this filter replaces several loops in Jinja, which take
    seconds with hundreds of servers.
positional: _input
options:
  _input:
    description: What M(holdfast.sso.server_info) returned with O(holdfast.sso.server_info#module:everywhere=true). It may be V({}).
    type: dict
    required: true
  proof:
    description: A later result of the module, with O(holdfast.sso.server_info#module:selftest=true). It replaces the input.
    type: dict
"""

EXAMPLES = r"""
- name: List the servers that do not answer
  ansible.builtin.debug:
    msg: "{{ (result | holdfast.sso.server_states).silent }}"
"""

RETURN = r"""
_value:
  description: The states, and the names of the servers by state.
  type: dict
  contains:
    servers:
      description: One entry for each enrolled server, as the module returned it.
      type: list
      elements: dict
    answering:
      description: Servers that answer.
      type: list
      elements: str
    silent:
      description: Servers that do not answer.
      type: list
      elements: str
    proved:
      description: Servers that encrypted and decrypted a value.
      type: list
      elements: str
    unproved:
      description: Servers that answer, but could not encrypt and decrypt a value. Each with the reason.
      type: list
      elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.promotion import server_states


def _server_states(look: t.Mapping[str, t.Any], proof: t.Mapping[str, t.Any] | None = None) -> dict[str, t.Any]:
    return server_states(look, proof or {})._asdict()


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"server_states": _server_states}
