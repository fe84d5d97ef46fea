"""Explains what is wrong with a JSON or TOML document: which field, why, and how to correct it. The explanation never quotes a
value.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Mapping
from enum import EnumType
from typing import Literal, get_args, get_origin, get_type_hints

# For each type, by its name in msgspec: the word for people, and how to write such a value.
TYPE_HINTS = {
    "str": ("text", 'put it in quotes, such as "5432"'),
    "int": ("a whole number", "write digits, without quotes"),
    "float": ("a number", "write digits, without quotes"),
    "bool": ("true or false", "write true or false, without quotes"),
    "array": ("a list", 'write ["one", "two"]'),
    "object": ("an object with members", 'write {"name": "value"}'),
    "null": ("null", "leave it out"),
    "datetime": ("a time", "write it such as 2026-12-31T10:00:00Z"),
}
PORT_PATTERN = "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])"
# For fields that must match a regular expression: how to write the value. The key is the last part of the field's name.
PATTERN_HINTS = {
    "name": "letters, digits, dots and hyphens, and no dot or hyphen at either end",
    "address": "HOST:PORT, with a port up to 65535",
    "listen": "ADDRESS:PORT, with a port up to 65535",
    "credential": "sealing-key, or a name that begins with sealing-key-",
    "environment": "1 to 256 characters on one line",
    "serial": "up to 40 hexadecimal digits in lower case",
}
# Special spaces and quotes that editors and web pages use instead of plain ones, and invisible characters.
_UNUSUAL_CHARACTER = re.compile("[\u00a0\u00ad\u2000-\u200b\u200e\u200f\u202f\u2060\u3000\ufeff\u2018-\u201f]")
_PYTHON_TYPES = {"str": str, "int": int, "float": float, "bool": bool, "array": list, "object": dict, "null": type(None)}
_PATH_SUFFIX = re.compile(r" - at `(?:key in )?(\$[^`]*)`$")
_TYPE_ERROR = re.compile(r"Expected `([^`]+)`, got `([^`]+)`")
_LIMIT_ERROR = re.compile(r"Expected `(\w+)`(?: of length)? ([<>]=?) (\S+)")
_FIELD_ERROR = re.compile(r"Object (contains unknown|missing required) field `([^`]*)`")


def unusual_character_hint(line: str) -> str:
    """The end of a message about an unreadable line: it names an unusual character that may be the cause. "" if there is none."""
    match = _UNUSUAL_CHARACTER.search(line)
    return f"; it has a {unicodedata.name(match[0])}: type a plain one" if match else ""


def explain_validation_error(message: str, document: object = None, struct: type | None = None) -> str:
    """Translate the message of a msgspec.ValidationError for people. `document` and `struct` supply what this message lacks: the
    key of a wrong value in a dictionary, and the allowed words of a field.
    """
    at = _PATH_SUFFIX.search(message)
    path = at[1] if at else "$"
    what = message[: at.start()] if at else message
    field = path.removeprefix("$").removeprefix(".")
    if kind := _TYPE_ERROR.match(what):
        wanted = [each for each in kind[1].split(" | ") if each != "null"] or ["null"]
        kinds = tuple(_PYTHON_TYPES[each] for each in wanted if each in _PYTHON_TYPES)
        field = _add_invalid_keys(field, document, lambda value: not isinstance(value, kinds))
        is_what = f"is {_describe_type(kind[2])}, and must be {' or '.join(map(_describe_type, wanted))}"
        fix = TYPE_HINTS[wanted[0]][1] if wanted[0] in TYPE_HINTS else ""
        said = f"{field or 'the whole'} {is_what}{f': {fix}' if fix else ''}"
    elif limit := _LIMIT_ERROR.match(what):
        field = _add_invalid_keys(field, document, lambda value: _exceeds_limit(value, limit[2], limit[3]))
        unit = " characters" if limit[1] == "str" else " entries" if limit[1] in {"array", "object"} else ""
        bound = {"<=": "at most", ">=": "at least", "<": "less than", ">": "more than"}[limit[2]]
        said = f"{field or 'the whole'} must {'have' if unit else 'be'} {bound} {limit[3]}{unit}"
    elif member := _FIELD_ERROR.match(what):
        where = f"{field} has" if field else "there is"
        said = f"{where} no {member[2]}, which is required" if "missing" in member[1] else f"{member[2]} is not known here"
        said += f" ({field})" if field and "unknown" in member[1] else ""
    elif "Invalid enum value" in what:
        words = _allowed_values(struct, field)
        said = f"{field or 'the whole'} must be one of the allowed values{f': {words}' if words else ''}"
    elif "matching regex" in what and (form := PATTERN_HINTS.get(field.rpartition(".")[2])):
        said = f"{field} must be written as {form}"
    else:
        said = f"{field}: {what}" if field else what
    # Add the path. `ssoctl` uses it to find the line of a wrong mapping in a file.
    return f"{said} (at `{path}`)" if "[" in path else said


def _allowed_values(kind: object, field: str) -> str:
    """The allowed words for a field. `field` may be a path such as `master.promotion`."""
    for name in field.split("."):
        kind = get_type_hints(kind).get(name) if isinstance(kind, type) else None
    kinds = (kind, *get_args(kind))  # an optional field has the type `X | None`
    words: list[str] = []
    for one in kinds:
        words += map(str, one if isinstance(one, EnumType) else get_args(one) if get_origin(one) is Literal else ())
    return ", ".join(dict.fromkeys(words))


def _describe_type(kind: str) -> str:
    return TYPE_HINTS[kind][0] if kind in TYPE_HINTS else kind


def _add_invalid_keys(path: str, document: object, is_wrong: Callable[[object], bool]) -> str:
    """Replace `[...]` at the end of `path` with the keys whose values are wrong. msgspec does not name the keys of a dictionary."""
    outer = path.removesuffix("[...]")
    if outer == path:
        return path
    for step in re.findall(r"[^.\[\]]+", outer):
        if isinstance(document, list) and step.isdecimal() and int(step) < len(document):
            document = document[int(step)]
        elif isinstance(document, Mapping):
            document = document.get(step)
    members = document.items() if isinstance(document, Mapping) else ()
    names = ", ".join(str(name) for name, value in members if is_wrong(value))
    return f"{outer}.{names}" if names else path


def _exceeds_limit(value: object, relation: str, bound: str) -> bool:
    size = len(value) if isinstance(value, str | list | dict) else None
    return size is not None and (size > int(bound) if relation == "<=" else size < int(bound))
