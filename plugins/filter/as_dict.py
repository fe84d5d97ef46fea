# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts a role's variable to a dictionary, in whatever form it was written."""

from __future__ import annotations

DOCUMENTATION = r"""
name: as_dict
short_description: "Internal: read a variable as a dictionary, even if it was written as text"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Argument specifications accept text for a dictionary, and leave it as text. This filter converts the text in the same way as they do.
  - The text is JSON, or C(KEY=VALUE) pairs with commas between them.
positional: _input
options:
  _input:
    description: The dictionary, or text that represents one.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show who holds shares
  ansible.builtin.debug:
    msg: "{{ (sso_backup_shares | holdfast.sso.as_dict).holders }}"
"""

RETURN = r"""
_value:
  description: The dictionary.
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"as_dict": as_dict}
