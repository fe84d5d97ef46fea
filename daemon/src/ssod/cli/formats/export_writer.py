"""Writes the file of `ssoctl export`: YAML with one line for each entry, so that two exports can be compared."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from itertools import chain, groupby
from typing import Any

from ssod.cli.formats.export_format import SECTIONS

_FILE_HEADER = """\
# A store of Holdfast. Its values are encrypted. Only the environment's master secret decrypts them, and only under the same names.
# `ssoctl import` reads this file. The modules application, sso_role, application_config and credential_mapping take its entries.
"""
# Characters that JSON does not escape, but that YAML does not accept, or that change the direction of text.
_UNPRINTABLE = re.compile("[\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff\ufffe\uffff]")

Page = dict[str, Any]


def render_export(pages: Iterator[Page]) -> Iterator[str]:
    """Yield the lines of the file while the pages of the export arrive."""
    first = next(pages)
    yield _FILE_HEADER
    yield f"format: {_to_yaml(first['format'])}\n"
    yield f"environment_id: {_to_yaml(first['environment_id'])}\n"
    remaining = list(SECTIONS)
    for name, entries in groupby(_entries(chain([first], pages)), key=lambda pair: pair[0]):
        while remaining[0] != name:
            yield f"{remaining.pop(0)}: []\n"
        yield f"{remaining.pop(0)}:\n"
        yield from (f"  - {_to_yaml(entry)}\n" for _, entry in entries)
    yield from (f"{name}: []\n" for name in remaining)


def _entries(pages: Iterable[Page]) -> Iterator[tuple[str, Any]]:
    """Yield each entry with the name of its section, in the order of the sections. Each page can list mappings that users have
    disabled. These lists form the last section of the file, so keep them until the end.
    """
    disabled: list[Any] = []
    for page in pages:
        yield from ((name, entry) for name in SECTIONS[:-1] for entry in page[name])
        disabled += page[SECTIONS[-1]]
    yield from ((SECTIONS[-1], entry) for entry in disabled)


def _to_yaml(value: Any) -> str:
    """JSON that is also valid YAML."""
    return _UNPRINTABLE.sub(lambda match: f"\\u{ord(match[0]):04x}", json.dumps(value, ensure_ascii=False))
