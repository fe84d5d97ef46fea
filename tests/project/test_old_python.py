# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Modules and some programs of the roles run with Python 3.9. Importing them does not find newer names inside of functions."""

from __future__ import annotations

import pathlib
import re

PROJECT = pathlib.Path(__file__).resolve().parents[2]
AFTER_3_9 = r"datetime\.UTC\b|\bzip\(.*strict=|\btomllib\b|\.(bit_count|pairwise|file_digest)\(|dataclass\(.*(slots|kw_only)="


def test_no_code_for_the_python_of_el_9_uses_a_newer_name() -> None:
    patterns = ("plugins/modules/*.py", "plugins/module_utils/**/*.py", "roles/pki/files/*.py", "roles/recovery/files/sso-*")
    files = [file for pattern in patterns for file in PROJECT.glob(pattern)]
    assert files
    assert [file.name for file in files if re.search(AFTER_3_9, file.read_text())] == []
