"""The text in which a person edits the values of a configuration: YAML in which every value is text. Errors never quote a value."""

import io
import re
from collections.abc import Iterable

import yaml

from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.yaml_events import (
    UNQUOTED_YAML_ANCHOR_MESSAGE,
    UNQUOTED_YAML_TAG_MESSAGE,
    YamlEventReader,
    event_line_number,
    open_yaml,
)
from ssod.core.names import VALID_NAME_PATTERN

_NEEDS_NO_QUOTES = re.compile(r"\w[\w.@/+=-]*", re.ASCII)
_COMMENT = re.compile(r"[ \t]+#")
# A text in double quotes, up to an escape that a person has hardly meant, as in "CORP\tom". People do mean \\, \" and \u00e9.
_UNLIKELY_ESCAPE = re.compile(r'"(?:[^"\\]|\\["\\u])*+\\')
# A value with several lines is indented, so only a field can begin a line.
_MISSING_SPACE = re.compile(rb"^[\w.-]+:\S", re.MULTILINE)


def write_values(values: Iterable[tuple[str, str]]) -> str:
    return "".join(f"{field}: {_write_value(value)}\n" for field, value in values)


def _write_value(value: str) -> str:
    lines = value.removesuffix("\n").split("\n")
    if _NEEDS_NO_QUOTES.fullmatch(value):
        return value
    if value.isprintable():
        return "'" + value.replace("'", "''") + "'"
    # Editors drop spaces at the end of a line, and YAML takes those at the beginning for indentation.
    if all(line.isprintable() and not line.endswith(" ") for line in lines) and lines[0].lstrip() == lines[0] != "" != lines[-1]:
        return ("|" if value.endswith("\n") else "|-") + "".join(f"\n  {line}" if line else "\n" for line in lines)
    return str(yaml.safe_dump(value, default_style='"', width=float("inf"))).rstrip("\n")


def read_values(content: bytes, trusted: Iterable[tuple[str, str]] = ()) -> dict[str, str]:
    """Parse the edited YAML into fields and values, and refuse what YAML would silently change. Raises InputLineError.

    A `trusted` value may look like a mistake, because it is stored so.
    """
    values: dict[str, str] = {}
    known = set(trusted)
    shown_with_escapes = {field for field, value in known if _write_value(value).startswith('"')}
    _refuse_missing_space(content)
    text = io.TextIOWrapper(io.BytesIO(content), encoding="utf-8-sig", errors="replace").read()
    with open_yaml(io.TextIOWrapper(io.BytesIO(content), encoding="utf-8-sig"), is_json=False) as reader:
        if isinstance(root := reader.start_document(), yaml.StreamEndEvent):
            return values
        if not isinstance(root, yaml.MappingStartEvent):
            raise InputLineError(event_line_number(root), "write FIELD: VALUE, with a space after the colon")
        for key in reader.children():
            if not isinstance(key, yaml.ScalarEvent) or not VALID_NAME_PATTERN.fullmatch(key.value):
                raise InputLineError(event_line_number(key), "it does not begin with the name of a field")
            if key.value in values:
                raise InputLineError(event_line_number(key), f"{key.value} is there twice: keep one of the two")
            event = reader.next()
            is_trusted = (key.value, getattr(event, "value", None)) in known
            mistake = _find_mistake(reader, event, is_trusted=is_trusted)
            if not mistake and key.value not in shown_with_escapes and _UNLIKELY_ESCAPE.match(text, event.start_mark.index):
                mistake = "has a backslash in double quotes: use single quotes, and write tabs or several lines below FIELD: |"
            if mistake:
                raise InputLineError(event_line_number(key), f"the value of {key.value} {mistake}")
            values[key.value] = event.value
        reader.end_document()
    return values


def _refuse_missing_space(content: bytes) -> None:
    """Raise InputLineError for `FIELD:VALUE` without a space. YAML would report this mistake in another line, or not name it."""
    if match := _MISSING_SPACE.search(content):
        raise InputLineError(content.count(b"\n", 0, match.start()) + 1, "write FIELD: VALUE, with a space after the colon")


def _find_mistake(reader: YamlEventReader, event: yaml.Event, *, is_trusted: bool) -> str | None:
    if not isinstance(event, yaml.ScalarEvent):
        return "is not text for YAML: put it in single quotes"
    if event.anchor or event.tag:
        return UNQUOTED_YAML_ANCHOR_MESSAGE if event.anchor else UNQUOTED_YAML_TAG_MESSAGE
    if event.style not in ("|", ">") and event.start_mark.line != event.end_mark.line:
        return "has several lines, which YAML would join: write | after the colon, and indent the lines below it"
    if event.style not in ("'", '"') and not event.value:
        return "is missing: write '' for an empty one, and put one that begins with # in single quotes"
    if not event.style and reader.source.matches_at(event.end_mark.index, _COMMENT):
        return "ends before a #, which begins a comment in YAML: put it in single quotes"
    return None if is_trusted else reader.find_quoting_mistake(event)
