"""Reads one JSON object from a file or standard input. Errors never quote the input."""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path

from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import read_input
from ssod.cli.common.output import warn
from ssod.core.mappings import is_spaced
from ssod.core.text import NotText, damage_to, has_lost_backslash, text_of
from ssod.core.validation_messages import odd_character


class _Repeated(ValueError):
    pass


def read_object(path: Path, what: str) -> dict[str, object]:
    """Raises UsageRefused if the input is not exactly one JSON object, or if it has a member twice."""
    data = read_input(path, what)
    try:
        document = json.loads(text_of(data), object_pairs_hook=_without_repeats)
        json.dumps(document, ensure_ascii=False).encode()  # raises an error for half of a character, such as "\\ud83d"
    except NotText as error:
        raise UsageRefused(f"{what} in {path} cannot be read: {error}", next_step="nothing was changed") from None
    except json.JSONDecodeError as error:
        odd = odd_character(error.doc.split("\n")[error.lineno - 1])
        raise UsageRefused(
            f"{what} in {path} is not JSON: {error.msg} in line {error.lineno}, column {error.colno}{odd}",
            next_step="nothing was changed; fix it and try again",
        ) from None
    except _Repeated as error:
        raise UsageRefused(
            f"{what} in {path} has a member twice: {error}", next_step="nothing was changed; leave one of them"
        ) from None
    except (ValueError, RecursionError):  # not UTF-8, half of a character, a number with thousands of digits, or nested too deeply
        raise UsageRefused(
            f"{what} in {path} is not JSON in UTF-8", next_step="nothing was changed; save the file as UTF-8 and try again"
        ) from None
    if not isinstance(document, dict):
        raise UsageRefused(f"{what} in {path} is not a JSON object", next_step='write {"name": "value", ...}')
    if names := [name for name, value in document.items() if isinstance(value, str) and has_lost_backslash(value)]:
        raise UsageRefused(
            f"{what} in {path} has a control character in {', '.join(names)}; nothing was changed",
            next_step=r"write \\ for a backslash",
        )
    if damaged := [
        f"{name} {damage}" for name, value in document.items() if isinstance(value, str) and (damage := damage_to(value))
    ]:
        raise UsageRefused(f"{what} in {path} is not as it was written; nothing was changed", conditions=damaged)
    if spaced := [name for name, value in document.items() if isinstance(value, str) and is_spaced(value)]:
        warn(f"{path}: a space or curly quotes around the value, or an invisible character, is part of it: {', '.join(spaced)}")
    return document


def _without_repeats(pairs: Iterable[tuple[str, object]]) -> dict[str, object]:
    found: dict[str, object] = {}
    for name, value in pairs:
        if name in found:
            raise _Repeated(name)
        found[name] = value
    return found
