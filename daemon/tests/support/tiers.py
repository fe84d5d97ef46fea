"""A pytest plugin that puts each test into one of three tiers. The daemon and the collection share it.

`scripts/test` runs the quick tests, `scripts/test ci` the medium ones, and only `scripts/test all` the slow ones. The tier depends
only on the test's code, so every user and every machine gets the same selection. `pytest --tier quick` runs one tier.
"""

from __future__ import annotations

import pytest
from needs import needs_of

TIERS = {
    "quick": "`scripts/test` runs it. This is the default",
    "medium": "`scripts/test ci` runs it, because it takes about a second or more, or needs a program other than Python",
    "slow": "only `scripts/test all` runs it, because it takes long or needs root",
}


def tier_of(item: pytest.Item) -> str:
    """The nearest marker counts: that of a parameter or a test comes before that of its file."""
    marked = [mark.name for mark in item.iter_markers() if mark.name in TIERS]
    needs = needs_of(item)
    if "slow" in marked or "root" in needs:
        return "slow"
    if needs or "postgres" in getattr(item, "fixturenames", ()):
        return "medium"
    if marked:
        return marked[0]
    is_in_medium_folder = any(item.path.is_relative_to(folder) for folder in item.config.getini("medium_folders"))
    return "medium" if is_in_medium_folder else "quick"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--tier", choices=list(TIERS), help="run only the tests of this tier")
    parser.addini("medium_folders", "the tests in these folders are medium, unless they have a marker", type="paths")


def pytest_configure(config: pytest.Config) -> None:
    for tier, meaning in TIERS.items():
        config.addinivalue_line("markers", f"{tier}: {meaning}")


def pytest_itemcollected(item: pytest.Item) -> None:
    """Let `-m "not slow"` also leave out the tests that need root."""
    if tier_of(item) == "slow":
        item.add_marker("slow")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if tier := config.getoption("tier"):
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item) != tier])
        items[:] = [item for item in items if tier_of(item) == tier]
