"""Prints documents and tables on standard output, and errors and warnings on standard error."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, TypeVar

import msgspec

from ssod.cli.common.errors import CliError
from ssod.cli.common.table_layout import Table, render_table

if TYPE_CHECKING:
    from ssod.cli.common.client import Response

T = TypeVar("T")

_NON_ASCII = re.compile(r"[^\n -~]+")


def escape_for_terminal(text: str) -> str:
    """Make text safe to print. Names and values come from other people, and must not control the terminal or add lines."""
    if text.isprintable():
        return text
    text = text.replace("\n", "\\n")
    return "".join(character if character.isprintable() else f"\\x{ord(character):02x}" for character in text)


def escape_json(document: bytes) -> str:
    """The same document, with characters that could control a terminal written as JSON escapes."""
    return _NON_ASCII.sub(lambda match: match[0] if match[0].isprintable() else _escape_unprintable(match[0]), document.decode())


def _escape_unprintable(text: str) -> str:
    return "".join(character if character.isprintable() else json.dumps(character)[1:-1] for character in text)


def abbreviate_list(names: Iterable[str], limit: int = 12) -> str:
    """The first names, and how many more there are."""
    names = list(names)
    return ", ".join(names[:limit]) + (f" and {len(names) - limit} more" if len(names) > limit else "")


def echo(line: str) -> None:
    """Print a line. If the program that reads the output has ended, the command continues."""
    with suppress(BrokenPipeError):
        print(escape_for_terminal(line))


def print_indented_json(raw: bytes) -> None:
    """Print ssod's document: all members in their order, indented for people."""
    with suppress(BrokenPipeError):
        print_json(msgspec.json.format(raw, indent=2))


def print_json(document: bytes) -> None:
    """Print JSON, which must be UTF-8. If the locale would write other bytes, escape all characters that are not ASCII."""
    text = escape_json(document)
    if text.encode(sys.stdout.encoding or "utf-8", errors="replace") != text.encode():
        text = _NON_ASCII.sub(lambda match: json.dumps(match[0])[1:-1], text)
    print(text)


def print_bytes(value: bytes) -> None:
    """Print exactly these bytes, whatever the locale is."""
    sys.stdout.flush()
    sys.stdout.buffer.write(value)
    sys.stdout.buffer.flush()


def print_table(table: Table) -> None:
    is_unicode = (sys.stdout.encoding or "utf-8").lower().startswith("utf")
    with suppress(BrokenPipeError):
        sys.stdout.writelines(f"{line}\n" for line in render_table(table, is_unicode=is_unicode))


def print_json_or_table(response: Response[T], build_table: Callable[[T], Table], *, as_json: bool) -> None:
    if as_json:
        print_indented_json(response.raw)
    else:
        print_table(build_table(response.document))


def print_json_or_text(response: Response[T], text: str, *, as_json: bool) -> None:
    if as_json:
        print_indented_json(response.raw)
    else:
        echo(text)


def warn(line: str) -> None:
    print(f"ssoctl: warning: {escape_for_terminal(line)}", file=sys.stderr)


def warn_if_cached(cached_at: str | None) -> None:
    if cached_at:
        warn(f"the SSO database cannot be reached, or has lost changes; this was read at {cached_at} and may have changed since")


def print_error(error: CliError) -> None:
    """Print the error, every failed condition, and the next step."""
    lines = [f"ssoctl: {error.message}"]
    lines += [f"  - {condition}" for condition in error.conditions]
    if error.next_step:
        lines.append(f"  next: {error.next_step}")
    if error.tracking_id:
        lines.append(f"  tracking id: {error.tracking_id}")
    with suppress(BrokenPipeError):
        for line in lines:
            print(escape_for_terminal(line), file=sys.stderr)
