"""The outside of a snapshot: two lines that anybody can read and check, and then the encrypted content.

docs/reference/formats.md specifies it.
"""

import hashlib
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from typing import IO, Literal, NamedTuple

import msgspec

from ssod.core.snapshot_loss import Census, Checkpoint, Loss
from ssod.core.snapshots import Counter, KeptSnapshot, Order, SnapshotName, order_snapshots
from ssod.errors import MSGSPEC_DECODE_ERRORS, BackupDamaged

SNAPSHOT_FORMAT = b"holdfast snapshot 1"
CHUNK_BYTES = 1 << 20
MAX_ABOUT_BYTES = 1 << 20
# The first two lines of a snapshot that ssod writes are shorter than this.
HEAD_BYTES = 8 << 10

_FIRST_LINE = SNAPSHOT_FORMAT + b" %016d %s\n"
_FIRST_LINE_PATTERN = re.compile(SNAPSHOT_FORMAT + rb" ([0-9]{16}) ([0-9a-f]{64})\n")
_HEAD_PATTERN = re.compile(_FIRST_LINE_PATTERN.pattern + rb"(?=(.*)\n)")
FIRST_LINE_BYTES = len(_FIRST_LINE % (0, b"0" * 64))


class About(msgspec.Struct, frozen=True, omit_defaults=True):
    """The second line. `identity` is the private key that opens the content, encrypted with the passphrase."""

    environment: str
    environment_id: str
    taken_at: str
    made_by: str
    version: str
    schema_revision: str
    current_key_id: str
    identity: bytes | None
    counter: Counter = 0
    census: Census | None = None
    loss: Loss | None = None
    expiry_paused: bool = False

    def checkpoint(self, name: str) -> Checkpoint:
        return Checkpoint(name, self.counter, self.census, self.loss)

    @property
    def kept_snapshot(self) -> KeptSnapshot | None:
        return None if self.loss is None else self.loss.kept_snapshot

    @property
    def protection(self) -> Literal["passphrase", "recipients"]:
        return "recipients" if self.identity is None else "passphrase"


class Header(NamedTuple):
    """`sha256` is the checksum of all that follows the first line. The content begins at `content_offset`."""

    size: int
    sha256: str
    about: About
    content_offset: int


class SnapshotFileWriter:
    """Writes a snapshot into a new file. `check_room` is called with the number of bytes before each write."""

    def __init__(self, file: IO[bytes], about: About, check_room: Callable[[int], None]) -> None:
        self._file, self._about, self._check_room = file, about, check_room
        self._checksum = hashlib.sha256()
        file.write(bytes(FIRST_LINE_BYTES))
        self._content_offset = FIRST_LINE_BYTES + self.write(msgspec.json.encode(about) + b"\n")

    def write(self, data: bytes) -> int:
        self._check_room(len(data))
        self._checksum.update(data)
        return self._file.write(data)

    def finish(self) -> Header:
        header = Header(self._file.tell(), self._checksum.hexdigest(), self._about, self._content_offset)
        self._file.seek(0)
        self._file.write(_FIRST_LINE % (header.size, header.sha256.encode()))
        self._file.flush()
        os.fsync(self._file.fileno())
        return header


def check_snapshot(stream: IO[bytes]) -> Header:
    """Read a whole snapshot, and check its length and checksum. This needs no key. Raises BackupDamaged with the cause."""
    first_line = stream.read(FIRST_LINE_BYTES)
    match = _FIRST_LINE_PATTERN.fullmatch(first_line)
    if match is None:
        raise BackupDamaged(_explain_first_line(first_line))
    expected_size, about = int(match[1]), stream.readline(MAX_ABOUT_BYTES)
    size, checksum = len(first_line) + len(about), hashlib.sha256(about)
    while chunk := stream.read(CHUNK_BYTES):
        size += len(chunk)
        checksum.update(chunk)
    if checksum.hexdigest().encode() != match[2] or size != expected_size:
        if size < expected_size and checksum.hexdigest().encode() != match[2]:
            raise BackupDamaged(f"it is cut off: it has {size:,} of {expected_size:,} bytes")
        raise BackupDamaged("it is damaged: its length or its checksum is not that in its first line")
    try:
        return Header(size, match[2].decode(), msgspec.json.decode(about, type=About), len(first_line) + len(about))
    except MSGSPEC_DECODE_ERRORS:
        raise BackupDamaged("it is damaged: its second line is not the description of a snapshot") from None


def read_heads(data: bytes) -> Iterator[tuple[int, About]]:
    """The size and the description of each snapshot that begins in these bytes. Nothing is checked."""
    for match in _HEAD_PATTERN.finditer(data):
        with suppress(*MSGSPEC_DECODE_ERRORS):
            yield int(match[1]), msgspec.json.decode(match[3], type=About)


def order_by_abouts(
    names: Iterable[SnapshotName], abouts: Mapping[SnapshotName, About], now: datetime
) -> dict[SnapshotName, Order]:
    """The oldest first. `abouts` has the descriptions that could be read."""
    return order_snapshots({name: abouts[name].counter if name in abouts else None for name in names}, now)


def _explain_first_line(line: bytes) -> str:
    if len(line) < FIRST_LINE_BYTES and SNAPSHOT_FORMAT.startswith(line[: len(SNAPSHOT_FORMAT)]):
        return f"it is cut off: it has only {len(line)} bytes"
    if line.startswith(SNAPSHOT_FORMAT + b" "):
        return "it is damaged: its first line cannot be read"
    if newer := re.match(rb"holdfast snapshot ([0-9]+) ", line):
        return f"it has format {newer[1].decode()}, which this version of Holdfast does not know"
    return "it is not a snapshot of Holdfast, or its beginning is damaged"
