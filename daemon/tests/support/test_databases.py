"""A prepared database is like one that was migrated."""

from __future__ import annotations

from pathlib import Path

import databases
import pytest
from postgres import Postgres

from ssod.db.migrations import migrate


@pytest.mark.parametrize("engine", ["sqlite", "postgresql"])
def test_copied_schema_is_the_migrated_one(engine: str, postgres: Postgres, tmp_path: Path) -> None:
    """Only the identifier of the environment is different each time."""
    urls = [postgres.url() if engine == "postgresql" else f"sqlite:///{tmp_path}/{number}" for number in range(3)]
    migrate(urls[0])
    for url in urls[1:]:
        databases.create_schema(url)
    contents = [databases.dump_database(url) for url in urls]
    assert len({databases.UUID.sub(b"", content) for content in contents}) == 1
    assert len({databases.UUID.search(content)[0] for content in contents}) == 3
