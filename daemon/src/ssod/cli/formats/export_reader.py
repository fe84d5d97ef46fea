"""Reads the entries of a file that `ssoctl export` has written. The file can have any size: it is read more than once, and is never
completely in memory.
"""

from __future__ import annotations

import io
import os
import re
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from hashlib import blake2b
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any, BinaryIO, cast

import msgspec

from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import STANDARD_INPUT
from ssod.cli.common.progress import Advance
from ssod.cli.formats.csv_reader import BadLine
from ssod.cli.formats.yaml_stream import SECTIONS, Item, items
from ssod.core.limits import SEALED_BODY_BYTES
from ssod.errors import UNREADABLE

FORMAT = "holdfast store 1"
# The longest line in an export (bytes). This is more than the limit of a request, because an export adds spaces to each entry.
LINE_BYTES = SEALED_BODY_BYTES + (2 << 20)
# A file with more members than this, besides the lists of entries, is not an exported store.
MOST_OTHERS = 10
# Report progress after this many entries.
TOLD = 500
_MEMBER = re.compile(rb'(\w+):(?: (\[\]|".*"))?\s*')

Entry = dict[str, Any]


class _Changed(Exception):
    """A line does not have the form that an export writes."""


class _Kept(io.RawIOBase):
    """Input from a pipe. It is also written to `copy`, so that it can be read again."""

    def __init__(self, pipe: BinaryIO, copy: IO[bytes]) -> None:
        self._pipe = pipe
        self._copy = copy

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET, /) -> int:
        return self._copy.seek(offset, whence)

    def readinto(self, buffer: Any, /) -> int:
        part = self._copy.read(len(buffer))
        if not part:
            part = self._pipe.read(len(buffer))
            self._copy.write(part)
        buffer[: len(part)] = part
        return len(part)


@contextmanager
def opened(path: Path, what: str = "the store") -> Iterator[BinaryIO]:
    """Open the file, or standard input for `-`, as a stream that can seek. `what` names it in a refusal."""
    try:
        with nullcontext(sys.stdin.buffer) if path == STANDARD_INPUT else path.open("rb") as stream:
            if stream.seekable():
                yield stream
                return
            # Do not use /tmp: on many hosts, it is in memory.
            with TemporaryFile(dir=os.environ.get("TMPDIR", "/var/tmp")) as copy:  # noqa: S108  the file has no name there
                yield cast("BinaryIO", io.BufferedReader(_Kept(cast("BinaryIO", stream), copy)))
    except OSError as error:
        raise UsageRefused(f"cannot read {what} {path}: {error.strerror}", next_step="name a file that you may read") from None


class StoreEntries:
    """The entries of an exported store. The file is read completely before the import, so that a faulty one imports nothing."""

    def __init__(self, path: Path, stream: BinaryIO, advance: Advance) -> None:
        """Raises UsageRefused if the file is not an exported store. The message quotes nothing from it."""
        self._path = path
        self._stream = stream
        self._start = stream.tell()
        self._items: Callable[[BinaryIO], Iterator[Item]] = _exported
        try:
            try:
                self._survey(advance)
            except _Changed:
                self._items = items
                self._survey(advance)
        except BadLine as bad:
            raise self._no_store(bad.what, bad.line) from None

    def _survey(self, advance: Advance) -> None:
        self.counts: Counter[str] = Counter()
        # For each application, a short form with the members that other entries refer to, as JSON.
        self.applications: dict[str, msgspec.Raw] = {}
        # The mappings that users have disabled, as keys from `key_of`. The file lists them at its end, but each request to ssod
        # must say which of its mappings are disabled.
        self.disabled: set[bytes] = set()
        others: dict[str, Any] = {}
        for number, item in enumerate(self._read()):
            if item.name in SECTIONS:
                self._note(item)
            else:
                others[item.name] = item.value
            if len(others) > MOST_OTHERS:
                break
            if number % TOLD == 0:
                advance(self._stream.tell(), number)
        if others.pop("format", None) != FORMAT:
            raise self._no_store(f"it does not say `format: {FORMAT}`")
        others.pop("environment_id", None)
        if others:
            raise self._no_store(f"it has sections that are not known: {', '.join(sorted(others))}")

    def _note(self, item: Item) -> None:
        entry = item.value
        if not isinstance(entry, dict):
            raise self._no_store(f"{item.name} is not a list of entries", item.line)
        if not all(isinstance(entry.get(part, ""), str) for part in ("application", "name", "principal")):
            raise self._no_store(f"{item.name} has an entry with a name that is not text", item.line)
        self.counts[item.name] += 1
        if item.name == "applications":
            self.applications[entry.get("name", "")] = _outline(entry)
        elif item.name == "disabled_by_user":
            if entry.keys() != {"application", "principal"}:
                raise self._no_store(f"{item.name} has an entry that is not an application and a principal", item.line)
            self.disabled.add(key_of(entry))

    def in_order(self) -> Iterator[Item]:
        """Yield every entry. Applications come first, because other entries refer to them."""
        is_sorted = next(iter(self.counts), "applications") == "applications" or not self.counts["applications"]
        try:
            for wanted in (SECTIONS,) if is_sorted else (SECTIONS[:1], SECTIONS[1:]):
                yield from (item for item in self._read() if item.name in wanted)
        except (_Changed, BadLine):
            raise UsageRefused(f"{self._path} was changed while it was imported", next_step="run it again") from None

    def _read(self) -> Iterator[Item]:
        self._stream.seek(self._start)
        yield from self._items(self._stream)

    def _no_store(self, why: str, line: int | None = None) -> UsageRefused:
        where = f"{self._path}:{line}" if line else f"{self._path}"
        self._stream.seek(self._start)
        if b"<" in self._stream.read(8):
            return UsageRefused(
                f"{self._path} is XML and no store; nothing was imported",
                next_step="take a file of Enterprise Single Sign-On with: ssoctl original import FILE --accounts accounts.yml",
            )
        return UsageRefused(
            f"{where} is no store: {why}; nothing was imported",
            next_step="fix it, or take a file that `ssoctl export` wrote",
        )


def key_of(entry: Entry) -> bytes:
    """A short key of a mapping, because there may be millions."""
    return blake2b(msgspec.json.encode((entry.get("application"), entry.get("principal"))), digest_size=16).digest()


def _outline(application: Entry) -> msgspec.Raw:
    fields = application.get("fields")
    names = [{"name": field.get("name")} for field in fields if isinstance(field, dict)] if isinstance(fields, list) else []
    outline = {"name": application.get("name"), "type": application.get("type"), "enabled": False, "fields": names}
    return msgspec.Raw(msgspec.json.encode(outline))


def _exported(stream: BinaryIO) -> Iterator[Item]:
    """The items of a file in the form of an export: one line for each entry, in JSON. Raises _Changed if the form is different."""
    name, number = "", 0
    while line := stream.readline(LINE_BYTES):
        number += 1
        if line.startswith(b"  - {") and name:
            yield Item(number, name, _json(line[4:]))
        elif found := _MEMBER.fullmatch(line):
            member, value = found[1].decode(), found[2]
            if (value in {None, b"[]"}) is not (member in SECTIONS):
                raise _Changed
            if member not in SECTIONS:
                yield Item(number, member, _json(value))
            name = member if value is None else ""
        elif line.strip() and not line.startswith(b"#"):
            raise _Changed


def _json(text: bytes) -> Any:
    try:
        return msgspec.json.decode(text)
    except (*UNREADABLE, RecursionError):
        raise _Changed from None
