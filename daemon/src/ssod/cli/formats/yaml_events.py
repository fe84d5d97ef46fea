"""Reads YAML or JSON event by event: a whole document could fill the memory.

Errors never quote the content. PyYAML is slow to load, so import this module only where YAML is read.
"""

from __future__ import annotations

import io
import re
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from enum import StrEnum

import yaml
from yaml import Event

from ssod.cli.formats.csv_reader import InputLineError
from ssod.core.limits import format_byte_size
from ssod.core.text import find_corruption, has_curly_quotes, has_lost_backslash
from ssod.core.validation_messages import unusual_character_hint

UNQUOTED_YAML_TAG_MESSAGE = "begins with !, which marks a tag in YAML: put it in quotes"
UNQUOTED_YAML_ANCHOR_MESSAGE = "begins with &, which marks an anchor in YAML: put it in quotes"
# How many characters to read at most to complete a line.
MAX_LINE_READAHEAD_CHARACTERS = 65536

# Escapes in JSON. The pattern has three parts: a pair such as \ud83d\ude00, which is one character; an incomplete escape or pair at
# the end of the text, if the rest has not been read yet; and any other escape.
_JSON_ESCAPE = re.compile(
    r"\\u(d[89ab][0-9a-f]{2})\\u(d[c-f][0-9a-f]{2})|(\\(?:u[0-9a-f]{0,4}(?:\\(?:u[0-9a-f]{0,3})?)?)?\Z)|\\.",
    re.DOTALL | re.IGNORECASE,
)
# Characters that JSON allows in a text, but that YAML refuses or reads as a line break.
_YAML_UNSAFE_JSON_CHARACTER = re.compile("[\x7f-\x9f\u2028\u2029\ufffe\uffff]")
# YAML reads these characters as line breaks. It replaces the first one, and drops spaces around the others.
_UNICODE_LINE_BREAK = re.compile("\x85|[ \t][\u2028\u2029]|[\u2028\u2029][ \t]")
# A comment that may be a part of the value, as in `password: abc #1`. Real comments have a space after the #, or are the mark
# `#gitleaks:allow`, which a scanner for secrets reads.
_ACCIDENTAL_YAML_COMMENT = re.compile(r"[ \t]+#(?!gitleaks:allow)[^\s#]")
# After a password, even a comment with a space may be a part of it.
_COMMENT_AFTER_SECRET = re.compile(r"[ \t]+#(?!gitleaks:allow)")
# What libyaml says about unquoted or badly quoted values, and the fix.
_QUOTING_HINT_BY_YAML_ERROR = {
    "found unknown escape character": r"; in double quotes, write \\ for a backslash",
    "found character that cannot start any token": "; put a value that begins with @, % or ` in quotes",
    "mapping values are not allowed in this context": "; put a value with a colon and a space in quotes",
    "did not find expected comment or line break": "; put a value that begins with | or > in quotes",
    "block sequence entries are not allowed in this context": "; put a value that begins with - in quotes",
    "mapping keys are not allowed in this context": "; put a value that begins with ? in quotes",
}


class YamlTag(StrEnum):
    STR = "tag:yaml.org,2002:str"
    INT = "tag:yaml.org,2002:int"
    FLOAT = "tag:yaml.org,2002:float"
    BOOL = "tag:yaml.org,2002:bool"
    NULL = "tag:yaml.org,2002:null"


@contextmanager
def open_yaml(text: io.TextIOWrapper, *, is_json: bool, max_entry_size: int | None = None) -> Iterator[YamlEventReader]:
    """A reader of `text`. Errors of the parser become InputLineError. `max_entry_size` is in characters."""
    source = YamlInputBuffer(JsonAsYaml(text) if is_json else text, max_entry_size)
    loader = yaml.CSafeLoader(source)
    try:
        yield YamlEventReader(loader, source, is_json=is_json)
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark
        hint = _QUOTING_HINT_BY_YAML_ERROR.get(error.problem, "") or (
            unusual_character_hint(source.text_before(mark.index)) if mark else ""
        )
        raise InputLineError(mark.line + 1 if mark else source.entry_line, f"it is not YAML ({error.problem}){hint}") from None
    except (yaml.YAMLError, UnicodeError):
        raise InputLineError(source.entry_line, "it is not YAML in UTF-8, here or soon after: save the file as UTF-8") from None
    finally:
        loader.dispose()


def event_line_number(event: Event) -> int:
    return int(event.start_mark.line) + 1


def has_bare_yaml_tag(scalar: Event) -> bool:
    return bool(scalar.tag == "!" and not scalar.style)


class YamlEventReader:
    """The events of one document. The caller decides which structure and which types it accepts."""

    def __init__(self, loader: yaml.CSafeLoader, source: YamlInputBuffer, *, is_json: bool) -> None:
        self._loader = loader
        self.source = source
        self.is_json = is_json

    def next(self) -> Event:
        return self._loader.get_event()

    def start_document(self) -> Event:
        """The event of the root node, or the end of the stream if there is no document."""
        self.next()
        event = self.next()
        return self.next() if isinstance(event, yaml.DocumentStartEvent) else event

    def end_document(self) -> None:
        self.next()
        if not isinstance(event := self.next(), yaml.StreamEndEvent):
            raise InputLineError(event_line_number(event), "there is more than one document")

    def children(self) -> Iterator[Event]:
        """The first event of each item, or of each key, of the open collection. Read each completely before the next."""
        while not isinstance(event := self.next(), yaml.CollectionEndEvent):
            yield event

    def resolve_tag(self, scalar: Event) -> str:
        is_explicit = scalar.tag not in {None, "!"}
        return str(scalar.tag if is_explicit else self._loader.resolve(yaml.ScalarNode, scalar.value, scalar.implicit))

    def construct_scalar(self, scalar: Event, tag: str) -> object:
        return self._loader.yaml_constructors[tag](self._loader, yaml.ScalarNode(tag, scalar.value))

    def find_quoting_mistake(self, scalar: Event, *, is_line: bool = False, is_secret: bool = False) -> str | None:
        """Why the text that YAML has read probably differs from what the author meant. None if there is no sign of that."""
        is_unquoted = scalar.implicit[0]
        if has_bare_yaml_tag(scalar):
            return UNQUOTED_YAML_TAG_MESSAGE
        comment = _COMMENT_AFTER_SECRET if is_secret else _ACCIDENTAL_YAML_COMMENT
        if is_unquoted and self.source.matches_at(scalar.end_mark.index, comment):
            return "ends before a #, which begins a comment in YAML: put it in quotes"
        if is_unquoted and has_curly_quotes(scalar.value):
            return "is in curly quotes, which become a part of it: use plain quotes"
        if has_lost_backslash(scalar.value, is_line=is_line):
            return r"has a control character: in double quotes, write \\ for a backslash"
        return find_corruption(scalar.value)


class JsonAsYaml:
    """JSON text for a YAML parser. It converts escapes that mean something else in YAML, such as those for emojis."""

    def __init__(self, text: io.TextIOWrapper) -> None:
        self._text = text
        self._incomplete_escape = ""

    def read(self, size: int, /) -> str:
        """Return a part of the text. "" only at the end."""
        while True:
            chunk = self._text.read(size)
            text, self._incomplete_escape = self._incomplete_escape + chunk, ""
            text = _JSON_ESCAPE.sub(self._convert_escape, text) if chunk else text
            if text or not chunk:
                return _YAML_UNSAFE_JSON_CHARACTER.sub(lambda match: f"\\u{ord(match[0]):04x}", text)

    def _convert_escape(self, match: re.Match[str]) -> str:
        if match[3]:
            self._incomplete_escape = match[3]
            return ""
        if match[1]:
            return f"\\U{0x10000 + ((int(match[1], 16) & 0x3FF) << 10) + (int(match[2], 16) & 0x3FF):08x}"
        return match[0] if match[0][1] in '"\\/bfnrtu' else r"\?"  # JSON does not have this escape; YAML refuses `\?`


class YamlInputBuffer:
    """The parser's input, in whole lines. It keeps the lines read last, to check text that the parser drops."""

    def __init__(self, text: io.TextIOWrapper | JsonAsYaml, max_entry_size: int | None) -> None:
        self._text = text
        self._max_entry_size = max_entry_size
        self._chunks: deque[str] = deque()  # one long text would be copied at each read
        self._chunks_start = self._position = self._entry_size = 0
        self._line = self.entry_line = 1

    def read(self, size: int, /) -> str:
        chunk = self._text.read(size)
        if isinstance(self._text, io.TextIOWrapper):
            chunk += self._text.readline(MAX_LINE_READAHEAD_CHARACTERS)
        if match := _UNICODE_LINE_BREAK.search(chunk):
            code = format(ord(match[0].strip(" \t")), "04X")
            raise InputLineError(
                self._line + chunk.count("\n", 0, match.start()),
                f"it has the character U+{code}, which YAML reads as a line break: remove it, or write \\u{code} in double quotes",
            )
        self._entry_size += len(chunk)
        if (limit := self._max_entry_size) and self._entry_size > limit:
            raise InputLineError(self.entry_line, f"there is an entry of more than {format_byte_size(limit)} here or soon after")
        self._line += chunk.count("\n")
        while self._chunks and self._chunks_start + len(self._chunks[0]) <= self._position:
            self._chunks_start += len(self._chunks.popleft())
        self._chunks.append(chunk)
        return chunk

    def start_entry(self, event: Event) -> None:
        """The next read drops the text before this entry."""
        self._position, self.entry_line = event.start_mark.index, event_line_number(event)

    def end_entry(self) -> None:
        self._entry_size = 0

    def matches_at(self, position: int, pattern: re.Pattern[str]) -> bool:
        """Whether the text at `position` matches the pattern. `position` must increase from call to call."""
        self._position = position
        start = self._chunks_start
        for chunk in self._chunks:
            if position < start + len(chunk):
                return pattern.match(chunk, position - start) is not None
            start += len(chunk)
        return False

    def text_before(self, end: int) -> str:
        """The text between the last position that was checked and `end`."""
        return "".join(self._chunks)[self._position - self._chunks_start : max(end - self._chunks_start, 0)]
