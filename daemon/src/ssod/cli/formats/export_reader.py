"""Reads the entries of a file that `ssoctl export` has written. The file can have any size: it is read more than once, and is never
completely in memory.
"""

import io
import os
import re
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, nullcontext
from hashlib import blake2b
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any, BinaryIO, cast

import msgspec

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH, unreadable_file_error
from ssod.cli.common.progress import ProgressCallback
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.export_format import EXPORT_FORMAT_ID, EXPORT_SECTIONS, MAX_EXPORT_LINE_BYTES, Entry, ExportFileItem
from ssod.core.import_selection import describe_unmatched_selectors, entry_selectors
from ssod.errors import MSGSPEC_DECODE_ERRORS

# A file with more members than this, besides the lists of entries, is not an exported store.
MAX_NON_SECTION_KEYS = 10
# Report progress after this many entries.
ENTRIES_PER_PROGRESS_UPDATE = 500
_TOP_LEVEL_KEY_PATTERN = re.compile(rb'(\w+):(?: (\[\]|".*"))?\s*')


class _NonCanonicalExport(Exception):
    """A line does not have the form that an export writes."""


class _SeekablePipe(io.RawIOBase):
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
def open_seekable(path: Path, description: str = "the store") -> Iterator[BinaryIO]:
    """Open the file, or standard input for `-`, as a stream that can seek. `description` names it in a refusal."""
    try:
        with nullcontext(sys.stdin.buffer) if path == STDIN_PATH else path.open("rb") as stream:
            if stream.seekable():
                yield stream
                return
            # Do not use /tmp: on many hosts, it is in memory.
            with TemporaryFile(dir=os.environ.get("TMPDIR", "/var/tmp")) as copy:  # noqa: S108  the file has no name there
                yield cast("BinaryIO", io.BufferedReader(_SeekablePipe(cast("BinaryIO", stream), copy)))
    except OSError as error:
        raise unreadable_file_error(f"{description} {path}", error) from None


class ExportFile:
    """The entries of an exported store. The file is read completely before the import, so that a faulty one imports nothing."""

    def __init__(self, path: Path, stream: BinaryIO, advance: ProgressCallback, only: Collection[str] = ()) -> None:
        """With selectors in `only`, leave out all entries that they do not name.

        Raises UsageError if the file is not an exported store, or if a selector names no entry. The message quotes nothing from the
        file.
        """
        self._only = frozenset(only)
        self._path = path
        self._stream = stream
        self._start = stream.tell()
        self._parse: Callable[[BinaryIO], Iterator[ExportFileItem]] = _parse_canonical_export
        try:
            try:
                self._validate_and_index(advance)
            except _NonCanonicalExport:
                from ssod.cli.formats.export_yaml import read_yaml_items

                self._parse = read_yaml_items
                self._validate_and_index(advance)
        except InputLineError as error:
            raise self._invalid_file_error(error.message, error.line) from None
        if self._unmatched:
            raise UsageError(
                f"--only names something that is not in {path}; nothing was imported",
                conditions=describe_unmatched_selectors(self._unmatched),
                next_step="write APP, APP/CONFIGURATION or APP/PRINCIPAL, with the names that the file has",
            )

    def _validate_and_index(self, advance: ProgressCallback) -> None:
        self.counts: Counter[str] = Counter()
        # For each application, a short form with the members that other entries refer to, as JSON.
        self.applications: dict[str, msgspec.Raw] = {}
        # The mappings that users have disabled, as keys from `mapping_id_hash`. The file lists them at its end, but each request to
        # ssod must say which of its mappings are disabled.
        self.disabled: set[bytes] = set()
        self._unmatched = set(self._only)
        others: dict[str, Any] = {}
        for number, item in enumerate(self._read_items_from_start()):
            if item.name in EXPORT_SECTIONS:
                self._index_item(item)
            else:
                others[item.name] = item.value
            if len(others) > MAX_NON_SECTION_KEYS:
                break
            if number % ENTRIES_PER_PROGRESS_UPDATE == 0:
                advance(self._stream.tell(), number)
        if others.pop("format", None) != EXPORT_FORMAT_ID:
            raise self._invalid_file_error(f"it does not say `format: {EXPORT_FORMAT_ID}`")
        others.pop("environment_id", None)
        if others:
            raise self._invalid_file_error(f"it has sections that are not known: {', '.join(sorted(others))}")

    def _index_item(self, item: ExportFileItem) -> None:
        entry = item.value
        if not isinstance(entry, dict):
            raise self._invalid_file_error(f"{item.name} is not a list of entries", item.line)
        if not all(isinstance(entry.get(part, ""), str) for part in ("application", "name", "principal")):
            raise self._invalid_file_error(f"{item.name} has an entry with a name that is not text", item.line)
        if not self._is_selected(item):
            return
        if self._unmatched:
            self._unmatched -= entry_selectors(item.name, entry)
        self.counts[item.name] += 1
        if item.name == "applications":
            self.applications[entry.get("name", "")] = _application_stub(entry)
        elif item.name == "disabled_by_user":
            if entry.keys() != {"application", "principal"}:
                raise self._invalid_file_error(f"{item.name} has an entry that is not an application and a principal", item.line)
            self.disabled.add(mapping_id_hash(entry))

    def _is_selected(self, item: ExportFileItem) -> bool:
        return not self._only or not self._only.isdisjoint(entry_selectors(item.name, item.value))

    def iter_applications_first(self) -> Iterator[ExportFileItem]:
        """Yield every selected entry. Applications come first, because other entries refer to them."""
        is_sorted = next(iter(self.counts), "applications") == "applications" or not self.counts["applications"]
        try:
            for sections in (EXPORT_SECTIONS,) if is_sorted else (EXPORT_SECTIONS[:1], EXPORT_SECTIONS[1:]):
                yield from (item for item in self._read_items_from_start() if item.name in sections and self._is_selected(item))
        except (_NonCanonicalExport, InputLineError):
            raise UsageError(f"{self._path} was changed while it was imported", next_step="run it again") from None

    def _read_items_from_start(self) -> Iterator[ExportFileItem]:
        self._stream.seek(self._start)
        yield from self._parse(self._stream)

    def _invalid_file_error(self, reason: str, line: int | None = None) -> UsageError:
        location = f"{self._path}:{line}" if line else f"{self._path}"
        self._stream.seek(self._start)
        if b"<" in self._stream.read(8):
            return UsageError(
                f"{self._path} is XML, not an exported store; nothing was imported",
                next_step="import a file of Enterprise Single Sign-On with: ssoctl original import FILE --accounts accounts.yml",
            )
        return UsageError(
            f"{location} is not an exported store: {reason}; nothing was imported",
            next_step="fix it, or use a file that `ssoctl export` wrote",
        )


def mapping_id_hash(entry: Entry) -> bytes:
    """A short key of a mapping, because there may be millions."""
    return blake2b(msgspec.json.encode((entry.get("application"), entry.get("principal"))), digest_size=16).digest()


def _application_stub(application: Entry) -> msgspec.Raw:
    fields = application.get("fields")
    names = [{"name": field.get("name")} for field in fields if isinstance(field, dict)] if isinstance(fields, list) else []
    stub = {"name": application.get("name"), "type": application.get("type"), "enabled": False, "fields": names}
    limits = {"history": application["history"]} if "history" in application else {}
    return msgspec.Raw(msgspec.json.encode(stub | limits))


def _parse_canonical_export(stream: BinaryIO) -> Iterator[ExportFileItem]:
    """The items of a file in the form of an export: one line for each entry, in JSON. Raises _NonCanonicalExport if the form is
    different.
    """
    name, number = "", 0
    while line := stream.readline(MAX_EXPORT_LINE_BYTES):
        number += 1
        if line.startswith(b"  - {") and name:
            yield ExportFileItem(number, name, _parse_json(line[4:]))
        elif match := _TOP_LEVEL_KEY_PATTERN.fullmatch(line):
            member, value = match[1].decode(), match[2]
            if (value in {None, b"[]"}) is not (member in EXPORT_SECTIONS):
                raise _NonCanonicalExport
            if member not in EXPORT_SECTIONS:
                yield ExportFileItem(number, member, _parse_json(value))
            name = member if value is None else ""
        elif line.strip() and not line.startswith(b"#"):
            raise _NonCanonicalExport


def _parse_json(text: bytes) -> Any:
    try:
        return msgspec.json.decode(text)
    except (*MSGSPEC_DECODE_ERRORS, RecursionError):
        raise _NonCanonicalExport from None
