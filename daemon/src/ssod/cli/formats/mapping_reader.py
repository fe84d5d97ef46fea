"""Reads mappings from a file one by one, each with its line number. Errors never quote the content."""

from __future__ import annotations

import io
import re
from collections import deque
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from enum import StrEnum
from typing import TYPE_CHECKING, Any, BinaryIO, Protocol

from ssod.cli.formats.csv_reader import FieldLookup, LineError, MappingEntry, open_text, parse_position, read_rows
from ssod.core.text import find_corruption, has_curly_quotes, has_lost_backslash
from ssod.core.validation_messages import unusual_character_hint

if TYPE_CHECKING:
    from yaml import CSafeLoader, Event

STR_TAG = "tag:yaml.org,2002:str"
INT_TAG = "tag:yaml.org,2002:int"
FLOAT_TAG = "tag:yaml.org,2002:float"
NULL_TAG = "tag:yaml.org,2002:null"
ANSIBLE_TAGS = {"!vault", "!vault-encrypted", "!unsafe"}
MAPPING_KEYS = ("principal", "external_id", "position", "credentials")


# Escapes in JSON. The pattern has three parts: a pair such as \ud83d\ude00, which is one character; an incomplete escape or pair at
# the end of the text, if the rest has not been read yet; and any other escape.
_ESCAPES = re.compile(
    r"\\u(d[89ab][0-9a-f]{2})\\u(d[c-f][0-9a-f]{2})|(\\(?:u[0-9a-f]{0,4}(?:\\(?:u[0-9a-f]{0,3})?)?)?\Z)|\\.",
    re.DOTALL | re.IGNORECASE,
)
# Characters that JSON allows in a text, but that YAML refuses or takes for a line break.
_NOT_IN_YAML = re.compile("[\x7f-\x9f\u2028\u2029\ufffe\uffff]")
# YAML takes these characters for line breaks. It replaces the first one, and drops spaces around the others.
_ODD_BREAK = re.compile("\x85|[ \t][\u2028\u2029]|[\u2028\u2029][ \t]")

# A comment that may be a part of the value, as in `password: abc #1`. Real comments have a space after the #, or are the mark
# `#gitleaks:allow`, which a scanner for secrets reads.
ATTACHED_COMMENT = re.compile(r"[ \t]+#(?!gitleaks:allow)[^\s#]")
BARE_TAG = "begins with !, which YAML does not take for text: put it in quotes"
# What libyaml says about unquoted or badly quoted values, and the fix.
_FIXES = {
    "found unknown escape character": r"; in double quotes, write \\ for a backslash",
    "found character that cannot start any token": "; put a value that begins with @, % or ` in quotes",
    "mapping values are not allowed in this context": "; put a value with a colon and a space in quotes",
    "did not find expected comment or line break": "; put a value that begins with | or > in quotes",
    "block sequence entries are not allowed in this context": "; put a value that begins with - in quotes",
    "mapping keys are not allowed in this context": "; put a value that begins with ? in quotes",
}
# How many characters to read at most to complete a line.
MOST_READ = 65536


class Format(StrEnum):
    YAML = "yaml"
    JSON = "json"
    CSV = "csv"


def read_mappings(
    stream: BinaryIO, file_format: Format, fields: FieldLookup = lambda: (), encoding: str | None = None
) -> Generator[MappingEntry, None, None]:
    """Yield the mappings. Raises BadLine at the first line that makes no sense; the mappings before it are valid. Close this
    generator before you close `stream`.
    """
    with open_text(stream, encoding) as text:
        found = (
            read_rows(text, fields)
            if file_format is Format.CSV
            else _yaml_entries(JsonAsYaml(text) if file_format is Format.JSON else text)
        )
        with closing(found):
            yield from found


class _Text(Protocol):
    def read(self, size: int, /) -> str: ...


class JsonAsYaml:
    """JSON text for a YAML parser. It converts escapes that mean something else in YAML, such as those for emojis."""

    def __init__(self, text: _Text) -> None:
        self._text = text
        self._rest = ""

    def read(self, size: int, /) -> str:
        """Return a part of the text. "" only at the end."""
        while True:
            new = self._text.read(size)
            text, self._rest = self._rest + new, ""
            text = _ESCAPES.sub(self._in_yaml if new else lambda found: found[0], text)
            if text or not new:
                return _NOT_IN_YAML.sub(lambda found: f"\\u{ord(found[0]):04x}", text)

    def _in_yaml(self, found: re.Match[str]) -> str:
        if found[3]:
            self._rest = found[3]
            return ""
        if found[1]:
            return f"\\U{0x10000 + ((int(found[1], 16) & 0x3FF) << 10) + (int(found[2], 16) & 0x3FF):08x}"
        return found[0] if found[0][1] in '"\\/bfnrtu' else r"\?"  # JSON does not have this escape; YAML refuses `\?`


class Lines:
    """YAML text in whole lines. It keeps the lines read last, to check text that the YAML parser drops."""

    def __init__(self, text: io.TextIOWrapper | JsonAsYaml) -> None:
        self._text = text
        self.is_json = isinstance(text, JsonAsYaml)
        self._kept: deque[str] = deque()  # one long text would be copied at each read
        self._start = self._place = 0
        self._line = 1

    def read(self, size: int, /) -> str:
        new = self._text.read(size)
        if isinstance(self._text, io.TextIOWrapper):
            new += self._text.readline(MOST_READ)
        if found := _ODD_BREAK.search(new):
            code = format(ord(found[0].strip(" \t")), "04X")
            raise LineError(
                self._line + new.count("\n", 0, found.start()),
                f"it has the character U+{code}, which YAML takes for a line break: remove it, or write \\u{code} in double quotes",
            )
        self._line += new.count("\n")
        while self._kept and self._start + len(self._kept[0]) <= self._place:
            self._start += len(self._kept.popleft())
        self._kept.append(new)
        return new

    def forget(self, place: int) -> None:
        """Drop the text before `place` at the next read."""
        self._place = place

    def go_on(self, place: int, pattern: re.Pattern[str]) -> bool:
        """Whether the text at `place` matches the pattern. `place` must increase from call to call."""
        self._place = place
        start = self._start
        for part in self._kept:
            if place < start + len(part):
                return pattern.match(part, place - start) is not None
            start += len(part)
        return False

    def odd_character(self, end: int) -> str:
        return unusual_character_hint("".join(self._kept)[self._place - self._start : max(end - self._start, 0)])


def _yaml_entries(text: io.TextIOWrapper | JsonAsYaml) -> Generator[MappingEntry, None, None]:
    """A list of mappings with the members in MEMBERS."""
    import yaml

    lines = Lines(text)
    loader = yaml.CSafeLoader(lines)
    line = 1
    try:
        for entry in _YamlList(loader, lines).entries():
            line = entry.line
            yield entry
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark
        odd = _FIXES.get(error.problem, "") or (lines.odd_character(mark.index) if mark else "")
        raise LineError(mark.line + 1 if mark else 1, f"it is not YAML ({error.problem}){odd}") from None
    except (yaml.YAMLError, UnicodeError):
        raise LineError(line, "there is something here, or soon after, that is not text in UTF-8: save the file as UTF-8") from None
    finally:
        loader.dispose()


class _YamlList:
    """Processes YAML events, because a whole document would be in memory before its first mapping could be used."""

    def __init__(self, loader: CSafeLoader, lines: Lines) -> None:
        import yaml

        self._yaml = yaml
        self._lines = lines
        self._next: Callable[[], Event] = loader.get_event
        self._resolve: Callable[[type, str, tuple[bool, bool]], str] = loader.resolve

    def entries(self) -> Iterator[MappingEntry]:
        yaml = self._yaml
        for kind in (yaml.StreamStartEvent, yaml.DocumentStartEvent, yaml.SequenceStartEvent):
            event = self._next()
            if not isinstance(event, kind):
                raise LineError(_line(event), "it does not begin with a list of mappings")
        while not isinstance(event := self._next(), yaml.SequenceEndEvent):
            self._lines.forget(event.start_mark.index)
            yield MappingEntry(_line(event), self._mapping(event))
        self._next()
        if not isinstance(event := self._next(), yaml.StreamEndEvent):
            raise LineError(_line(event), "there is more than one document")

    def _mapping(self, event: Event) -> dict[str, Any]:
        mapping: dict[str, Any] = {}
        for name, value in self._members(event, "a mapping"):
            if name == "credentials":
                mapping[name] = self._credentials(value)
            elif name == "position":
                mapping[name] = parse_position(self._scalar(value, name, INT_TAG), _line(value))
            elif name in MAPPING_KEYS:
                mapping[name] = self._scalar(value, name, STR_TAG)
            else:
                raise LineError(_line(value), f"a mapping has {', '.join(MAPPING_KEYS)} and nothing else")
        missing = [name for name in ("principal", "external_id") if name not in mapping]
        if missing:
            raise LineError(_line(event), f"it has no {' and no '.join(missing)}")
        return mapping

    def _credentials(self, event: Event) -> dict[str, str] | None:
        if isinstance(event, self._yaml.ScalarEvent) and self._tag(event) == NULL_TAG:
            return None
        return {name: self._scalar(value, name, STR_TAG) for name, value in self._members(event, "credentials")}

    def _members(self, event: Event, what: str) -> Iterator[tuple[str, Event]]:
        if not isinstance(event, self._yaml.MappingStartEvent):
            odd = unusual_character_hint(getattr(event, "value", ""))
            raise LineError(_line(event), f"here {what} should be, as NAME: VALUE{odd}")
        seen = set()
        while not isinstance(event := self._next(), self._yaml.MappingEndEvent):
            name = self._scalar(event, "a name", STR_TAG)
            if name in seen:
                raise LineError(_line(event), "a name is there twice")
            seen.add(name)
            yield name, self._next()

    def _scalar(self, event: Event, what: str, wanted: str) -> str:
        if not isinstance(event, self._yaml.ScalarEvent):
            raise LineError(_line(event), f"{what} is no plain value: put text that begins with *, [ or {{ in quotes")
        if event.anchor:
            raise LineError(_line(event), f"{what} begins with &, which YAML does not take for text: put it in quotes")
        if event.tag == "!" and not event.style:
            raise LineError(_line(event), f"{what} {BARE_TAG}")
        tag = self._tag(event)
        if tag in ANSIBLE_TAGS:
            raise LineError(_line(event), f"{what} has {tag}, which only Ansible reads: write the plain text without it")
        if tag == NULL_TAG:
            raise LineError(_line(event), f"{what} has no value: leave it out, or write one, in quotes if it begins with #")
        if tag != wanted and (tag, wanted) not in {(FLOAT_TAG, INT_TAG), (STR_TAG, INT_TAG)}:  # 1.0 and "1" are numbers, too
            # Another program could read text that looks like a number or a truth value differently.
            raise LineError(_line(event), f"{what} is not {'text: put it in quotes' if wanted == STR_TAG else 'a number'}")
        if damage := self._damage_to(event, is_name=what == "a name", is_line=what == "external_id"):
            raise LineError(_line(event), f"{what} {damage}")
        return str(event.value)

    def _damage_to(self, event: Any, *, is_name: bool, is_line: bool) -> str | None:
        """Why YAML has probably changed the text that somebody wrote. None if there is no sign of that."""
        unquoted = event.implicit[0]
        if unquoted and self._lines.go_on(event.end_mark.index, ATTACHED_COMMENT):
            return "ends before a #, which begins a comment in YAML: put it in quotes"
        if unquoted and has_curly_quotes(event.value):
            return "is in curly quotes, which become a part of it: type plain ones"
        if self._lines.is_json and unquoted and not is_name and self._tag(event) == STR_TAG:
            return "is not text: put it in quotes"  # such as NaN, which Python writes for a missing value
        if self._lines.is_json and event.start_mark.line != event.end_mark.line:
            return r"has a line break, which JSON does not allow: write \n"
        if has_lost_backslash(event.value, is_line=is_line):
            return r"has a control character: in double quotes, write \\ for a backslash"
        return find_corruption(event.value)

    def _tag(self, event: Any) -> str:
        if event.tag not in {None, "!"}:
            return str(event.tag)
        if event.implicit[0] and event.value.isdecimal():
            return INT_TAG  # this includes 0815, which is text in YAML 1.1 and a number in 1.2
        return self._resolve(self._yaml.ScalarNode, event.value, event.implicit)


def _line(event: Event) -> int:
    return int(event.start_mark.line) + 1
