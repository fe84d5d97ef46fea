"""The files, classes and tests that the docs name exist, and so do the pages that the code names."""

from __future__ import annotations

import ast
import re
import subprocess
from fnmatch import filter as matching
from functools import cache
from pathlib import Path

import pytest

PROJECT = Path(__file__).parents[2]
FILES = subprocess.run(["git", "ls-files"], cwd=PROJECT, check=True, capture_output=True, text=True).stdout.splitlines()
PAGES = [page for page in matching(FILES, "*.md") if not page.startswith("daemon/tests/released/")]
DEVELOPER_PAGES = ["CONTRIBUTING.md", *matching(PAGES, "docs/internals/*")]
# Other paths, such as `pki/ca.pem`, are files on a user's machine.
SOURCE_PATH = re.compile(r"[\w*/.-]+\.(?:py|j2)|(?:daemon|docs|meta|molecule|playbooks|plugins|roles|scripts|tests)/[\w*/.-]+")
PLACEHOLDER = re.compile(r"\b[A-Z]{3,}\b(?<!README)")
CLASS_NAME = re.compile(r"(?:[A-Z][a-z]+)+(?:\.\w+)?(?:\(.*\))?")
HTTP_HEADERS = {"Host", "Upgrade"}


def read(file: str) -> str:
    return (PROJECT / file).read_text(encoding="utf-8", errors="replace")


def code_spans(page: str) -> list[str]:
    """The code blocks, and the texts between backticks."""
    return [match[2] for match in re.finditer(r"(```|`)(.+?)\1", read(page), re.DOTALL)]


@cache
def find_files(path: str) -> list[str]:
    """The files at or below a path. Pages may omit the start of a path, as in `core/access.py`."""
    path = path.rstrip("/")
    return [file for pattern in (path, f"*/{path}", f"{path}/*", f"*/{path}/*") for file in matching(FILES, pattern)]


def members(definition: ast.ClassDef) -> set[str]:
    """The methods, the declared fields, and the attributes of `self`."""
    methods = {node.name for node in definition.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    fields = {ast.unparse(node.target) for node in definition.body if isinstance(node, ast.AnnAssign)}
    attributes = {node.attr for node in ast.walk(definition) if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "self"}
    return methods | fields | attributes


@cache
def defined_names() -> frozenset[str]:
    """`Class` and `Class.member` for each class of the product, and of the fakes that CONTRIBUTING.md names."""
    sources = [file for pattern in ("daemon/src/*.py", "plugins/*.py", "tests/unit/support/*.py") for file in matching(FILES, pattern)]
    classes = [node for file in sources for node in ast.parse(read(file)).body if isinstance(node, ast.ClassDef)]
    return frozenset(name for each in classes for name in (each.name, *(f"{each.name}.{member}" for member in members(each))))


@pytest.mark.parametrize("page", PAGES)
def test_source_paths_in_a_page_exist(page: str) -> None:
    words = [word.partition("::")[0] for span in code_spans(page) for word in span.split()]
    paths = [word for word in words if SOURCE_PATH.fullmatch(word) and not PLACEHOLDER.search(word)]
    assert [path for path in paths if not find_files(path)] == []


def test_tests_in_the_pages_exist() -> None:
    tests = [test for page in PAGES for test in re.findall(r"([\w/]+\.py)::(\w+)", read(page))]
    assert tests
    assert [(path, name) for path, name in tests if not any(f"def {name}(" in read(file) for file in find_files(path))] == []


@pytest.mark.medium
@pytest.mark.parametrize("page", DEVELOPER_PAGES)
def test_classes_in_a_developer_page_exist(page: str) -> None:
    names = {span.partition("(")[0] for span in code_spans(page) if CLASS_NAME.fullmatch(span)}
    assert names - HTTP_HEADERS - defined_names() == set()


def test_parts_of_the_node_in_the_architecture_are_those_that_it_creates() -> None:
    """It is not enough that a class exists, because another package may have one with the same name."""
    table = read("docs/internals/architecture.md").partition("| Part |")[2].partition("\n\n")[0]
    parts = set(re.findall(r"`([A-Z]\w+)`", table))
    assert parts == set(re.findall(r"self\.\w+ = ([A-Z]\w+)\(", read("daemon/src/ssod/node/state.py")))


def test_pages_in_messages_and_comments_exist() -> None:
    """COMMIT:PATH names a page of an earlier release."""
    files = [file for file in FILES if (PROJECT / file).is_file()]
    mentions = {(file, page) for file in files for page in re.findall(r"docs/(?<![\w/]docs/)(?<![0-9a-f]{8}:docs/)\w[\w/-]*\.md", read(file))}
    assert mentions
    assert sorted((file, page) for file, page in mentions if page not in FILES) == []
