# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a task call a function in plugins/plugin_utils by its name, so that a decision needs no filter of its own."""

from __future__ import annotations

DOCUMENTATION = r"""
name: _decide
short_description: "Private: call a function that decides what a role does"
version_added: 0.3.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Passes its named arguments to a function in C(plugins/plugin_utils). The function's docstring describes them.
  - Only the roles of this collection use this filter. It can change in any release.
positional: _input
options:
  _input:
    description: The function. C(_cluster.members.link_address) is C(link_address) in C(plugins/plugin_utils/_cluster/members.py).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the address of this member
  ansible.builtin.debug:
    msg: "{{ '_cluster.members.link_address' | holdfast.sso._decide(name=inventory_hostname, hostvars=hostvars) }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

import dataclasses
import functools
import importlib
import typing as t


def find_function(name: str) -> t.Callable[..., t.Any]:
    """If the function's only parameter is a dataclass, the arguments are its fields."""
    module, _dot, attribute = name.rpartition(".")
    function = getattr(importlib.import_module(f"ansible_collections.holdfast.sso.plugins.plugin_utils.{module}"), attribute)
    types = [each for parameter, each in t.get_type_hints(function).items() if parameter != "return"]
    if len(types) != 1 or not dataclasses.is_dataclass(types[0]):
        return function
    return functools.wraps(types[0], updated=())(lambda *args, **kwargs: function(types[0](*args, **kwargs)))


def decide(function: str, /, **arguments: t.Any) -> t.Any:
    return find_function(function)(**arguments)


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"_decide": decide}
