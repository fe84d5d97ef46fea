"""Reads one JSON object from a file or standard input. Errors never quote the input."""

import json
from collections.abc import Iterable, Mapping
from pathlib import Path

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.output import warn
from ssod.core.mappings import has_copy_paste_error
from ssod.core.text import NotText, decode_file, find_corruption, has_lost_backslash
from ssod.core.validation_messages import unusual_character_hint


class _DuplicateKey(ValueError):
    pass


def read_json_object(path: Path, description: str) -> dict[str, object]:
    """Raises UsageError if the input is not exactly one JSON object, or if it has a duplicate key."""
    data = read_file_or_stdin(path, description)
    try:
        document = json.loads(decode_file(data), object_pairs_hook=_reject_duplicate_keys)
        json.dumps(document, ensure_ascii=False).encode()  # raises an error for half of a character, such as "\\ud83d"
    except NotText as error:
        raise UsageError(f"{description} in {path} cannot be read: {error}", next_step="nothing was changed") from None
    except json.JSONDecodeError as error:
        hint = unusual_character_hint(error.doc.split("\n")[error.lineno - 1])
        raise UsageError(
            f"{description} in {path} is not JSON: {error.msg} in line {error.lineno}, column {error.colno}{hint}",
            next_step="nothing was changed; fix it and try again",
        ) from None
    except _DuplicateKey as error:
        raise UsageError(
            f"{description} in {path} has a duplicate key: {error}", next_step="nothing was changed; keep only one of them"
        ) from None
    except (ValueError, RecursionError):  # not UTF-8, half of a character, a number with thousands of digits, or nested too deeply
        raise UsageError(
            f"{description} in {path} is not JSON in UTF-8", next_step="nothing was changed; save the file as UTF-8 and try again"
        ) from None
    if not isinstance(document, dict):
        raise UsageError(f"{description} in {path} is not a JSON object", next_step='write {"name": "value", ...}')
    check_text_values(document, path, description)
    return document


def check_text_values(document: Mapping[str, object], path: Path, description: str) -> None:
    """Refuse values that were damaged on their way into the file, and warn of those that may be."""
    if names := [name for name, value in document.items() if isinstance(value, str) and has_lost_backslash(value)]:
        raise UsageError(
            f"{description} in {path} has a control character in {', '.join(names)}; nothing was changed",
            next_step=r"write \\ for a backslash",
        )
    if damaged := [
        f"{name} {damage}" for name, value in document.items() if isinstance(value, str) and (damage := find_corruption(value))
    ]:
        raise UsageError(f"{description} in {path} seems to be corrupted; nothing was changed", conditions=damaged)
    if spaced := [name for name, value in document.items() if isinstance(value, str) and has_copy_paste_error(value)]:
        warn(f"{path}: these values include surrounding spaces, curly quotes or an invisible character: {', '.join(spaced)}")


def require_string_values(document: dict[str, object], description: str) -> dict[str, str]:
    strings = {name: value for name, value in document.items() if isinstance(value, str)}
    if others := sorted(document.keys() - strings.keys()):
        raise UsageError(
            f"these {description} are not text, and nothing was changed: {', '.join(others)}",
            next_step='put numbers and other values in quotes: {"pin": "0815"}',
        )
    return strings


def _reject_duplicate_keys(pairs: Iterable[tuple[str, object]]) -> dict[str, object]:
    members: dict[str, object] = {}
    for name, value in pairs:
        if name in members:
            raise _DuplicateKey(name)
        members[name] = value
    return members
