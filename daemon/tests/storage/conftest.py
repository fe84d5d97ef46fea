"""Each storage test runs on both engines, with its own empty database."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from prepared import create_schema
from sqlalchemy import Dialect, event
from waiting import LIMIT

from ssod.storage.engine import connect
from ssod.storage.repository import Database


@pytest.fixture(params=["sqlite", "postgresql"])
def empty_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """The URL of a database without tables."""
    if request.param == "postgresql":
        return str(request.getfixturevalue("postgres").scratch_url())
    return f"sqlite:///{tmp_path}/sso.db"


@pytest.fixture
def url(empty_url: str) -> str:
    create_schema(empty_url)
    return empty_url


def lengthen_limits(dialect: Dialect, _record: object, _arguments: object, parameters: dict[str, Any]) -> None:
    """ssod waits only 2 to 5 s for a connection or a lock, which a busy machine can exceed. test_outage.py tests these limits."""
    if dialect.name == "sqlite":
        parameters["timeout"] = LIMIT
    else:
        parameters["connect_timeout"] = int(LIMIT)
        parameters["options"] = re.sub(r"_timeout=\d+", f"_timeout={int(LIMIT) * 1000}", parameters["options"])


@pytest.fixture
def open_database(url: str) -> Iterator[Callable[[], Database]]:
    """Opens the database again, as another server would."""
    with ExitStack() as stack:

        def another() -> Database:
            engine = connect(url)
            event.listen(engine, "do_connect", lengthen_limits)
            database = Database(engine)
            stack.callback(database.dispose)
            return database

        yield another


@pytest.fixture
def database(open_database: Callable[[], Database]) -> Database:
    return open_database()
