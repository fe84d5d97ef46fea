# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Turns the option `generate` into a request. The server makes the values, and checks the limits of a rule."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError

_RULE_CONVERTERS: dict[str, t.Callable[[t.Any], t.Any]] = {"length": int, "characters": str}


def parse_generation_rules(items: t.Iterable[t.Any]) -> dict[str, dict[str, t.Any]]:
    """The rule of each field. An item is a name, or a dictionary with `name`."""
    rules = {}
    for number, item in enumerate(items, start=1):
        rule = dict(item) if isinstance(item, dict) else {"name": item}
        try:
            name = rule.pop("name").strip()
            rules[name] = {option: _RULE_CONVERTERS[option](value) for option, value in rule.items()}
        except (AttributeError, KeyError, TypeError, ValueError):
            raise SsodError(
                "invalid-value",
                f"item {number} of generate is neither the name of a field nor a rule",
                "write a rule as {name: FIELD, length: 32, characters: alphanumeric}",
            ) from None
    return rules
