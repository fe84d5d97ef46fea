# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts a role's variable to a list, in whatever form it was written."""

from __future__ import annotations

DOCUMENTATION = r"""
name: as_list
short_description: "Internal: read a variable as a list, even if it was written as text"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Argument specifications accept text for a list, and leave it as text. This filter converts the text in the same way as they do.
  - The text is split at its commas. Text that begins with C([) is read as JSON, as in C(-e 'sso_auditors=["user:a"]'). Python's quotes, as in
    C(-e "sso_auditors=['user:a']"), work too, and so does C([user:a]).
  - Numbers in the list become text.
  - Users, groups and programs may also be separated in other ways, as in C(group:a; user:b).
positional: _input
options:
  _input:
    description: The list, or text that represents one.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Name the administrators
  ansible.builtin.debug:
    msg: "{{ sso_administrators | holdfast.sso.as_list }}"  # group:a,group:b is ['group:a', 'group:b']
"""

RETURN = r"""
_value:
  description: The list.
  type: list
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"as_list": as_list}
