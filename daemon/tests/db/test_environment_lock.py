"""Which locks of the environment wait for each other."""

from __future__ import annotations

from collections.abc import Iterator

import psycopg
import pytest
from databases import create_schema
from postgres import Postgres

from ssod.db.environment_lock import EXCLUSIVE_LOCK_SQL, SHARED_LOCK_SQL, WRITE_LOCK_SQL

LOCKS = {
    "exclusive": EXCLUSIVE_LOCK_SQL,
    "write": WRITE_LOCK_SQL,
    "shared": SHARED_LOCK_SQL,
    "lease": "UPDATE environment SET confirmed_at = 1",
}
Sessions = tuple[psycopg.Connection, psycopg.Connection]


@pytest.fixture
def sessions(postgres: Postgres) -> Iterator[Sessions]:
    url = postgres.scratch_url()
    create_schema(url)
    url = url.replace("+psycopg", "")
    with psycopg.connect(url) as first, psycopg.connect(url, options="-c lock_timeout=10") as second:
        yield first, second


def find_admitted(sessions: Sessions, held: str) -> set[str]:
    first, second = sessions
    admitted = set()
    first.execute(LOCKS[held])
    for name, statement in LOCKS.items():
        try:
            second.execute(statement)
        except psycopg.errors.LockNotAvailable:
            pass
        else:
            admitted.add(name)
        second.rollback()
    first.rollback()
    return admitted


def test_writers_let_the_lease_through(sessions: Sessions) -> None:
    assert {held: find_admitted(sessions, held) for held in LOCKS} == {
        "exclusive": set(),
        "write": {"lease"},
        "shared": {"lease", "shared"},
        "lease": {"write", "shared"},
    }
