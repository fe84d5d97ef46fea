"""Every link in a page leads to an existing file and heading."""

from __future__ import annotations

import re
import subprocess
from functools import cache
from pathlib import Path

import pytest

PROJECT = Path(__file__).parents[2]
PAGES = subprocess.run(["git", "ls-files", "*.md"], cwd=PROJECT, check=True, capture_output=True, text=True).stdout.split()


def read_prose(page: Path) -> str:
    """The text without its code blocks."""
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL | re.MULTILINE)


@cache
def anchors(page: Path) -> set[str]:
    """The names that GitHub gives to the headings."""
    names: list[str] = []
    for heading in re.findall(r"^#+ (.*)$", read_prose(page), re.MULTILINE):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
        name = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
        names.append(f"{name}-{names.count(name)}" if name in names else name)
    return set(names)


@pytest.mark.parametrize("page", PAGES)
def test_links_lead_to_existing_files_and_headings(page: str) -> None:
    broken = []
    for link in re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", read_prose(PROJECT / page)):
        file, _hash, anchor = link.partition("#")
        target = (PROJECT / page).parent / file if file else PROJECT / page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_reference_lists_every_public_module_and_lookup_with_its_summary() -> None:
    public = []
    for path in [*sorted(PROJECT.glob("plugins/modules/*.py")), *sorted(PROJECT.glob("plugins/lookup/*.py"))]:
        (summary,) = re.findall(r"^short_description: (.*)", path.read_text(encoding="utf-8"), re.MULTILINE)
        if not summary.startswith(('"Internal', '"Private')):
            public.append(f"* [{path.stem}](../../../{path.relative_to(PROJECT)}): {summary}")
    listed = re.findall(r"^\* .*", read_prose(PROJECT / "docs/reference/collection/README.md"), re.MULTILINE)
    assert sorted(listed) == sorted(public)


def test_reference_lists_every_public_playbook() -> None:
    """Only the event listener and rotate_ca.yml run the two internal playbooks."""
    public = {path.stem for path in PROJECT.glob("playbooks/*.yml")} - {"answer_lost_master", "rotate_ca_step"}
    table = read_prose(PROJECT / "docs/reference/playbooks.md").partition("| playbook |")[2].partition("\n\n")[0]
    first_column = "".join(row.split("|")[1] for row in table.splitlines()[2:])
    assert set(re.findall(r"`(\w+)[^`]*`", first_column)) == public


def test_index_lists_every_page() -> None:
    """Runbooks and generated pages have an index of their own, and ADRs are listed as a folder."""
    pages = {str(page.relative_to(PROJECT / "docs")) for page in PROJECT.glob("docs/*/*.md") if page.parent.name != "runbooks"}
    assert pages
    assert pages - set(re.findall(r"\]\(([^)]+)\)", read_prose(PROJECT / "docs" / "README.md"))) == set()
