"""Writes a value so that the parser of a format reads it back, or says why that is not possible."""

import base64
import json
import re
import shlex
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import quote

# nginx has no escape for a dollar sign. A template can define this variable instead.
NGINX_DOLLAR = 'geo $sso_dollar { default "$"; }'
# Docker Compose or python-dotenv does not read these literally, even in single quotes.
NOT_IN_ENV_QUOTES = re.compile(r"['\r]|\\\\|\\\Z|\$\{")

_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")
_NOT_IN_YAML_STRING = re.compile(r"[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")
# These have a meaning in at least one common format.
_SPECIAL_CHARACTER = re.compile(r"""[\s"'`\\$;#&<>|(){}\[\]]""")
_SPECIAL_IN_URL = re.compile(r"[@/:?%]")
_NOT_IN_XML = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")
_NOT_IN_YAML_BLOCK = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]|\A\s|\A\Z|\n\n\Z")
_NGINX_ESCAPES = {"\\": r"\\", '"': r"\"", "\n": r"\n", "\r": r"\r", "$": "${sso_dollar}"}
_XML_ENTITIES = {ord(each): f"&#{ord(each)};" for each in "'\t\n\r"} | {
    ord("&"): "&amp;",
    ord("<"): "&lt;",
    ord(">"): "&gt;",
    ord('"'): "&quot;",
}


class DoesNotFit(Exception):
    """A value cannot be written with its escape. The message says why, without the value."""


class Place(NamedTuple):
    """Where a placeholder stands. `is_alone`: its line has nothing else, except `indent` and a line end. `field_number` counts the
    colons before it. `block_header` is the `|` or `>` of YAML that ends the line above, with its modifiers. `block` names the
    part of the file that has a syntax of its own, such as a here-document. `is_before_name`: a name or a placeholder follows.
    """

    is_alone: bool = False
    has_line_end: bool = False
    indent: str = ""
    quote: str = ""
    is_in_url: bool = False
    is_in_query: bool = False
    is_whole_scalar: bool = False
    is_in_yaml_brackets: bool = False
    is_whole_env_value: bool = False
    field_number: int = 0
    block_header: str = ""
    has_nginx_dollar: bool = False
    block: str = ""
    is_before_name: bool = False


def _refuse(pattern: re.Pattern[str] | str, value: str, reason: str) -> None:
    if re.search(pattern, value):
        raise DoesNotFit(reason)


def _without_last_line_end(value: str, place: Place) -> str:
    """Drop the value's last line end if the template's own follows, because a PEM file must get no empty line."""
    return re.sub(r"\r?\n\Z", "", value) if place.is_alone and place.has_line_end else value


def _plain(value: str, place: Place) -> str:
    if not value or _CONTROL_CHARACTER.search(value) or _SPECIAL_CHARACTER.search(value):
        raise DoesNotFit(f"it is empty, or has a space, a quote or another special character. Add one of {ESCAPE_NAMES}")
    if place.is_in_url:
        _refuse(_SPECIAL_IN_URL, value, "it has a character with a meaning in URLs. Add |url, or |raw")
    return value


def _raw(value: str, place: Place) -> str:
    if not place.is_alone:
        advice = "For a value with several lines, put the placeholder on its own line"
        _refuse(_CONTROL_CHARACTER, value.replace("\t", ""), f"it has a line break or a control character. {advice}")
    return _without_last_line_end(value, place)


def _json(value: str, _place: Place) -> str:
    """Escape a value for a string in double quotes in JSON, YAML or TOML.

    JSON allows some control characters as they are, but YAML and TOML do not.
    """
    return _NOT_IN_YAML_STRING.sub(lambda match: f"\\u{ord(match[0]):04x}", json.dumps(value, ensure_ascii=False)[1:-1])


def _xml(value: str, _place: Place) -> str:
    _refuse(_NOT_IN_XML, value, "it has a control character that |xml cannot write")
    return value.translate(_XML_ENTITIES)


def _shell(value: str, _place: Place) -> str:
    _refuse("\0", value, "it has a control character that |shell cannot write")
    return shlex.quote(value)


def _env(value: str, _place: Place) -> str:
    """Quote a value for an environment file.

    Docker Compose, python-dotenv, systemd and a shell all read the result in the same way.
    """
    _refuse(r"[\0\r]|\$\{|\\\Z", value, "it has a NUL, a carriage return, ${ or a last backslash, which |env cannot write")
    if not NOT_IN_ENV_QUOTES.search(value):
        return f"'{value}'"
    _refuse("[$`]", value, "|env cannot write $ or ` together with a single quote or two backslashes in a row")
    return '"' + value.replace("\\", "\\\\").replace('"', '\\"') + '"'


def _pgpass(value: str, _place: Place) -> str:
    _refuse(r"[\0\n\r]|\A\Z", value, "it is empty, or has a line break or a NUL, which a password file cannot have")
    return re.sub(r"[\\:]|\A[*#]", r"\\\g<0>", value)


def _properties(value: str, _place: Place) -> str:
    """Escape a value for a Java properties file.

    The result is ASCII, because a program may read the file as Latin-1 or as UTF-8.
    """
    units = memoryview(value.encode("utf-16")).cast("H")[1:]
    return "".join(chr(each) if 32 < each < 127 and chr(each) not in "\\=:#!" else f"\\u{each:04x}" for each in units)


def _nginx(value: str, place: Place) -> str:
    _refuse("\0", value, "it has a control character that |nginx cannot write")
    if not place.has_nginx_dollar:
        _refuse(r"\$", value, f"nginx would read its dollar sign as a variable. Add this line to the template: {NGINX_DOLLAR}")
    return "".join(_NGINX_ESCAPES.get(each, each) for each in value)


def _indent(value: str, place: Place) -> str:
    reason = "it is empty, begins with white space, ends with an empty line, or has a control character"
    _refuse(_NOT_IN_YAML_BLOCK, value, f'{reason}. A block of YAML would change that. Use "...|json" instead')
    return re.sub(r"\n(?=.)", "\n" + place.indent, _without_last_line_end(value, place))


def _base64decode(value: str, _place: Place) -> bytes:
    try:
        return base64.b64decode("".join(value.split()), validate=True)
    except ValueError:
        raise DoesNotFit("it is not base64. Store the output of `base64 FILE`") from None


ESCAPES: dict[str, Callable[[str, Place], str | bytes]] = {
    "": _plain,
    "json": _json,
    "xml": _xml,
    "url": lambda value, _place: quote(value, safe=""),
    "shell": _shell,
    "env": _env,
    "pgpass": _pgpass,
    "properties": _properties,
    "nginx": _nginx,
    "indent": _indent,
    "base64decode": _base64decode,
    "raw": _raw,
}
ESCAPE_NAMES = ", ".join(f"|{name}" for name in ESCAPES if name)
