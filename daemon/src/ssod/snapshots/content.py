"""The inside of a snapshot: lines of JSON, compressed with Zstandard, and encrypted with age."""

from collections.abc import Callable, Iterator, Sequence
from typing import IO, Any, cast

import msgspec
import pyrage
import zstandard

from ssod.errors import MSGSPEC_DECODE_ERRORS, BackupDamaged, WrongPassphrase
from ssod.snapshots.file import About

# Most of the content is ciphertext, which higher levels do not make smaller.
COMPRESSION_LEVEL = 1
MAX_LINE_BYTES = 512 << 20


class Start(msgspec.Struct, frozen=True, tag="start", omit_defaults=True):
    """The first line. It repeats `about`, because anybody can change the copy that is not encrypted."""

    about: About
    rights_checked: bool
    recipients: list[str]
    keyring: msgspec.Raw
    admin: dict[str, str] = {}  # the files of admin_directory.py

    def __repr__(self) -> str:
        return f"Start({self.about.environment_id})"


class Rows(msgspec.Struct, frozen=True, tag="rows"):
    table: str
    columns: list[str]
    count: int
    rows: msgspec.Raw


class End(msgspec.Struct, frozen=True, tag="end"):
    """The last line, with the number of rows in each table."""

    rows: dict[str, int]


Line = Start | Rows | End
_decode_line = msgspec.json.Decoder(Line).decode


class _Pipe:
    """Connects our code to pyrage. pyrage replaces or drops the exceptions of what it calls, so this keeps the first one."""

    def __init__(self, chunks: Iterator[bytes], write: Callable[[bytes], object]) -> None:
        self._chunks, self._write = chunks, write
        self._rest = memoryview(b"")
        self._error: BaseException | None = None

    def read(self, size: int) -> bytes:
        if not self._rest:
            self._rest = memoryview(self._call(next, self._chunks, b""))
        part, self._rest = self._rest[:size], self._rest[size:]
        return bytes(part)

    def write(self, data: bytes) -> int:
        self._call(self._write, data)
        return len(data)

    def flush(self) -> None:
        pass

    def _call(self, function: Callable[..., Any], *arguments: object) -> Any:
        self.raise_error()
        try:
            return function(*arguments)
        except BaseException as error:
            self._error = error
            raise OSError from None

    def raise_error(self) -> None:
        if self._error is not None:
            raise self._error from None


def write_content(lines: Iterator[Line], recipients: Sequence[object], write: Callable[[bytes], object]) -> None:
    pipe = _Pipe(filter(None, _compress(lines)), write)
    try:
        pyrage.encrypt_io(pipe, pipe, list(recipients))
    finally:
        pipe.raise_error()


def _compress(lines: Iterator[Line]) -> Iterator[bytes]:
    compressor = zstandard.ZstdCompressor(COMPRESSION_LEVEL).compressobj()
    for line in lines:
        yield compressor.compress(msgspec.json.encode(line) + b"\n")
    yield compressor.flush()


class _LineReader:
    """Splits the plaintext into lines, checks their order, and passes them on."""

    def __init__(self, about: About, on_line: Callable[[Start | Rows], None]) -> None:
        self._about, self._on_line = about, on_line
        self._partial = bytearray()
        self._counts: dict[str, int] | None = None
        self.is_complete = False

    def write(self, data: bytes) -> int:
        *ends, rest = data.split(b"\n")
        for end in ends:
            self._read_line(bytes(self._partial) + end)
            self._partial.clear()
        self._partial += rest
        if len(self._partial) > MAX_LINE_BYTES or (rest and self.is_complete):
            raise BackupDamaged("it is damaged: its content has a line that does not end")
        return len(data)

    def _read_line(self, text: bytes) -> None:
        try:
            line = _decode_line(text)
        except MSGSPEC_DECODE_ERRORS:  # the message could quote the keyring
            raise BackupDamaged("it is damaged: its content has a line that cannot be read") from None
        if self.is_complete or isinstance(line, Start) != (self._counts is None):
            raise BackupDamaged("it is damaged: the lines of its content are in the wrong order")
        counts = self._counts = self._counts or {}
        if isinstance(line, End):
            if line.rows != counts:
                raise BackupDamaged("it is damaged: its content lacks rows")
            self.is_complete = True
            return
        if isinstance(line, Rows):
            counts[line.table] = counts.get(line.table, 0) + line.count
        elif line.about != self._about:
            raise BackupDamaged("it was altered: its description differs from the encrypted one")
        self._on_line(line)


def read_content(stream: IO[bytes], about: About, identity: object, on_line: Callable[[Start | Rows], None]) -> None:
    """Pass each line to `on_line`. Trust them only after this has returned. Raises WrongPassphrase, BackupDamaged."""
    reader = _LineReader(about, on_line)
    pipe = _Pipe(iter(()), zstandard.ZstdDecompressor().stream_writer(cast("IO[bytes]", reader)).write)
    try:
        try:
            pyrage.decrypt_io(stream, pipe, [identity])
        finally:
            pipe.raise_error()
    except (pyrage.DecryptError, zstandard.ZstdError, OSError) as error:
        if isinstance(error, OSError) and error.errno is not None:  # pyrage reports damage as an OSError without a number
            raise
        if str(error) == "No matching keys found":
            raise WrongPassphrase("it is encrypted for other recipients") from None
        raise BackupDamaged("it was altered: its content cannot be decrypted") from None
    if not reader.is_complete:
        raise BackupDamaged("it is damaged: its content has no end")
