"""Reads the values in a .env file. It expands nothing, and errors never quote a value."""

import io
import re
from pathlib import Path

from dotenv.parser import Binding, parse_stream

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.json_input import check_text_values
from ssod.core.text import NotText, decode_file

_DESCRIPTION = "the configuration"
# What follows an unquoted value that a comment may have cut, as in `PASSWORD=abc #1`. Real comments have a space after the #.
_SUSPICIOUS_COMMENT = r"[ \t]+#(?!gitleaks:allow)[^\s#]"


def read_dotenv(path: Path) -> dict[str, str]:
    """Raises UsageError, which names every line that is not NAME=VALUE. python-dotenv alone would skip such lines."""
    try:
        text = decode_file(read_file_or_stdin(path, _DESCRIPTION))
    except NotText as error:
        raise UsageError(f"{_DESCRIPTION} in {path} cannot be read: {error}", next_step="nothing was changed") from None
    values: dict[str, str] = {}
    problems = []
    for binding in parse_stream(io.StringIO(text)):
        if problem := _find_problem(binding, values):
            source = binding.original.string  # it begins with the empty lines before
            line = binding.original.line + source.count("\n", 0, len(source) - len(source.lstrip()))
            problems.append(f"line {line} {problem}")
        elif binding.key is not None and binding.value is not None:
            values[binding.key] = binding.value
    if problems or not values:
        raise UsageError(
            f"{_DESCRIPTION} in {path} {'is not a valid .env file' if problems else 'has no values'}; nothing was changed",
            conditions=problems,
            next_step="write each name once, as NAME='VALUE'",
        )
    check_text_values(values, path, _DESCRIPTION)
    return values


def _find_problem(binding: Binding, earlier: dict[str, str]) -> str | None:
    if binding.error or (binding.key is not None and binding.value is None):
        return "is not NAME=VALUE, or a quote is not closed"
    if binding.key in earlier:
        return f"sets {binding.key} a second time"
    if binding.value and re.search(rf"=[ \t]*{re.escape(binding.value)}{_SUSPICIOUS_COMMENT}", binding.original.string):
        return "has a # that begins a comment, but may be a part of the value"
    return None
