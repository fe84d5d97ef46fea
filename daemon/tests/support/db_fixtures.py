"""A pytest plugin: each test of a repository runs on both engines, with its own empty database."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from needs import find_program

if TYPE_CHECKING:
    from ssod.db.database import Database


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "since_postgresql(MAJOR): left out with older versions, which lack what the test is about")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """These tests do not count as skipped, because `scripts/test databases` runs them with the newest version."""
    marks = {item: mark for item in items if (mark := item.get_closest_marker("since_postgresql"))}
    if marks and find_program("postgres"):
        from postgres import major_version

        left_out = [item for item, mark in marks.items() if major_version() < mark.args[0]]
        config.hook.pytest_deselected(items=left_out)
        items[:] = [item for item in items if item not in left_out]


@pytest.fixture(params=["sqlite", pytest.param("postgresql", marks=pytest.mark.needs("postgres"))])
def empty_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """The URL of a database without tables."""
    if request.param == "postgresql":
        return str(request.getfixturevalue("postgres").scratch_url())
    return f"sqlite:///{tmp_path}/sso.db"


@pytest.fixture
def url(empty_url: str) -> str:
    from databases import create_schema

    create_schema(empty_url)
    return empty_url


@pytest.fixture
def open_database(url: str) -> Iterator[Callable[[], Database]]:
    """Opens the database again, as another server would."""
    from db_connect import connect_with_long_timeouts
    from keys import make_keyring

    from ssod.db.database import Database

    with ExitStack() as stack:

        def another() -> Database:
            database = Database(connect_with_long_timeouts(url))
            database.use_keyring(make_keyring(1))
            stack.callback(database.dispose)
            return database

        yield another


@pytest.fixture
def database(open_database: Callable[[], Database]) -> Database:
    return open_database()
