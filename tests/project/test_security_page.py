"""Each row in the tables of SECURITY.md has tests, for "can" as well as for "cannot". security_tests.yml names them."""

from __future__ import annotations

import re
from pathlib import Path

import yaml

PROJECT = Path(__file__).parents[2]
TESTS: dict[str, dict[str, list[str]]] = yaml.safe_load(Path(__file__).with_name("security_tests.yml").read_text(encoding="utf-8"))


def filled_cells() -> list[tuple[str, set[str]]]:
    """For each row: its first cell as plain text, and the headings of its other cells that say something."""
    page = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", (PROJECT / "SECURITY.md").read_text(encoding="utf-8")).replace("`", "")
    rows = []
    for table in re.findall(r"(?:^\|.*\n)+", page, re.MULTILINE):
        headings, _line, *body = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()]
        rows += [(row[0], {heading for heading, cell in zip(headings[1:], row[1:], strict=True) if cell}) for row in body]
    return rows


def exists(test: str) -> bool:
    path, name = test.split("::")
    files = [file for file in (PROJECT / "daemon" / "tests" / path, PROJECT / path) if file.is_file()]
    return any(re.search(rf"^ *def {name}\(", file.read_text(encoding="utf-8"), re.MULTILINE) for file in files)


def test_each_cell_of_each_row_has_tests() -> None:
    assert filled_cells() == [(row, {heading for heading, tests in cells.items() if tests}) for row, cells in TESTS.items()]


def test_the_named_tests_exist() -> None:
    assert [test for cells in TESTS.values() for tests in cells.values() for test in tests if "::test_" not in test or not exists(test)] == []
