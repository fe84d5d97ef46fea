"""Decides which names are valid for applications, configurations and servers."""

import re

from ssod.core.limits import MAX_NAME_LENGTH
from ssod.errors import InvalidValue

VALID_NAME_PATTERN = re.compile(rf"[A-Za-z0-9]([A-Za-z0-9._-]{{0,{MAX_NAME_LENGTH - 2}}}[A-Za-z0-9])?")


def require_valid_name(kind: str, name: str) -> str:
    if not VALID_NAME_PATTERN.fullmatch(name):
        raise InvalidValue(
            f"{kind} {name!r} is not allowed", next_step=f"use 1 to {MAX_NAME_LENGTH} letters, digits, and . _ - inside"
        )
    return name
