# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Tells Ansible which values to hide in the output of the rest of the run.

Ansible hides a registered text wherever it occurs, and cannot forget it. Variables and registered results keep the real value.
"""

from __future__ import annotations

import typing as t

from ansible.module_utils.secrets import mask_secrets, register_secrets

# Hiding "1" or "true" would garble host names, the recap and the JSON of every result. The gaps would also give the value away.
MIN_HIDDEN_LENGTH = 4
JSON_WORDS = ("true", "false", "null")


def hide_in_output(values: t.Iterable[str]) -> None:
    """Never pass a key: a module sends these values to the control node with its result."""
    register_secrets([each for each in values if len(each.strip()) >= MIN_HIDDEN_LENGTH and each.strip() not in JSON_WORDS])


def list_texts(data: object) -> list[str]:
    """The texts and numbers in nested lists and dictionaries, without the keys."""
    if isinstance(data, dict):
        data = list(data.values())
    if isinstance(data, list):
        return [text for each in data for text in list_texts(each)]
    return [str(data)] if isinstance(data, (str, int, float)) and not isinstance(data, bool) else []


def is_printed_intact(text: str) -> bool:
    """Whether Ansible would hide no part of the text."""
    return mask_secrets(text) == text
