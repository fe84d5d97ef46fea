# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes a value in TOML."""

from __future__ import annotations

DOCUMENTATION = r"""
name: to_toml
short_description: "Internal: write a value in TOML"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Writes text, a number, a truth value or a list of these.
  - JSON is almost the same. But P(ansible.builtin.to_json#filter) writes an emoji as two escape sequences, which TOML refuses.
positional: _input
options:
  _input:
    description: The value.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Write a line of a TOML file
  ansible.builtin.debug:
    msg: "environment = {{ 'Prod 🚀' | holdfast.sso.to_toml }}"
"""

RETURN = r"""
_value:
  description: The value in TOML.
  type: str
"""

import json
import typing as t

from ansible.errors import AnsibleFilterError


def to_toml(value: t.Any) -> str:
    if value is None or isinstance(value, t.Mapping):
        raise AnsibleFilterError(f"cannot be written as an inline TOML value: {value}")
    # JSON does not escape this control character, and TOML does not accept it.
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"to_toml": to_toml}
