# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads a variable as a list or as a dictionary, even if it was written as text."""

import ast
import contextlib
import json
import re
import typing as t

from ansible.errors import AnsibleError, AnsibleFilterError
from ansible.module_utils.common.validation import check_type_dict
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


def lists_deliveries(read_variable: t.Callable[[str], t.Any]) -> bool:
    try:
        return read_variable("sso_deliveries") not in (None, "", [], "[]")
    except AnsibleError:  # it needs a variable of another play
        return True


def _split_at_commas(text: str) -> list[t.Any]:
    return [part.strip() for part in text.split(",") if part.strip()]


def _parse_bracketed_list(text: str) -> list[t.Any]:
    for parse in (json.loads, ast.literal_eval):
        with contextlib.suppress(ValueError, SyntaxError):
            return parse(text)
    if match := _UNQUOTED_LIST_PATTERN.fullmatch(text):
        return _split_at_commas(match[1])
    raise AnsibleFilterError(f"expected a list, but this text is not valid JSON: {text}")


def as_dict(value: t.Any) -> dict[str, t.Any]:
    if value is None or value == "":
        return {}
    try:
        return check_type_dict(value)
    except TypeError as error:
        raise AnsibleFilterError(f"this is not a dictionary: {value}") from error
