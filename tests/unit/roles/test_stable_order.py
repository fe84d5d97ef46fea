# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists in generated files have the same order in every run.

Ansible's filters `difference`, `intersect` and `union` return their result in a random order. A file with such a list would change in every
other run.
"""

from __future__ import annotations

import pathlib
import re

import pytest

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
FILES = sorted([*ROLES.glob("*/tasks/**/*.yml"), *ROLES.glob("*/templates/*")])
# A loop of Ansible, or a loop of Jinja in a template or a block.
LOOP = re.compile(r"(?:^\s*loop:|\{%-? for \w+(?:, \w+)* in)(.*)$", re.MULTILINE)
UNORDERED = re.compile(r"\| (?:difference|intersect|union)\(")


@pytest.mark.parametrize("path", FILES, ids=lambda path: f"{path.parts[-3]}/{path.name}")
def test_loops_over_unordered_lists_are_sorted(path: pathlib.Path) -> None:
    loops = [found[1] for found in LOOP.finditer(path.read_text(encoding="utf-8"))]
    assert [each.strip() for each in loops if UNORDERED.search(each) and "| sort" not in UNORDERED.split(each)[-1]] == []


def test_some_loops_use_unordered_lists() -> None:
    assert any(UNORDERED.search(found[1]) for path in FILES for found in LOOP.finditer(path.read_text(encoding="utf-8")))
