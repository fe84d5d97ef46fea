# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the standby that replaces a lost master, for the role master."""

from __future__ import annotations

DOCUMENTATION = r"""
name: lost_master
short_description: Choose the standby that replaces a lost master
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Lists the standbys that could become the master now, in the order of the inventory, and the reasons against a promotion.
positional: _input
options:
  _input:
    description: What M(holdfast.sso.server_info) returned for a server that reaches the SSO database. Empty if there is none.
    type: dict
    required: true
  groups:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  topology:
    description: The C(sso_topology).
    type: str
    default: standby_promotion
  mode:
    description: The C(sso_event_mode).
    type: str
    default: ask
  environment:
    description: The C(sso_environment).
    type: str
    default: default
  told:
    description: The environment that the alert names. By default, that of the inventory.
    type: str
  is_asked_for:
    description: Whether a person has confirmed the promotion, by entering the present epoch (a number that each new master raises).
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Show which standby would become the master
  ansible.builtin.debug:
    msg: "{{ (look | holdfast.sso.lost_master(groups=groups)).standbys | first }}"
"""

RETURN = r"""
_value:
  description: C(refusals) has one sentence for each reason to do nothing. C(standbys) has the names of the possible new masters.
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.promotion import STANDBY, Inventory, answer_lost


def lost_master(
    look: t.Mapping[str, t.Any],
    groups: t.Mapping[str, t.Sequence[str]],
    topology: str = STANDBY,
    mode: str = "ask",
    environment: str = "default",
    told: str | None = None,
    is_asked_for: bool = False,
) -> dict[str, list[str]]:
    return answer_lost(look, Inventory(groups, topology), mode=mode, told=told or environment, environment=environment, is_asked_for=is_asked_for)._asdict()


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"lost_master": lost_master}
