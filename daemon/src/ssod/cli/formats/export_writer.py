"""Writes the file of `ssoctl export`: YAML with one line for each entry, so that two exports can be compared."""

import re
from collections.abc import Iterable, Iterator
from itertools import chain, groupby
from typing import Any

import msgspec

from ssod.cli.common.errors import CommandRefused
from ssod.cli.formats.export_format import EXPORT_SECTIONS, MAX_EXPORT_LINE_BYTES, Entry
from ssod.core.limits import MAX_CONFIG_BYTES, format_byte_size

_EXPORT_FILE_HEADER = """\
# A store of Holdfast. Its values are encrypted. Only the environment's master secret decrypts them, and only under the same names.
# `ssoctl import` reads this file. The modules application, sso_role, application_config and credential_mapping take its entries.
"""
# Characters that JSON does not escape, but that YAML does not accept, or that change the direction of text.
_YAML_UNSAFE_CHARACTERS = re.compile("[\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff\ufffe\uffff]")

Page = dict[str, Any]


def render_export(pages: Iterator[Page]) -> Iterator[str]:
    """Yield the lines of the file while the pages of the export arrive."""
    first = next(pages)  # pylint: disable=stop-iteration-return  # even an empty store has one page
    yield _EXPORT_FILE_HEADER
    yield f"format: {_to_yaml_safe_json(first['format'])}\n"
    yield f"environment_id: {_to_yaml_safe_json(first['environment_id'])}\n"
    remaining = list(EXPORT_SECTIONS)
    for name, entries in groupby(_entries_in_section_order(chain([first], pages)), key=lambda pair: pair[0]):
        while remaining[0] != name:
            yield f"{remaining.pop(0)}: []\n"
        yield f"{remaining.pop(0)}:\n"
        yield from (_render_entry(entry) for _unused, entry in entries)
    yield from (f"{name}: []\n" for name in remaining)


def _render_entry(entry: Entry) -> str:
    line = f"  - {_to_yaml_safe_json(entry)}\n"
    if len(line.encode()) > MAX_EXPORT_LINE_BYTES:
        raise CommandRefused(
            f"no import could read {entry.get('application')}/{entry.get('name')}, because it is too large; the export is not complete",
            next_step=f"split it into configurations of at most {format_byte_size(MAX_CONFIG_BYTES)}",
        )
    return line


def _entries_in_section_order(pages: Iterable[Page]) -> Iterator[tuple[str, Any]]:
    """Yield each entry with the name of its section, in the order of the sections. Each page can list mappings that users have
    disabled. These lists form the last section of the file, so keep them until the end.
    """
    disabled: list[Any] = []
    for page in pages:
        yield from ((name, entry) for name in EXPORT_SECTIONS[:-1] for entry in page[name])
        disabled += page[EXPORT_SECTIONS[-1]]
    yield from ((EXPORT_SECTIONS[-1], entry) for entry in disabled)


def _to_yaml_safe_json(value: Any) -> str:
    """JSON that is also valid YAML."""
    text = msgspec.json.format(msgspec.json.encode(value), indent=0).decode()
    if text.isascii() and "\x7f" not in text:  # much faster than the search
        return text
    return _YAML_UNSAFE_CHARACTERS.sub(lambda match: f"\\u{ord(match[0]):04x}", text)
