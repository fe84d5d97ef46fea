"""Decides which names are valid for applications, configurations and servers."""

import re

from ssod.core.limits import NAME_CHARACTERS
from ssod.errors import InvalidValue

VALID_NAME = re.compile(rf"[A-Za-z0-9]([A-Za-z0-9._-]{{0,{NAME_CHARACTERS - 2}}}[A-Za-z0-9])?")


def check_name(kind: str, name: str) -> str:
    if not VALID_NAME.fullmatch(name):
        raise InvalidValue(
            f"{kind} {name!r} is not allowed", next_step=f"use 1 to {NAME_CHARACTERS} letters, digits, and . _ - inside"
        )
    return name
