"""Reads mappings one by one from a list in YAML or JSON. Errors never quote the content."""

import io
from collections.abc import Generator, Iterator
from typing import Any

from yaml import Event, MappingStartEvent, ScalarEvent, SequenceStartEvent

from ssod.cli.formats.csv_reader import InputLineError, MappingEntry, parse_mapping_position
from ssod.cli.formats.yaml_events import (
    UNQUOTED_YAML_ANCHOR_MESSAGE,
    UNQUOTED_YAML_TAG_MESSAGE,
    YamlEventReader,
    YamlTag,
    event_line_number,
    has_bare_yaml_tag,
    open_yaml,
)
from ssod.core.validation_messages import unusual_character_hint

ANSIBLE_YAML_TAGS = {"!vault", "!vault-encrypted", "!unsafe"}
ALLOWED_MAPPING_KEYS = ("principal", "external_id", "position", "credentials")


def read_yaml_mappings(text: io.TextIOWrapper, *, is_json: bool) -> Generator[MappingEntry, None, None]:
    with open_yaml(text, is_json=is_json) as reader:
        if not isinstance(root := reader.start_document(), SequenceStartEvent):
            raise InputLineError(event_line_number(root), "it does not begin with a list of mappings")
        for event in reader.children():
            reader.source.start_entry(event)
            yield MappingEntry(event_line_number(event), _read_credential_mapping(reader, event))
        reader.end_document()


def _read_credential_mapping(reader: YamlEventReader, start: Event) -> dict[str, Any]:
    mapping: dict[str, Any] = {}
    for key, value in _read_yaml_key_values(reader, start, "a mapping"):
        if key == "credentials":
            mapping[key] = _read_yaml_credentials(reader, value)
        elif key == "position":
            mapping[key] = parse_mapping_position(_read_yaml_scalar(reader, value, key, is_number=True), event_line_number(value))
        elif key in ALLOWED_MAPPING_KEYS:
            mapping[key] = _read_yaml_scalar(reader, value, key)
        else:
            raise InputLineError(event_line_number(value), f"a mapping has {', '.join(ALLOWED_MAPPING_KEYS)} and nothing else")
    if missing := [key for key in ("principal", "external_id") if key not in mapping]:
        raise InputLineError(event_line_number(start), f"it has no {' and no '.join(missing)}")
    return mapping


def _read_yaml_credentials(reader: YamlEventReader, start: Event) -> dict[str, str] | None:
    if isinstance(start, ScalarEvent) and reader.resolve_tag(start) == YamlTag.NULL:
        return None
    return {
        key: _read_yaml_scalar(reader, value, key, is_secret=True)
        for key, value in _read_yaml_key_values(reader, start, "credentials")
    }


def _read_yaml_key_values(reader: YamlEventReader, start: Event, subject: str) -> Iterator[tuple[str, Event]]:
    if not isinstance(start, MappingStartEvent):
        hint = unusual_character_hint(getattr(start, "value", ""))
        raise InputLineError(event_line_number(start), f"expected {subject} in the form NAME: VALUE{hint}")
    seen = set()
    for event in reader.children():
        key = _read_yaml_scalar(reader, event, "a name")
        if key in seen:
            raise InputLineError(event_line_number(event), "a name appears twice")
        seen.add(key)
        yield key, reader.next()


def _read_yaml_scalar(
    reader: YamlEventReader, event: Event, subject: str, *, is_number: bool = False, is_secret: bool = False
) -> str:
    problem = (
        _find_scalar_type_problem(reader, event, is_number=is_number)
        or (reader.is_json and _find_json_problem(reader, event, is_key=subject == "a name"))
        or reader.find_quoting_mistake(event, is_line=subject == "external_id", is_secret=is_secret)
    )
    if problem:
        raise InputLineError(event_line_number(event), f"{subject} {problem}")
    return str(event.value)


def _find_scalar_type_problem(reader: YamlEventReader, event: Event, *, is_number: bool) -> str | None:
    if not isinstance(event, ScalarEvent):
        return "is not a plain value: put text that begins with *, [ or { in quotes"
    if event.anchor or has_bare_yaml_tag(event):
        return UNQUOTED_YAML_ANCHOR_MESSAGE if event.anchor else UNQUOTED_YAML_TAG_MESSAGE
    tag = _resolve_yaml_tag(reader, event)
    if tag in ANSIBLE_YAML_TAGS:
        return f"has {tag}, which only Ansible reads: write the plain text without it"
    if tag == YamlTag.NULL:
        return "has no value: leave it out, or write one, in quotes if it begins with #"
    if is_number:
        return None if tag in {YamlTag.INT, YamlTag.FLOAT, YamlTag.STR} else "is not a number"  # 1.0 and "1" are numbers, too
    # Another program could read text that looks like a number or a boolean differently.
    return None if tag == YamlTag.STR else "is not text: put it in quotes"


def _find_json_problem(reader: YamlEventReader, scalar: Event, *, is_key: bool) -> str | None:
    """YAML accepts more than JSON, such as NaN, which Python writes for a missing value."""
    if scalar.implicit[0] and not is_key and _resolve_yaml_tag(reader, scalar) == YamlTag.STR:
        return "is not text: put it in quotes"
    if scalar.start_mark.line != scalar.end_mark.line:
        return r"has a line break, which JSON does not allow: write \n"
    return None


def _resolve_yaml_tag(reader: YamlEventReader, scalar: Event) -> str:
    if scalar.implicit[0] and scalar.value.isdecimal():
        return YamlTag.INT  # this includes 0815, which is text in YAML 1.1 and a number in 1.2
    return reader.resolve_tag(scalar)
