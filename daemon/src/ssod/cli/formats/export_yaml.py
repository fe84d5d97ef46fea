"""Reads a file for `ssoctl import` that people may have changed, entry by entry. Refuses input that would fill the memory."""

from __future__ import annotations

from collections.abc import Callable, Collection, Generator, Iterator
from typing import TYPE_CHECKING, Any, BinaryIO, NamedTuple, Protocol

import msgspec

from ssod.cli.formats.csv_reader import LineError, open_text
from ssod.cli.formats.mapping_reader import ATTACHED_COMMENT, BARE_TAG, FLOAT_TAG, INT_TAG, NULL_TAG, STR_TAG, JsonAsYaml, Lines
from ssod.core.limits import SEALED_BODY_BYTES, format_size
from ssod.core.text import find_corruption, has_curly_quotes, has_lost_backslash

if TYPE_CHECKING:
    from yaml import CSafeLoader, Event

# How deeply lists and dictionaries may be nested. A store needs four levels.
MAX_DEPTH = 16
# The size limit of one entry (characters). In YAML, `&name` marks a value, and `*name` (an alias) repeats it. A repeated value
# counts each time. All marked values together have the same limit as one entry.
MAX_ENTRY_SIZE = SEALED_BODY_BYTES
# Added to the size of each value, because small values need memory, too.
VALUE_OVERHEAD = 16
# The sections, in the order in which an import needs them: entries refer only to earlier sections.
SECTIONS = ("applications", "roles", "configs", "mappings", "unit_credentials", "disabled_by_user")
BOOL_TAG = "tag:yaml.org,2002:bool"
# The tags of lists, and of values with members.
COLLECTION_TAGS = {None, "!", "tag:yaml.org,2002:seq", "tag:yaml.org,2002:map"}


class Item(NamedTuple):
    """An entry of a list such as `mappings`, or the value of another member, such as `format`."""

    line: int
    name: str
    value: Any


def read_items(stream: BinaryIO, sections: Collection[str] = SECTIONS) -> Generator[Item, None, None]:
    """The items of YAML or JSON from a stream that can seek. `sections` are the members that are lists of items. Raises BadLine."""
    import yaml

    start = stream.tell()
    is_json = stream.read(64).translate(None, b"\xef\xbb\xbf\xff\xfe\0").lstrip().startswith(b"{")
    stream.seek(start)
    with open_text(stream, None) as text:
        lines = Lines(JsonAsYaml(text) if is_json else text)
        source = _Metered(lines)
        loader = yaml.CSafeLoader(source)
        line = 1
        try:
            for item in _Document(loader, source, lines).items(sections):
                line = item.line
                yield item
        except _TooLong:
            raise LineError(
                line, f"here or after it is an entry of more than {format_size(MAX_ENTRY_SIZE)}, which no import takes"
            ) from None
        except yaml.MarkedYAMLError as error:
            mark = error.problem_mark
            raise LineError(mark.line + 1 if mark else line, f"it is not YAML ({error.problem})") from None
        except (yaml.YAMLError, UnicodeError):
            raise LineError(line, "it is not YAML in UTF-8, here or soon after: save the file as UTF-8") from None
        finally:
            loader.dispose()


class _TooLong(Exception):
    pass


class _Text(Protocol):
    def read(self, size: int, /) -> str: ...


class _Metered:
    """Text in which no entry can be longer than the limit."""

    def __init__(self, text: _Text) -> None:
        self._text = text
        self.left = MAX_ENTRY_SIZE

    def read(self, size: int) -> str:
        part = self._text.read(size)
        self.left -= len(part)
        if self.left < 0:
            raise _TooLong
        return part


class _Document:
    """Reads a document event by event. A whole one could fill the memory, and libyaml crashes if one is nested deeply."""

    def __init__(self, loader: CSafeLoader, source: _Metered, lines: Lines) -> None:
        import yaml

        self._lines = lines

        self._yaml = yaml
        self._loader = loader
        self._source = source
        self._next: Callable[[], Event] = loader.get_event
        # The values that are marked with `&name`, with their size.
        self._anchors: dict[str, tuple[Any, int]] = {}
        self._kept = 0
        # The line of each marked value that no alias repeats. Its & may have been meant as text.
        self._unused: dict[str, int] = {}
        self._size = 0

    def items(self, sections: Collection[str]) -> Iterator[Item]:
        yaml = self._yaml
        self._next()
        if not isinstance(self._next(), yaml.DocumentStartEvent):
            return
        event = self._next()
        if not isinstance(event, yaml.MappingStartEvent):
            if isinstance(event, yaml.AliasEvent):
                raise _unknown_alias(event)
            if event.tag not in COLLECTION_TAGS:
                raise _no_json(event)
            # If sections are expected, or the file is empty, the caller reports what is missing.
            if sections or (isinstance(event, yaml.ScalarEvent) and not event.value):
                return
            raise LineError(_line(event), "it has no names with values; in YAML, a space belongs after the colon")
        while not isinstance(event := self._next(), yaml.MappingEndEvent):
            name = self._name(event)
            event = self._next()
            if name not in sections:
                yield Item(_line(event), name, self._entry(event))
                continue
            if not isinstance(event, yaml.SequenceStartEvent) or event.anchor:
                value = self._entry(event)
                if not isinstance(value, list):
                    raise LineError(_line(event), f"{name} is not a list of entries")
                yield from (Item(_line(event), name, each) for each in value)
                continue
            while not isinstance(event := self._next(), yaml.SequenceEndEvent):
                yield Item(_line(event), name, self._entry(event))
        for line in self._unused.values():
            raise LineError(line, "a value begins with &, which YAML does not take for text: put it in quotes")
        self._next()
        if not isinstance(event := self._next(), yaml.StreamEndEvent):
            raise LineError(_line(event), "there is more than one document")

    def _entry(self, event: Event) -> Any:
        self._lines.forget(event.start_mark.index)
        self._size = 0
        value = self._value(event, 1)
        self._source.left = MAX_ENTRY_SIZE
        return value

    def _value(self, event: Event, depth: int) -> Any:
        yaml = self._yaml
        if depth > MAX_DEPTH:
            raise LineError(_line(event), f"it is nested more than {MAX_DEPTH} levels deep, and a store has 4")
        if isinstance(event, yaml.AliasEvent):
            return self._repeated(event)
        before = self._size
        self._grow(VALUE_OVERHEAD, event)
        value: Any
        if isinstance(event, yaml.ScalarEvent):
            self._grow(len(event.value), event)
            value = self._scalar(event)
        elif event.tag not in COLLECTION_TAGS:
            raise _no_json(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = []
            while not isinstance(each := self._next(), yaml.SequenceEndEvent):
                value.append(self._value(each, depth + 1))
        else:
            value = self._mapping(depth)
        if event.anchor:
            size = self._size - before
            self._kept += size - self._anchors.get(event.anchor, (None, 0))[1]
            self._anchors[event.anchor] = (value, size)
            if isinstance(event, yaml.ScalarEvent):
                self._unused.setdefault(event.anchor, _line(event))
            if self._kept > MAX_ENTRY_SIZE:
                raise LineError(
                    _line(event), f"the values with an anchor (&) have more than {format_size(MAX_ENTRY_SIZE)}: write them out"
                )
        return value

    def _repeated(self, event: Event) -> Any:
        if event.anchor not in self._anchors:
            raise _unknown_alias(event)
        value, size = self._anchors[event.anchor]
        self._unused.pop(event.anchor, None)
        self._grow(size, event)
        return value

    def _grow(self, size: int, event: Event) -> None:
        self._size += size
        if self._size > MAX_ENTRY_SIZE:
            raise LineError(
                _line(event), f"with what its aliases (*) repeat, this entry has more than {format_size(MAX_ENTRY_SIZE)}"
            )

    def _mapping(self, depth: int) -> dict[str, Any]:
        own: dict[str, Any] = {}
        merged: dict[str, Any] = {}
        while not isinstance(event := self._next(), self._yaml.MappingEndEvent):
            name = self._name(event)
            value = self._value(begin := self._next(), depth + 1)
            if isinstance(value, str) and isinstance(begin, self._yaml.ScalarEvent) and (why := self._why_changed(begin)):
                raise LineError(_line(begin), f"{name} {why}")
            if name in own:
                raise LineError(_line(event), "a name is there twice")
            if name != "<<" or not event.implicit[0]:
                own[name] = value
                continue
            for each in value if isinstance(value, list) else [value]:
                if not isinstance(each, dict):
                    raise LineError(_line(event), "it is not YAML: << takes what has members")
                merged = each | merged
        return merged | own

    def _why_changed(self, event: Any) -> str | None:
        """Why the text that YAML has read probably differs from what the author meant. None if there is no sign of that."""
        if event.tag == "!" and not event.style:
            return BARE_TAG
        if event.implicit[0] and self._lines.go_on(event.end_mark.index, ATTACHED_COMMENT):
            return "ends before a #, which begins a comment in YAML: put it in quotes"
        if event.implicit[0] and has_curly_quotes(event.value):
            return "is in curly quotes, which become a part of it: type plain ones"
        if has_lost_backslash(event.value):
            return r"has a control character: in double quotes, write \\ for a backslash"
        return find_corruption(event.value)

    def _name(self, event: Event) -> str:
        if not isinstance(event, self._yaml.ScalarEvent):
            raise LineError(_line(event), "it is not YAML for people: the name of a member is no text")
        self._grow(VALUE_OVERHEAD + len(event.value), event)
        return str(event.value)

    def _scalar(self, event: Any) -> Any:
        """Convert a value as YAML specifies. A number with leading zeros is decimal, as in `mapping load`."""
        tag = event.tag
        if tag in {None, "!"}:
            tag = self._loader.resolve(self._yaml.ScalarNode, event.value, event.implicit)
        if tag == STR_TAG:
            return event.value
        if tag not in {INT_TAG, FLOAT_TAG, NULL_TAG, BOOL_TAG}:
            raise _no_json(event)
        try:
            if tag == INT_TAG and event.value.isdecimal():
                value = int(event.value)
            else:
                value = self._loader.yaml_constructors[tag](self._loader, self._yaml.ScalarNode(tag, event.value))
            msgspec.json.encode(value)
        except (ValueError, LookupError, OverflowError):  # `!!int x`, or a number with a hundred digits
            raise _no_json(event) from None
        return value


def _unknown_alias(event: Event) -> LineError:
    return LineError(_line(event), "it is not YAML: an alias (*) repeats what does not stand before it; put text with * in quotes")


def _no_json(event: Event) -> LineError:
    return LineError(_line(event), "it is not YAML of text, numbers and lists alone: put a date in quotes, and leave out tags (!)")


def _line(event: Event) -> int:
    return int(event.start_mark.line) + 1
