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

import ast
import contextlib
import json
import re
import typing as t

from ansible.errors import AnsibleFilterError
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import split_principals

# A list as in YAML, such as [group:a, group:b].
_UNQUOTED_LIST_PATTERN = re.compile(r"""\s*\[([^\[\]{}"'\u201c\u201d]*)\]\s*""")


def as_list(value: t.Any) -> list[t.Any]:
    if value is None:
        return []
    if isinstance(value, str):
        value = _parse_bracketed_list(value) if value.lstrip().startswith("[") else _split_at_commas(value)
    elif isinstance(value, (bool, int, float)):
        value = [value]
    elif isinstance(value, t.Mapping):
        raise AnsibleFilterError(f"expected a list, but got a dictionary: {', '.join(map(str, value))}")
    value = [str(each) if isinstance(each, (int, float)) and not isinstance(each, bool) else each for each in value]
    return [part for each in value for part in (split_principals(each) if isinstance(each, str) else [each])]


def _split_at_commas(text: str) -> list[t.Any]:
    return [part.strip() for part in text.split(",") if part.strip()]


def _parse_bracketed_list(text: str) -> list[t.Any]:
    for parse in (json.loads, ast.literal_eval):
        with contextlib.suppress(ValueError, SyntaxError):
            return parse(text)
    if match := _UNQUOTED_LIST_PATTERN.fullmatch(text):
        return _split_at_commas(match[1])
    raise AnsibleFilterError(f"expected a list, but this text is not valid JSON: {text}")


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"as_list": as_list}
