"""Reads a file for `ssoctl import` that people may have changed, entry by entry. Refuses input that would fill the memory."""

from collections.abc import Collection, Generator, Iterator
from typing import Any, BinaryIO

import msgspec
from yaml import AliasEvent, Event, MappingStartEvent, ScalarEvent, SequenceStartEvent, StreamEndEvent

from ssod.cli.formats.csv_reader import InputLineError, open_decoded_text
from ssod.cli.formats.export_format import EXPORT_SECTIONS, ExportFileItem
from ssod.cli.formats.yaml_events import UNQUOTED_YAML_ANCHOR_MESSAGE, YamlEventReader, YamlTag, event_line_number, open_yaml
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, format_byte_size

# How deeply lists and dictionaries may be nested. A store needs four levels.
MAX_YAML_DEPTH = 16
# The size limit of one entry (characters). In YAML, an anchor (`&name`) marks a value, and an alias (`*name`) repeats it. A
# repeated value counts each time. All marked values together have the same limit as one entry.
MAX_YAML_ENTRY_CHARACTERS = MAX_CIPHERTEXT_BODY_BYTES
# Added to the size of each value, because small values need memory, too.
SIZE_OVERHEAD_PER_YAML_VALUE = 16
ALLOWED_YAML_COLLECTION_TAGS = {None, "!", "tag:yaml.org,2002:seq", "tag:yaml.org,2002:map"}
UNKNOWN_YAML_ALIAS_MESSAGE = "it is not YAML: an alias (*) refers to an unknown anchor; put text with * in quotes"
UNSUPPORTED_YAML_TYPE_MESSAGE = "it is not YAML with only text, numbers and lists: put a date in quotes, and leave out tags (!)"


def read_yaml_items(stream: BinaryIO, sections: Collection[str] = EXPORT_SECTIONS) -> Generator[ExportFileItem, None, None]:
    """The items of YAML or JSON from a stream that can seek. `sections` are the keys with lists of items. Raises InputLineError."""
    start = stream.tell()
    is_json = stream.read(64).translate(None, b"\xef\xbb\xbf\xff\xfe\0").lstrip().startswith(b"{")
    stream.seek(start)
    with (
        open_decoded_text(stream, None) as text,
        open_yaml(text, is_json=is_json, max_entry_size=MAX_YAML_ENTRY_CHARACTERS) as reader,
    ):
        root = reader.start_document()
        if isinstance(root, MappingStartEvent):
            yield from _YamlItemBuilder(reader).read_items(sections)
        elif isinstance(root, AliasEvent):
            raise InputLineError(event_line_number(root), UNKNOWN_YAML_ALIAS_MESSAGE)
        elif getattr(root, "tag", None) not in ALLOWED_YAML_COLLECTION_TAGS:
            raise InputLineError(event_line_number(root), UNSUPPORTED_YAML_TYPE_MESSAGE)
        elif not sections and not _is_empty_yaml_document(root):  # otherwise, the caller reports what is missing
            raise InputLineError(event_line_number(root), "it has no names with values; in YAML, a space belongs after the colon")


def _is_empty_yaml_document(root: Event) -> bool:
    return isinstance(root, StreamEndEvent) or (isinstance(root, ScalarEvent) and not root.value)


class _YamlItemBuilder:
    """Builds values from events, and limits their depth and size."""

    def __init__(self, reader: YamlEventReader) -> None:
        self._reader = reader
        # The value and the size of each anchor.
        self._anchors: dict[str, tuple[Any, int]] = {}
        self._anchors_size = 0
        # The line of each anchor of a scalar that no alias repeats. Its & may have been meant as text.
        self._unused_anchors: dict[str, int] = {}
        self._entry_size = 0

    def read_items(self, sections: Collection[str]) -> Iterator[ExportFileItem]:
        for key in self._reader.children():
            name, event = self._read_key(key), self._reader.next()
            if name not in sections:
                yield ExportFileItem(event_line_number(event), name, self._read_entry(event))
            elif isinstance(event, SequenceStartEvent) and not event.anchor:
                yield from (
                    ExportFileItem(event_line_number(child), name, self._read_entry(child)) for child in self._reader.children()
                )
            elif isinstance(entries := self._read_entry(event), list):
                yield from (ExportFileItem(event_line_number(event), name, entry) for entry in entries)
            else:
                raise InputLineError(event_line_number(event), f"{name} is not a list of entries")
        for line in self._unused_anchors.values():
            raise InputLineError(line, f"a value {UNQUOTED_YAML_ANCHOR_MESSAGE}")
        self._reader.end_document()

    def _read_entry(self, event: Event) -> Any:
        self._reader.source.start_entry(event)
        self._entry_size = 0
        value = self._read_value(event, 1)
        self._reader.source.end_entry()
        return value

    def _read_value(self, event: Event, depth: int) -> Any:
        if depth > MAX_YAML_DEPTH:
            raise InputLineError(
                event_line_number(event), f"it is nested more than {MAX_YAML_DEPTH} levels deep, and a store has 4"
            )
        if isinstance(event, AliasEvent):
            return self._resolve_alias(event)
        size_before = self._entry_size
        self._count_toward_size_limit(SIZE_OVERHEAD_PER_YAML_VALUE, event)
        if isinstance(event, ScalarEvent):
            self._count_toward_size_limit(len(event.value), event)
            value = self._convert_scalar(event)
        elif event.tag not in ALLOWED_YAML_COLLECTION_TAGS:
            raise InputLineError(event_line_number(event), UNSUPPORTED_YAML_TYPE_MESSAGE)
        elif isinstance(event, SequenceStartEvent):
            value = [self._read_value(child, depth + 1) for child in self._reader.children()]
        else:
            value = self._read_dict(depth)
        if event.anchor:
            self._store_anchor(event, value, self._entry_size - size_before)
        return value

    def _store_anchor(self, event: Event, value: Any, size: int) -> None:
        self._anchors_size += size - self._anchors.get(event.anchor, (None, 0))[1]
        self._anchors[event.anchor] = (value, size)
        if isinstance(event, ScalarEvent):
            self._unused_anchors.setdefault(event.anchor, event_line_number(event))
        if self._anchors_size > MAX_YAML_ENTRY_CHARACTERS:
            limit = format_byte_size(MAX_YAML_ENTRY_CHARACTERS)
            raise InputLineError(event_line_number(event), f"the values with an anchor (&) have more than {limit}: write them out")

    def _resolve_alias(self, event: Event) -> Any:
        if event.anchor not in self._anchors:
            raise InputLineError(event_line_number(event), UNKNOWN_YAML_ALIAS_MESSAGE)
        value, size = self._anchors[event.anchor]
        self._unused_anchors.pop(event.anchor, None)
        self._count_toward_size_limit(size, event)
        return value

    def _count_toward_size_limit(self, size: int, event: Event) -> None:
        self._entry_size += size
        if self._entry_size > MAX_YAML_ENTRY_CHARACTERS:
            limit = format_byte_size(MAX_YAML_ENTRY_CHARACTERS)
            raise InputLineError(event_line_number(event), f"with its aliases (*) expanded, this entry has more than {limit}")

    def _read_dict(self, depth: int) -> dict[str, Any]:
        own: dict[str, Any] = {}
        merged: dict[str, Any] = {}
        for key in self._reader.children():
            name, event = self._read_key(key), self._reader.next()
            value = self._read_value(event, depth + 1)
            if isinstance(value, str) and isinstance(event, ScalarEvent) and (problem := self._reader.find_quoting_mistake(event)):
                raise InputLineError(event_line_number(event), f"{name} {problem}")
            if name in own:
                raise InputLineError(event_line_number(key), "a name appears twice")
            if name != "<<" or not key.implicit[0]:
                own[name] = value
                continue
            for defaults in value if isinstance(value, list) else [value]:
                if not isinstance(defaults, dict):
                    raise InputLineError(event_line_number(key), "it is not YAML: << can merge only dictionaries")
                merged = defaults | merged
        return merged | own

    def _read_key(self, event: Event) -> str:
        if not isinstance(event, ScalarEvent):
            raise InputLineError(event_line_number(event), "a YAML key must be plain text")
        self._count_toward_size_limit(SIZE_OVERHEAD_PER_YAML_VALUE + len(event.value), event)
        return str(event.value)

    def _convert_scalar(self, scalar: Event) -> Any:
        """Convert a value as YAML specifies. A number with leading zeros is decimal, as in `mapping load`."""
        tag = self._reader.resolve_tag(scalar)
        if tag == YamlTag.STR:
            return scalar.value
        if tag not in {YamlTag.INT, YamlTag.FLOAT, YamlTag.NULL, YamlTag.BOOL}:
            raise InputLineError(event_line_number(scalar), UNSUPPORTED_YAML_TYPE_MESSAGE)
        try:
            value = (
                int(scalar.value) if tag == YamlTag.INT and scalar.value.isdecimal() else self._reader.construct_scalar(scalar, tag)
            )
            msgspec.json.encode(value)
        except (ValueError, LookupError, OverflowError):  # `!!int x`, or a number with a hundred digits
            raise InputLineError(event_line_number(scalar), UNSUPPORTED_YAML_TYPE_MESSAGE) from None
        return value
