"""Reads the value of one field from a pipe or a file. Errors never quote the value."""

import codecs
import re
from pathlib import Path

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH, read_file_or_stdin
from ssod.cli.common.output import warn
from ssod.core.limits import MAX_FIELD_VALUE_LENGTH
from ssod.core.mappings import has_copy_paste_error
from ssod.core.text import VAULT_HEADER, detect_encoding

_SINGLE_LINE_PATTERN = re.compile(r"([^\r\n]*)(\r\n|\r|\n)?")


def read_piped_value(field: str) -> str:
    """Read standard input. A single line loses its line end and its byte-order mark. Several lines stay byte for byte."""
    content = _read_content(field, STDIN_PATH)
    line = _decode_if_single_line(content)
    return _validate_field_value(field, _decode_field_value(field, content) if line is None else line)


def read_file_value(field: str, path: Path) -> str:
    """Read a file, or standard input for `-`, byte for byte."""
    return _validate_field_value(field, _decode_field_value(field, _read_content(field, path)))


def _read_content(field: str, path: Path) -> bytes:
    """A command that fails leaves an empty pipe or file."""
    if content := read_file_or_stdin(path, f"the value of {field} in"):
        return content
    source = "standard input" if path == STDIN_PATH else path
    raise _unusable_value_error(field, f"{source} is empty", "check the command before the pipe. For an empty value, pipe `echo`")


def _decode_if_single_line(content: bytes) -> str | None:
    encoding, mark = detect_encoding(content[:4])
    try:
        match = _SINGLE_LINE_PATTERN.fullmatch(content[mark:].decode(encoding if mark else "utf-8"))
    except UnicodeDecodeError:
        return None
    return match[1] if match else None


def _decode_field_value(field: str, content: bytes) -> str:
    if content.startswith(VAULT_HEADER):
        raise _unusable_value_error(field, "it is encrypted with ansible-vault", "decrypt it first")
    try:
        return content.decode()
    except UnicodeDecodeError:
        is_utf_16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        raise _binary_value_error(field, "it is UTF-16, and not UTF-8" if is_utf_16 else "it is not text in UTF-8") from None


def _validate_field_value(field: str, value: str) -> str:
    if "\0" in value:
        raise _binary_value_error(field, "it has a NUL byte, so it is not text in UTF-8")
    if len(value) > MAX_FIELD_VALUE_LENGTH:
        raise _unusable_value_error(
            field, f"it has {len(value):,} characters", f"a value can have {MAX_FIELD_VALUE_LENGTH:,} at most"
        )
    if has_copy_paste_error(value):
        warn(
            f"the value of {field} has a space or line end around it, curly quotes, or an invisible character; it is stored as it is"
        )
    return value


def _binary_value_error(field: str, reason: str) -> UsageError:
    return _unusable_value_error(
        field, reason, "save text as UTF-8. Encode a binary file with `base64 -w0 FILE`, and let its program decode it"
    )


def _unusable_value_error(field: str, reason: str, next_step: str) -> UsageError:
    return UsageError(f"the value of {field} cannot be used, and nothing was changed: {reason}", next_step=next_step)
