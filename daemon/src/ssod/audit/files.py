"""Finds and reads the files of an audit log: the present file, and those that logrotate has renamed or compressed."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import re
import subprocess
import zlib
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from glob import escape
from itertools import islice
from pathlib import Path
from typing import BinaryIO, Protocol

from ssod.core.audit import AuditLine, AuditLogHead, ChainedAuditLine, parse_audit_line

# How many bytes to read at a time. ssod writes no line as long as this. Never read a whole line without a limit, because after a
# power cut, a file can be full of zeros and larger than the memory.
LOG_READ_CHUNK_BYTES = 65536
LOG_READ_ERRORS = (OSError, EOFError, zlib.error, lzma.LZMAError)


class _LineReader(Protocol):
    def readline(self, size: int, /) -> bytes: ...


# Recognize compressed files by their first bytes, not by their names, because logrotate can be configured to use any suffix.
_DECOMPRESSORS_BY_MAGIC: dict[bytes, Callable[[BinaryIO], _LineReader]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": bz2.open,
    b"\xfd7zXZ\x00": lzma.open,
}
_ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
_AUDIT_LINE_PREFIX = b'{"sequence":'

# What logrotate adds to the name of a log: a number or a date, and perhaps the suffix of a compressed file.
_COMPRESSED_SUFFIXES = {".gz", ".bz2", ".xz", ".zst"}
_ROTATED_SUFFIX_PATTERN = re.compile(r"[-_.][-_.:0-9]*[0-9](\.(gz|bz2|xz|zst))?")


def find_audit_log_files(log: Path) -> list[Path]:
    """The log and its rotated files, oldest first. Raises one of the exceptions in LOG_READ_ERRORS.

    Finds names such as `audit.log.2.gz` and `audit.log-2026-11-23`. Also finds files with other names, or in directories beside the
    log, if their last line comes right before the first line of a known file.
    """
    known, others = [log] if log.exists() else [], []
    name = escape(log.stem)
    for path in (*log.parent.glob(f"{name}*"), *log.parent.glob(f"*/{name}*")):
        if (
            path.parent == log.parent
            and path.name.startswith(log.name)
            and _ROTATED_SUFFIX_PATTERN.fullmatch(path.name[len(log.name) :])
        ):
            known.append(path)
        elif path != log and path.is_file() and _may_be_audit_log(path):
            others.append(path)
    # While logrotate compresses a file, both forms exist. Use the uncompressed one.
    known = [path for path in known if path.suffix not in _COMPRESSED_SUFFIXES or path.with_suffix("") not in known]
    return sort_log_files_by_sequence([*known, *_find_preceding_log_files(known, others)])


def _find_preceding_log_files(known: list[Path], others: list[Path]) -> Iterator[Path]:
    """The files in `others` that belong to the log: their last line comes right before the first line of a known file."""
    first_lines = [first for path in known if (first := _read_first_audit_line(path)) is not None]
    ends: dict[str, tuple[int, Path, str]] = {}
    for path in others:
        with suppress(*LOG_READ_ERRORS):
            first = _read_first_audit_line(path)
            if first is None or first.chain in {each.chain for each in first_lines}:
                continue
            last = read_log_file_head(path)
            if last is not None:
                ends[last.chain] = (last.sequence, path, first.line.after)
    missing_chains = [first.line.after for first in first_lines]
    if not first_lines and ends:  # right after a rotation, the log is empty
        missing_chains = [max(ends, key=lambda chain: ends[chain][0])]
    while missing_chains:
        found = ends.pop(missing_chains.pop(), None)
        if found is not None:
            yield found[1]
            missing_chains.append(found[2])


def sort_log_files_by_sequence(files: list[Path]) -> list[Path]:
    """Sort files by the sequence number in their first line, because their names and times may have been changed. Raises one of
    the exceptions in LOG_READ_ERRORS.
    """

    def place(path: Path) -> tuple[int, float]:
        first = _read_first_audit_line(path)
        return first.line.sequence if first is not None else 0, path.stat().st_mtime

    return sorted(files, key=place)


def read_log_file_lines(path: Path) -> Iterator[bytes]:
    """Yield each line with its line end. Lines longer than LOG_READ_CHUNK_BYTES are cut. Raises an exception in LOG_READ_ERRORS."""
    with path.open("rb") as file:
        beginning = file.read(len(_ZSTD_MAGIC) + 2)
        file.seek(0)
        if beginning.startswith(_ZSTD_MAGIC):
            yield from _read_zstd_lines(path)
            return
        compressed = next((opener for magic, opener in _DECOMPRESSORS_BY_MAGIC.items() if beginning.startswith(magic)), None)
        if compressed is None and path.suffix == ".gz" and beginning:
            compressed = gzip.open  # a .gz file without gzip's first bytes is damaged, so let gzip raise the error
        yield from _read_truncated_lines(compressed(file) if compressed is not None else file)


def _read_truncated_lines(file: _LineReader) -> Iterator[bytes]:
    while line := file.readline(LOG_READ_CHUNK_BYTES):
        rest = line
        while rest and not rest.endswith(b"\n"):
            rest = file.readline(LOG_READ_CHUNK_BYTES)
        yield line if rest is line or not rest else line + b"\n"


def _read_zstd_lines(path: Path) -> Iterator[bytes]:
    """Use the program `zstd`, because Python before 3.14 cannot read this format."""
    try:
        process = subprocess.Popen(["zstd", "-dcq", "--", path], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)  # noqa: S603, S607
    except FileNotFoundError:
        raise OSError(f"{path} is compressed by zstd, which is not installed here") from None
    with process:
        assert process.stdout is not None  # noqa: S101
        yield from _read_truncated_lines(process.stdout)
    if process.returncode:
        raise EOFError(f"{path} is damaged: zstd cannot read it")


def _may_be_audit_log(path: Path) -> bool:
    """Whether the first bytes are those of a log or of a compressed file. Callers do not read other files, which may be large."""
    with suppress(OSError), path.open("rb") as file:
        return file.read(len(_AUDIT_LINE_PREFIX)).startswith((_AUDIT_LINE_PREFIX, *_DECOMPRESSORS_BY_MAGIC, _ZSTD_MAGIC))
    return False


def _is_compressed(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(len(_ZSTD_MAGIC) + 2).startswith((*_DECOMPRESSORS_BY_MAGIC, _ZSTD_MAGIC)) or path.suffix == ".gz"


def _read_first_audit_line(path: Path) -> ChainedAuditLine | None:
    entries = (parse_audit_line(raw.rstrip(b"\n")) for raw in read_log_file_lines(path))
    return next((entry for entry in entries if entry is not None), None)


def read_rotated_log_head(log: Path) -> AuditLogHead | None:
    """The number and hash of the last line in the newest rotated file. None if there is no such file or no line. Raises one of the
    exceptions in LOG_READ_ERRORS.
    """
    rotated = [path for path in find_audit_log_files(log) if path != log]
    return read_log_file_head(rotated[-1]) if rotated else None


def read_log_file_head(path: Path) -> AuditLogHead | None:
    """The number and hash of the last valid line in a file, or None. Raises an exception in LOG_READ_ERRORS."""
    if not _is_compressed(path):
        return next((entry.head for raw in _read_lines_backwards(path) if (entry := parse_audit_line(raw))), None)
    last = None
    for raw in read_log_file_lines(path):
        last = parse_audit_line(raw.rstrip(b"\n")) or last
    return last.head if last else None


def read_recent_audit_lines(log: Path, count: int) -> list[AuditLine]:
    """The last `count` lines of the log and its rotated files, oldest first. Raises an exception in LOG_READ_ERRORS."""
    found: list[AuditLine] = []
    for path in _log_files_newest_first(log):
        compressed = _is_compressed(path)
        entries = (
            parse_audit_line(each.rstrip(b"\n"))
            for each in (read_log_file_lines(path) if compressed else _read_lines_backwards(path))
        )
        lines = (entry.line for entry in entries if entry is not None)
        missing = count - len(found)
        found += reversed(deque(lines, missing)) if compressed else islice(lines, missing)
        if len(found) >= count:
            break
    return found[::-1]


def _log_files_newest_first(log: Path) -> Iterator[Path]:
    """Yield the present file first. Look for the rotated files only if the caller wants more files, because there may be many."""
    if log.exists():
        yield log
    yield from reversed([path for path in find_audit_log_files(log) if path != log])


def count_torn_line_bytes(path: Path) -> int:
    """How many bytes of an incomplete line are at the end of the file. Raises OSError."""
    with path.open("rb") as file:
        size = position = file.seek(0, os.SEEK_END)
        while position > 0:
            length = min(LOG_READ_CHUNK_BYTES, position)
            position = file.seek(position - length)
            line_end = file.read(length).rfind(b"\n")
            if line_end >= 0:
                return size - position - line_end - 1
    return size


def _read_lines_backwards(path: Path) -> Iterator[bytes]:
    """Yield the text between the line ends of a file, the last one first. Lines longer than LOG_READ_CHUNK_BYTES are cut."""
    with path.open("rb") as file:
        position = file.seek(0, os.SEEK_END)
        rest = b""
        while position > 0:
            size = min(LOG_READ_CHUNK_BYTES, position)
            position = file.seek(position - size)
            rest, *lines = (file.read(size) + rest).split(b"\n")
            yield from reversed(lines)
            rest = rest[: 2 * LOG_READ_CHUNK_BYTES]
        yield rest
