"""Explains what is wrong with a JSON or TOML document: which field, why, and how to correct it. The explanation never quotes a
value.
"""

import re
import unicodedata
from collections.abc import Callable, Mapping
from enum import EnumType
from typing import Literal, get_args, get_origin, get_type_hints

# For each type, by its name in msgspec: the word for people, and how to write such a value.
TYPE_WORDS_AND_ADVICE = {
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
FORMAT_ADVICE_BY_FIELD = {
    "name": "letters and digits, with dots, hyphens or underscores only inside",
    "address": "HOST:PORT, with a port up to 65535",
    "listen": "ADDRESS:PORT, with a port up to 65535",
    "credential": "sealing-key, or a name that begins with sealing-key-",
    "environment": "1 to 256 characters on one line",
    "serial": "up to 40 hexadecimal digits in lower case",
}
# Special spaces and quotes that editors and web pages use instead of plain ones, and invisible characters.
_UNUSUAL_CHARACTER_PATTERN = re.compile("[\u00a0\u00ad\u2000-\u200b\u200e\u200f\u202f\u2060\u3000\ufeff\u2018-\u201f]")
_PYTHON_TYPES_BY_MSGSPEC_NAME = {
    "str": str,
    "int": int,
    "float": float,
    "bool": bool,
    "array": list,
    "object": dict,
    "null": type(None),
}
_ERROR_PATH_PATTERN = re.compile(r" - at `(?:key in )?(\$[^`]*)`$")
_TYPE_ERROR_PATTERN = re.compile(r"Expected `([^`]+)`, got `([^`]+)`")
_LIMIT_ERROR_PATTERN = re.compile(r"Expected `(\w+)`(?: of length)? ([<>]=?) (\S+)")
_FIELD_ERROR_PATTERN = re.compile(r"Object (contains unknown|missing required) field `([^`]*)`")
_LENGTH_UNITS_BY_TYPE = {"str": " characters", "array": " entries", "object": " entries"}
_COMPARISON_WORDS = {"<=": "at most", ">=": "at least", "<": "less than", ">": "more than"}


def unusual_character_hint(line: str) -> str:
    """The end of a message about an unreadable line: it names an unusual character that may be the cause. "" if there is none."""
    match = _UNUSUAL_CHARACTER_PATTERN.search(line)
    return f"; it has a {unicodedata.name(match[0])}: type a plain one" if match else ""


def explain_validation_error(message: str, document: object = None, struct: type | None = None) -> str:
    """Put the message of a msgspec.ValidationError in plain words. `document` and `struct` supply what this message lacks: the
    key of a wrong value in a dictionary, and the allowed words of a field.
    """
    suffix = _ERROR_PATH_PATTERN.search(message)
    error, path = (message[: suffix.start()], suffix[1]) if suffix else (message, "$")
    explanation = _explain_msgspec_error(error, path.removeprefix("$").removeprefix("."), document, struct)
    # Add the path. `ssoctl` uses it to find the line of a wrong mapping in a file.
    return f"{explanation} (at `{path}`)" if "[" in path else explanation


def _explain_msgspec_error(error: str, field: str, document: object, struct: type | None) -> str:
    if match := _TYPE_ERROR_PATTERN.match(error):
        return _explain_type_error(field, document, match[1], match[2])
    if match := _LIMIT_ERROR_PATTERN.match(error):
        return _explain_limit_error(field, document, match[1], match[2], match[3])
    if match := _FIELD_ERROR_PATTERN.match(error):
        return _explain_missing_or_unknown_field(field, match[2], is_missing=match[1] == "missing required")
    if "Invalid enum value" in error:
        values = _format_allowed_values(struct, field)
        return f"{field or 'the whole'} must be one of the allowed values{f': {values}' if values else ''}"
    if "matching regex" in error and (hint := FORMAT_ADVICE_BY_FIELD.get(field.rpartition(".")[2])):
        return f"{field} must be written as {hint}"
    return f"{field}: {error}" if field else error


def _explain_type_error(field: str, document: object, expected: str, actual: str) -> str:
    kinds = [each for each in expected.split(" | ") if each != "null"] or ["null"]
    types = tuple(_PYTHON_TYPES_BY_MSGSPEC_NAME[each] for each in kinds if each in _PYTHON_TYPES_BY_MSGSPEC_NAME)
    field = _add_invalid_keys_to_path(field, document, lambda value: not isinstance(value, types))
    hint = f": {TYPE_WORDS_AND_ADVICE[kinds[0]][1]}" if kinds[0] in TYPE_WORDS_AND_ADVICE else ""
    return f"{field or 'the whole'} is {_type_in_plain_words(actual)}, and must be {' or '.join(map(_type_in_plain_words, kinds))}{hint}"


def _explain_limit_error(field: str, document: object, kind: str, relation: str, bound: str) -> str:
    field = _add_invalid_keys_to_path(field, document, lambda value: _violates_length_limit(value, relation, bound))
    unit = _LENGTH_UNITS_BY_TYPE.get(kind, "")
    return f"{field or 'the whole'} must {'have' if unit else 'be'} {_COMPARISON_WORDS[relation]} {bound}{unit}"


def _explain_missing_or_unknown_field(parent: str, name: str, *, is_missing: bool) -> str:
    if is_missing:
        return f"{f'{parent} has' if parent else 'there is'} no {name}, which is required"
    return f"{name} is not known here{f' ({parent})' if parent else ''}"


def _format_allowed_values(kind: object, field: str) -> str:
    """The allowed words for a field. `field` may be a path such as `master.promotion`."""
    for name in field.split("."):
        kind = get_type_hints(kind).get(name) if isinstance(kind, type) else None
    kinds = (kind, *get_args(kind))  # an optional field has the type `X | None`
    words: list[str] = []
    for one in kinds:
        words += map(str, one if isinstance(one, EnumType) else get_args(one) if get_origin(one) is Literal else ())
    return ", ".join(dict.fromkeys(words))


def _type_in_plain_words(kind: str) -> str:
    return TYPE_WORDS_AND_ADVICE[kind][0] if kind in TYPE_WORDS_AND_ADVICE else kind


def _add_invalid_keys_to_path(path: str, document: object, is_wrong: Callable[[object], bool]) -> str:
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


def _violates_length_limit(value: object, relation: str, bound: str) -> bool:
    size = len(value) if isinstance(value, str | list | dict) else None
    return size is not None and (size > int(bound) if relation == "<=" else size < int(bound))
