"""Reads mappings one by one from a list in YAML or JSON. Errors never quote the content."""

from __future__ import annotations

import io
from collections.abc import Generator, Iterator
from typing import Any

from yaml import Event, MappingStartEvent, ScalarEvent, SequenceStartEvent

from ssod.cli.formats.csv_reader import LineError, MappingEntry, parse_position
from ssod.cli.formats.yaml_events import ANCHOR_MESSAGE, BARE_TAG_MESSAGE, EventReader, Tag, has_bare_tag, line_number, open_yaml
from ssod.core.validation_messages import unusual_character_hint

ANSIBLE_TAGS = {"!vault", "!vault-encrypted", "!unsafe"}
MAPPING_KEYS = ("principal", "external_id", "position", "credentials")


def read_yaml_mappings(text: io.TextIOWrapper, *, is_json: bool) -> Generator[MappingEntry, None, None]:
    with open_yaml(text, is_json=is_json) as reader:
        if not isinstance(root := reader.start_document(), SequenceStartEvent):
            raise LineError(line_number(root), "it does not begin with a list of mappings")
        for event in reader.children():
            reader.source.start_entry(event)
            yield MappingEntry(line_number(event), _read_mapping(reader, event))
        reader.end_document()


def _read_mapping(reader: EventReader, start: Event) -> dict[str, Any]:
    mapping: dict[str, Any] = {}
    for key, value in _read_pairs(reader, start, "a mapping"):
        if key == "credentials":
            mapping[key] = _read_credentials(reader, value)
        elif key == "position":
            mapping[key] = parse_position(_read_scalar(reader, value, key, is_number=True), line_number(value))
        elif key in MAPPING_KEYS:
            mapping[key] = _read_scalar(reader, value, key)
        else:
            raise LineError(line_number(value), f"a mapping has {', '.join(MAPPING_KEYS)} and nothing else")
    if missing := [key for key in ("principal", "external_id") if key not in mapping]:
        raise LineError(line_number(start), f"it has no {' and no '.join(missing)}")
    return mapping


def _read_credentials(reader: EventReader, start: Event) -> dict[str, str] | None:
    if isinstance(start, ScalarEvent) and reader.resolve_tag(start) == Tag.NULL:
        return None
    return {key: _read_scalar(reader, value, key) for key, value in _read_pairs(reader, start, "credentials")}


def _read_pairs(reader: EventReader, start: Event, subject: str) -> Iterator[tuple[str, Event]]:
    if not isinstance(start, MappingStartEvent):
        hint = unusual_character_hint(getattr(start, "value", ""))
        raise LineError(line_number(start), f"expected {subject} in the form NAME: VALUE{hint}")
    seen = set()
    for event in reader.children():
        key = _read_scalar(reader, event, "a name")
        if key in seen:
            raise LineError(line_number(event), "a name appears twice")
        seen.add(key)
        yield key, reader.next()


def _read_scalar(reader: EventReader, event: Event, subject: str, *, is_number: bool = False) -> str:
    problem = (
        _find_type_problem(reader, event, is_number=is_number)
        or (reader.is_json and _find_json_problem(reader, event, is_key=subject == "a name"))
        or reader.find_misreading(event, is_line=subject == "external_id")
    )
    if problem:
        raise LineError(line_number(event), f"{subject} {problem}")
    return str(event.value)


def _find_type_problem(reader: EventReader, event: Event, *, is_number: bool) -> str | None:
    if not isinstance(event, ScalarEvent):
        return "is not a plain value: put text that begins with *, [ or { in quotes"
    if event.anchor or has_bare_tag(event):
        return ANCHOR_MESSAGE if event.anchor else BARE_TAG_MESSAGE
    tag = _resolve_tag(reader, event)
    if tag in ANSIBLE_TAGS:
        return f"has {tag}, which only Ansible reads: write the plain text without it"
    if tag == Tag.NULL:
        return "has no value: leave it out, or write one, in quotes if it begins with #"
    if is_number:
        return None if tag in {Tag.INT, Tag.FLOAT, Tag.STR} else "is not a number"  # 1.0 and "1" are numbers, too
    # Another program could read text that looks like a number or a boolean differently.
    return None if tag == Tag.STR else "is not text: put it in quotes"


def _find_json_problem(reader: EventReader, scalar: Event, *, is_key: bool) -> str | None:
    """YAML accepts more than JSON, such as NaN, which Python writes for a missing value."""
    if scalar.implicit[0] and not is_key and _resolve_tag(reader, scalar) == Tag.STR:
        return "is not text: put it in quotes"
    if scalar.start_mark.line != scalar.end_mark.line:
        return r"has a line break, which JSON does not allow: write \n"
    return None


def _resolve_tag(reader: EventReader, scalar: Event) -> str:
    if scalar.implicit[0] and scalar.value.isdecimal():
        return Tag.INT  # this includes 0815, which is text in YAML 1.1 and a number in 1.2
    return reader.resolve_tag(scalar)
