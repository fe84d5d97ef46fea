"""Every link in a written or generated page leads to an existing file and heading."""

from __future__ import annotations

import re
import subprocess
from functools import cache
from pathlib import Path

import pytest

PROJECT = Path(__file__).parents[2]
PAGES = subprocess.run(["git", "ls-files", "*.md"], cwd=PROJECT, check=True, capture_output=True, text=True).stdout.split()
GENERATED_PAGES = sorted((PROJECT / "docs" / "reference" / "collection").glob("*.rst"))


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


def generated_anchors(page: Path) -> set[str]:
    """The ids in the HTML tables, and the names of the headings."""
    text = page.read_text(encoding="utf-8")
    headings = re.findall(r"^(\w.*)\n[-+~]{3,}$", text, re.MULTILINE)
    return {*re.findall(r' id="([^"]+)"', text), *(heading.lower().replace(" ", "-") for heading in headings)}


@pytest.mark.parametrize("page", GENERATED_PAGES, ids=lambda page: page.name)
def test_links_of_a_generated_page_lead_to_existing_files_and_anchors(page: Path) -> None:
    text = page.read_text(encoding="utf-8")
    links = [*re.findall(r"<([^<>\s]+)>`_", text), *re.findall(r'href="([^"]+)"', text)]
    broken = []
    for link in (link for link in links if not link.startswith("https://")):
        file, _hash, anchor = link.partition("#")
        target = page.parent / file if file else page
        if not target.is_file() or (anchor and anchor not in generated_anchors(target)):
            broken.append(link)
    assert broken == []


def test_only_public_modules_and_lookups_have_a_generated_page() -> None:
    titles = [page.read_text(encoding="utf-8").splitlines()[2] for page in GENERATED_PAGES]
    assert titles
    assert [title for title in titles if not re.match(r"holdfast\.sso\.[a-z]\w* (module|lookup) -- (?!Internal)", title)] == []


def test_reference_lists_every_public_playbook() -> None:
    """Only the event listener and rotate_ca.yml run the two internal playbooks."""
    public = {path.stem for path in PROJECT.glob("playbooks/*.yml")} - {"answer_lost_master", "rotate_ca_step"}
    table = read_prose(PROJECT / "docs/reference/playbooks.md").partition("| playbook |")[2].partition("\n\n")[0]
    first_column = "".join(row.split("|")[1] for row in table.splitlines()[2:])
    assert set(re.findall(r"`(\w+)[^`]*`", first_column)) == public


def test_index_lists_every_page() -> None:
    """Runbooks and generated pages have an index of their own, and ADRs are listed as a folder. A page that has moved is only a link."""
    pages = {str(page.relative_to(PROJECT / "docs")) for page in PROJECT.glob("docs/*/*.md") if page.parent.name != "runbooks"}
    pages -= {"operations/scaling.md", "operations/status-page.md"}
    assert pages
    assert pages - set(re.findall(r"\]\(([^)]+)\)", read_prose(PROJECT / "docs" / "README.md"))) == set()
