# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Modules run on hosts with Python 3.8. The sanity tests only import them there, so they miss newer methods inside of functions."""

from __future__ import annotations

import pathlib
import re

PLUGINS = pathlib.Path(__file__).resolve().parents[2] / "plugins"


def test_no_module_calls_a_method_that_python_3_8_lacks() -> None:
    newer = re.compile(r"\.(removeprefix|removesuffix|is_relative_to|with_stem|bit_count)\(")
    files = [file for folder in ("modules", "module_utils") for file in (PLUGINS / folder).rglob("*.py")]
    assert files
    assert [file.name for file in files if newer.search(file.read_text())] == []
