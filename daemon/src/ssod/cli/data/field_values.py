"""Reads the value of one field from a pipe or a file. Errors never quote the value."""

from __future__ import annotations

import codecs
import re
from pathlib import Path

from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import STANDARD_INPUT, read_input
from ssod.cli.common.output import warn
from ssod.core.limits import FIELD_CHARACTERS
from ssod.core.mappings import is_spaced
from ssod.core.text import ENCRYPTED, encoding_of

_ONE_LINE = re.compile(r"([^\r\n]*)(\r\n|\r|\n)?")


def piped_value(field: str) -> str:
    """Read standard input. A single line loses its line end and its byte-order mark. Several lines stay byte for byte."""
    content = read_input(STANDARD_INPUT, f"the value of {field} in")
    if not content:
        raise _refused(field, "standard input is empty", "check the command before the pipe. For an empty value, pipe `echo`")
    line = _only_line(content)
    return _checked(field, _text(field, content) if line is None else line)


def file_value(field: str, path: Path) -> str:
    """Read a file, or standard input for `-`, byte for byte."""
    return _checked(field, _text(field, read_input(path, f"the value of {field} in")))


def _only_line(content: bytes) -> str | None:
    encoding, mark = encoding_of(content[:4])
    try:
        found = _ONE_LINE.fullmatch(content[mark:].decode(encoding if mark else "utf-8"))
    except UnicodeDecodeError:
        return None
    return found[1] if found else None


def _text(field: str, content: bytes) -> str:
    if content.startswith(ENCRYPTED):
        raise _refused(field, "it is encrypted with ansible-vault", "decrypt it first")
    try:
        return content.decode()
    except UnicodeDecodeError:
        is_utf_16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        raise _binary(field, "it is UTF-16, and not UTF-8" if is_utf_16 else "it is not text in UTF-8") from None


def _checked(field: str, value: str) -> str:
    if "\0" in value:
        raise _binary(field, "it has a NUL byte, so it is not text in UTF-8")
    if len(value) > FIELD_CHARACTERS:
        raise _refused(field, f"it has {len(value):,} characters", f"a value can have {FIELD_CHARACTERS:,} at most")
    if is_spaced(value):
        warn(f"the value of {field} has a space or line end around it, curly quotes, or an invisible character; that is part of it")
    return value


def _binary(field: str, why: str) -> UsageRefused:
    return _refused(field, why, "save text as UTF-8. Encode a binary file with `base64 -w0 FILE`, and let its program decode it")


def _refused(field: str, why: str, next_step: str) -> UsageRefused:
    return UsageRefused(f"the value of {field} cannot be used, and nothing was changed: {why}", next_step=next_step)
