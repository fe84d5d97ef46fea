"""Fills the placeholders of a template, such as `@sso(billing/db/password)` or `@sso(billing/db/password|json)`.

It refuses a value that could end its place in the file, and so add settings of its own.
"""

import json
import re
import shlex
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple
from urllib.parse import quote

from ssod.deliveries.errors import DeliveryError

_NAME = r"[A-Za-z0-9][A-Za-z0-9._-]*"
_PLACEHOLDER = re.compile(rf"@sso\([ \t]*({_NAME})/({_NAME})/({_NAME})[ \t]*(?:\|[ \t]*(\w+)[ \t]*)?\)")
# Also matches likely typing errors, but not an address such as root@sso.example.com or user@sso:8080/a/b.
_PLACEHOLDER_START = re.compile(rf"@[ \t]*sso[ \t]*\(|@sso[ \t]*[\[{{<][ \t]*{_NAME}/|(?<![\w@])sso\([ \t]*{_NAME}/", re.IGNORECASE)
_QUOTED_TEXT = re.compile(r"""\\.|"(?:\\.|[^"\\])*"|'[^']*'""")
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")
# These have a meaning in at least one common format.
_SPECIAL_CHARACTER = re.compile(r"""[\s"'`\\$;#&<>|(){}\[\]]""")
_SPECIAL_IN_URL = re.compile(r"[@/:?%]")
_NOT_IN_XML = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")
_XML_ENTITIES = {ord(each): f"&#{ord(each)};" for each in "'\t\n\r"} | {
    ord("&"): "&amp;",
    ord("<"): "&lt;",
    ord(">"): "&gt;",
    ord('"'): "&quot;",
}


def _escape_json(value: str) -> str:
    """JSON allows some control characters as they are, but YAML and TOML do not."""
    return _CONTROL_CHARACTER.sub(lambda match: f"\\u{ord(match[0]):04x}", json.dumps(value, ensure_ascii=False)[1:-1])


_ESCAPES: dict[str, Callable[[str], str]] = {
    "json": _escape_json,
    "xml": lambda value: value.translate(_XML_ENTITIES),
    "url": lambda value: quote(value, safe=""),
    "shell": shlex.quote,
    "raw": str,
}
_ESCAPE_NAMES = ", ".join(f"|{name}" for name in _ESCAPES)


class ConfigName(NamedTuple):
    application: str
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    def describe_absence(self) -> str:
        return (
            f"there is no configuration {self}. Next: check the name. If it was deleted by mistake, run"
            f" `ssoctl config undelete {' '.join(self)}`. Otherwise, create it"
        )


@dataclass(frozen=True)
class Placeholder:
    """`escape` is empty if the placeholder names none. `is_alone`: its line has nothing else, except a line end."""

    config: ConfigName
    field: str
    escape: str
    line: int
    is_alone: bool
    has_line_end: bool
    is_in_url: bool

    def fill(self, properties: Mapping[str, str]) -> str:
        name, value = f"{self.config}/{self.field}", properties.get(self.field)
        if value is None:
            raise DeliveryError(self.describe_missing_field(properties))
        if problem := self._find_problem(value):
            raise DeliveryError(f"the value of {name} does not fit into line {self.line}: {problem}")
        if self.escape == "raw" and self.is_alone and self.has_line_end:
            return re.sub(r"\r?\n\Z", "", value)  # a PEM file gets no empty line
        return _ESCAPES[self.escape](value) if self.escape else value

    def describe_missing_field(self, fields: Iterable[str]) -> str:
        words = " ".join(self.config)
        return (
            f"line {self.line}: {self.config} has no value for {self.field}, only for {', '.join(fields) or 'no field'}. Next: check"
            f" the name. If the field was removed by mistake, run `ssoctl config rollback {words}`. Otherwise, give it a value"
        )

    def _find_problem(self, value: str) -> str | None:
        if self.escape == "":
            if not value or _CONTROL_CHARACTER.search(value) or _SPECIAL_CHARACTER.search(value):
                return f"it is empty, or has a space, a quote or another special character. Add one of {_ESCAPE_NAMES}"
            if self.is_in_url and _SPECIAL_IN_URL.search(value):
                return "it has a character with a meaning in URLs. Add |url, or |raw"
        if self.escape == "raw" and not self.is_alone and _CONTROL_CHARACTER.search(value.replace("\t", "")):
            return "it has a line break or a control character. For a value with several lines, put the placeholder on its own line"
        if (self.escape == "xml" and _NOT_IN_XML.search(value)) or (self.escape == "shell" and "\0" in value):
            return f"it has a control character that |{self.escape} cannot write"
        return None


@dataclass(frozen=True)
class Template:
    parts: tuple[str | Placeholder, ...]

    @property
    def placeholders(self) -> list[Placeholder]:
        return [part for part in self.parts if isinstance(part, Placeholder)]

    @property
    def configs(self) -> list[ConfigName]:
        return sorted({each.config for each in self.placeholders})

    def render(self, values: Mapping[ConfigName, Mapping[str, str]]) -> bytes:
        """`values` has one version of each configuration. Raises DeliveryError."""
        content = "".join(part if isinstance(part, str) else part.fill(values[part.config]) for part in self.parts)
        if not content.strip():
            raise DeliveryError("the file would be empty. Next: give the field a value")
        return content.encode()


def parse_template(text: str) -> Template:
    """Raises DeliveryError."""
    parts: list[str | Placeholder] = []
    for number, line in enumerate(re.split(r"(?<=\n)", text), 1):
        position, before = 0, ""
        while start := _PLACEHOLDER_START.search(line, position):
            match = _PLACEHOLDER.match(line, start.start())
            if match is None:
                raise DeliveryError(f"line {number} has a wrong placeholder. Next: write @sso(APPLICATION/CONFIGURATION/FIELD)")
            parts.append(line[position : match.start()])
            before += line[position : match.start()]
            parts.append(_parse_placeholder(match, number, before))
            position, before = match.end(), before + "x"
        parts.append(line[position:])
    template = Template(tuple(part for part in parts if part))
    if not template.placeholders:
        raise DeliveryError("the template has no placeholder. Next: write @sso(APPLICATION/CONFIGURATION/FIELD) for each value")
    return template


def _parse_placeholder(match: re.Match[str], line: int, before: str) -> Placeholder:
    escape, open_quote = match[4] or "", _find_open_quote(before)
    if escape and escape not in _ESCAPES:
        raise DeliveryError(f"line {line} has the unknown escape |{escape}. Next: use one of {_ESCAPE_NAMES}")
    if escape == "json" and open_quote != '"':
        raise DeliveryError(f'line {line} has |json outside of a string. Next: write "{match[0]}", with the double quotes')
    if escape == "shell" and open_quote:
        raise DeliveryError(f"line {line} has |shell inside of quotes. Next: remove the quotes, because |shell adds its own")
    return Placeholder(
        ConfigName(match[1], match[2]),
        match[3],
        escape,
        line,
        is_alone=match.string.strip() == match[0],
        has_line_end=match.string.endswith("\n"),
        is_in_url=bool(re.search(r"://[^\s\"']*$", before)),
    )


def _find_open_quote(text: str) -> str:
    """The quote that is still open at the end of the text, if any."""
    position = 0
    while found := re.compile(r"""["'\\]""").search(text, position):
        closed = _QUOTED_TEXT.match(text, found.start())
        if closed is None:
            return found[0].strip("\\")
        position = closed.end()
    return ""
