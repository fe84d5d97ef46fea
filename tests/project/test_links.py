"""Every link in a Markdown file leads to an existing file and heading."""

from __future__ import annotations

import re
import subprocess
from functools import cache
from pathlib import Path

import pytest

PROJECT = Path(__file__).parents[2]
PAGES = subprocess.run(["git", "ls-files", "*.md"], cwd=PROJECT, check=True, capture_output=True, text=True).stdout.split()


def text_of(page: Path) -> str:
    """The text without its code blocks."""
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL | re.MULTILINE)


@cache
def anchors(page: Path) -> set[str]:
    """The names that GitHub gives to the headings."""
    found: list[str] = []
    for heading in re.findall(r"^#+ (.*)$", text_of(page), re.MULTILINE):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
        name = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
        found.append(f"{name}-{found.count(name)}" if name in found else name)
    return set(found)


@pytest.mark.parametrize("page", PAGES)
def test_links_lead_to_existing_files_and_headings(page: str) -> None:
    broken = []
    for link in re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", text_of(PROJECT / page)):
        file, _hash, anchor = link.partition("#")
        target = (PROJECT / page).parent / file if file else PROJECT / page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_the_tests_that_show_the_promises_exist() -> None:
    named = re.findall(r"`(\S+\.py)::(\w+)`", text_of(PROJECT / "docs" / "internals" / "testing.md"))
    assert named
    assert [name for file, name in named if f"def {name}(" not in (PROJECT / "daemon" / "tests" / file).read_text(encoding="utf-8")] == []
