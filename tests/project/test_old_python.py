# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Modules run on hosts with Python 3.8, and some programs with 3.9. Importing them does not find newer names inside of functions."""

from __future__ import annotations

import pathlib
import re

PLUGINS = pathlib.Path(__file__).resolve().parents[2] / "plugins"
AFTER_3_9 = r"datetime\.UTC\b|\bzip\(.*strict=|\btomllib\b|\.(bit_count|pairwise|file_digest)\(|dataclass\(.*(slots|kw_only)="


def test_no_module_calls_a_method_that_python_3_8_lacks() -> None:
    newer = re.compile(rf"\.(removeprefix|removesuffix|is_relative_to|with_stem)\(|{AFTER_3_9}")
    files = [file for folder in ("modules", "module_utils") for file in (PLUGINS / folder).rglob("*.py")]
    assert files
    assert [file.name for file in files if newer.search(file.read_text())] == []


def test_no_program_for_the_python_of_el_9_uses_a_newer_name() -> None:
    files = [file for role in ("pki", "recovery") for file in (PLUGINS.parent / "roles" / role / "files").iterdir() if file.is_file()]
    assert files
    assert [file.name for file in files if re.search(AFTER_3_9, file.read_text())] == []
