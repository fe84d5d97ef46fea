"""Prints documents and tables on standard output, and errors and warnings on standard error."""

from __future__ import annotations

import json
import re
import sys
from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec

from ssod.cli.common.errors import CliError

if TYPE_CHECKING:
    from rich.console import RenderableType

# Wider than all our tables. Rich would fold a narrow column to one letter a line, and grep would not find a folded name.
UNFOLDED_COLUMNS = 4096
_NOT_PLAIN = re.compile(r"[^\n -~]+")


def one_line(text: str) -> str:
    """Make text safe to print. Names and values come from other people, and must not control the terminal or add lines."""
    if text.isprintable():
        return text
    text = text.replace("\n", "\\n")
    return "".join(character if character.isprintable() else f"\\x{ord(character):02x}" for character in text)


def printable_json(document: bytes) -> str:
    """The same document, with characters that could control a terminal written as JSON escapes."""
    return _NOT_PLAIN.sub(lambda found: found[0] if found[0].isprintable() else _escaped(found[0]), document.decode())


def _escaped(text: str) -> str:
    return "".join(character if character.isprintable() else json.dumps(character)[1:-1] for character in text)


def say(line: str) -> None:
    """Print a line. If the program that reads the output has ended, the command continues."""
    with suppress(BrokenPipeError):
        print(one_line(line))


def show_document(raw: bytes) -> None:
    """Print ssod's document: all members in their order, indented for people."""
    with suppress(BrokenPipeError):
        print_json(msgspec.json.format(raw, indent=2))


def print_json(document: bytes) -> None:
    """Print JSON, which must be UTF-8. If the locale would write other bytes, escape all characters that are not ASCII."""
    text = printable_json(document)
    if text.encode(sys.stdout.encoding or "utf-8", errors="replace") != text.encode():
        text = _NOT_PLAIN.sub(lambda found: json.dumps(found[0])[1:-1], text)
    print(text)


def print_value(value: bytes) -> None:
    """Print exactly these bytes, whatever the locale is."""
    sys.stdout.flush()
    sys.stdout.buffer.write(value)
    sys.stdout.buffer.flush()


def show(*parts: RenderableType) -> None:
    """Print tables and other renderables of Rich. Each row is one line, even if the terminal is narrower: a name that is divided
    between two lines could not be copied.
    """
    from rich.console import Console

    console = Console(highlight=False, markup=False, emoji=False)
    unfolded = console.options.update(width=UNFOLDED_COLUMNS)  # with TERM=dumb, Rich ignores Console(width=...)
    with suppress(BrokenPipeError):
        for part in parts:
            for line in console.render_lines(part, unfolded, pad=False):
                print("".join(segment.text for segment in line).rstrip())


def warn(line: str) -> None:
    print(f"ssoctl: warning: {one_line(line)}", file=sys.stderr)


def explain(error: CliError) -> None:
    """Print the error, every failed condition, and the next step."""
    lines = [f"ssoctl: {error.what}"]
    lines += [f"  - {condition}" for condition in error.conditions]
    if error.next_step:
        lines.append(f"  next: {error.next_step}")
    if error.tracking_id:
        lines.append(f"  tracking id: {error.tracking_id}")
    with suppress(BrokenPipeError):
        for line in lines:
            print(one_line(line), file=sys.stderr)
