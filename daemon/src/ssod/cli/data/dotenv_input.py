"""Reads the values in a .env file. It expands nothing, and errors never quote a value.

systemd, Docker Compose and python-dotenv read some lines differently. A line is refused if neither of the first two would get our
value, or if a part of the value may be lost. Any other difference is a warning.
"""

import io
import re
from pathlib import Path
from typing import NamedTuple

from dotenv.parser import Binding, parse_stream

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.json_input import check_text_values
from ssod.cli.common.output import warn
from ssod.core.limits import MAX_FIELD_VALUE_LENGTH
from ssod.core.text import NotText, decode_file

MAX_PROBLEMS = 20

_DESCRIPTION = "the configuration"
_OPENING_QUOTE = re.compile(r"""^[^#=\n]*=[^\S\r\n]*['"]""", re.MULTILINE)
_ESCAPE_OR_QUOTE = re.compile(r"""\\.|['"]""", re.DOTALL)
_COMMENT = re.compile(r"[^\S\r\n]#")
# A comment that may have cut a value, as in `PASSWORD=abc #1`. Real comments have a space after the #.
_SUSPICIOUS_COMMENT = re.compile(r"[ \t]#(?!gitleaks:allow)[^\s#]|[^ \t]#")
_VARIABLE = re.compile(r"\$[\w{$]")


class _Written(NamedTuple):
    """A value as it is in the file, without its quotes. `escaped` are the characters after its backslashes."""

    quote: str
    text: str
    comment: str
    escaped: set[str]


def read_dotenv(path: Path) -> dict[str, str]:
    """Raises UsageError, which names the lines that are not NAME=VALUE. python-dotenv alone would skip such lines."""
    content = read_file_or_stdin(path, _DESCRIPTION)
    text, has_crlf = _decode(content, path), b"\r" in content
    values: dict[str, str] = {}
    problems: list[str] = []
    differences: dict[str, list[str]] = {}
    for binding in parse_stream(io.StringIO(text)):
        source = binding.original.string  # it begins with the empty lines before
        written = _split_value(source)
        if problem := _find_problem(binding, written, values):
            problems.append(
                f"line {binding.original.line + source.count(chr(10), 0, len(source) - len(source.lstrip()))} {problem}"
            )
        elif binding.key is not None and binding.value is not None:
            values[binding.key] = binding.value
            for difference in _list_differences(written, has_crlf=has_crlf):
                differences.setdefault(difference, []).append(binding.key)
        if len(problems) == MAX_PROBLEMS:
            problems.append("the later lines were not read")
            break
    if problems or not values:
        raise UsageError(
            f"{_DESCRIPTION} in {path} {'is not a valid .env file' if problems else 'has no values'}; nothing was changed",
            conditions=problems,
            next_step="write each name once, as NAME='VALUE'",
        )
    check_text_values(values, path, _DESCRIPTION)
    for difference, names in differences.items():
        listed = ", ".join(names[:MAX_PROBLEMS]) + (" and more" if len(names) > MAX_PROBLEMS else "")
        warn(f"{path}: {difference}, so your program may have had other values than these: {listed}")
    return values


def _decode(content: bytes, path: Path) -> str:
    try:
        text = decode_file(content)
    except NotText as error:
        raise UsageError(f"{_DESCRIPTION} in {path} cannot be read: {error}", next_step="nothing was changed") from None
    # python-dotenv needs a hundred bytes for each character in quotes. An escape has two characters.
    end = 0
    while match := _OPENING_QUOTE.search(text, end):
        if (end := _find_closing_quote(text, match.end())) - match.end() > 2 * MAX_FIELD_VALUE_LENGTH:
            raise UsageError(
                f"{_DESCRIPTION} in {path} cannot be read; nothing was changed",
                conditions=[
                    f"line {text.count(chr(10), 0, match.start()) + 1} has a value that is too long, or a quote is not closed"
                ],
                next_step=f"a value can have {MAX_FIELD_VALUE_LENGTH:,} characters at most",
            )
    return text


def _find_closing_quote(text: str, start: int) -> int:
    """The opening one is before `start`. Without a closing one, this is the end of the text."""
    return next((each.start() for each in _ESCAPE_OR_QUOTE.finditer(text, start) if each[0] == text[start - 1]), len(text))


def _split_value(source: str) -> _Written:
    rest = source.partition("=")[2]
    if (quote := rest.lstrip(" \t")[:1]) in ("'", '"'):
        end = _find_closing_quote(rest, start := rest.index(quote) + 1)
        text, comment = rest[start:end], rest[end + 1 :].strip()
    else:
        end = match.start() if (match := _COMMENT.search(rest)) else len(rest)
        quote, text, comment = "", rest[:end], rest[end:]
    return _Written(quote, text, comment, {each[0][1:] for each in _ESCAPE_OR_QUOTE.finditer(text)} - {""})


def _find_problem(binding: Binding, written: _Written, earlier: dict[str, str]) -> str | None:
    if binding.error or (binding.key is not None and binding.value is None):
        return "is not NAME=VALUE, or a quote is not closed"
    if binding.key is None or binding.value is None:
        return None
    problems = {
        f"sets {binding.key} a second time": binding.key in earlier,
        f"has a value of more than {MAX_FIELD_VALUE_LENGTH:,} characters": len(binding.value) > MAX_FIELD_VALUE_LENGTH,
        "has a # that begins a comment, but may be a part of the value": not written.quote
        and (_SUSPICIOUS_COMMENT.match(written.comment) or (written.comment and not binding.value)),
        r"has \$ in double quotes, where systemd and Compose drop the backslash": written.quote == '"' and "$" in written.escaped,
        r'has \\ in single quotes, which systemd and Compose keep. Write "\\\\" for two backslashes': (
            written.quote == "'" and "\\" in written.escaped
        ),
    }
    return next((message for message, is_found in problems.items() if is_found), None)


def _list_differences(written: _Written, *, has_crlf: bool) -> list[str]:
    other_escapes = {"": written.escaped, "'": {"'"}, '"': set("0abfnrtv'`\n")}[written.quote]
    differences = {
        "systemd takes a comment for a part of the value": written.comment,
        "systemd or Compose reads a backslash differently": written.escaped & other_escapes,
        "systemd and Compose keep a Windows line end inside quotes": has_crlf and written.quote and "\n" in written.text,
        "systemd keeps an unusual space around a value": not written.quote
        and written.text.strip() != written.text.strip(" \t\r\n"),
        "Compose expands a $": written.quote != "'" and _VARIABLE.search(written.text),
    }
    return [message for message, is_found in differences.items() if is_found]
