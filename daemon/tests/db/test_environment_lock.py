"""Which locks of the environment wait for each other, also between this release and earlier ones."""

from __future__ import annotations

from collections.abc import Iterator

import psycopg
import pytest
from databases import create_schema
from postgres import Postgres

from ssod.db.environment_lock import EXCLUSIVE_LOCK_SQL, SHARED_LOCK_SQL, USES_ADVISORY_LOCK_MARK, WRITE_LOCK_SQL

LOCKS = {
    "exclusive": EXCLUSIVE_LOCK_SQL,
    "write": WRITE_LOCK_SQL,
    "shared": SHARED_LOCK_SQL,
    "lease": "UPDATE environment SET confirmed_at = 1",
    "old write": "SELECT FROM environment FOR UPDATE",
    "old shared": "SELECT FROM environment FOR SHARE",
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


def set_holder(sessions: Sessions, holder: str | None, holder_epoch: int = 1) -> None:
    sessions[0].execute("UPDATE environment SET epoch = 1, holder_epoch = %s, holder = %s", [holder_epoch, holder])
    sessions[0].commit()


def test_writers_let_the_lease_through(sessions: Sessions) -> None:
    """With this master, nobody re-encrypts under the old shared lock."""
    set_holder(sessions, f"id{USES_ADVISORY_LOCK_MARK}")
    assert {
        held: find_admitted(sessions, held) - {"old shared"} for held in ("exclusive", "write", "shared", "lease", "old write")
    } == {
        "exclusive": set(),
        "write": {"lease"},
        "shared": {"lease", "shared"},
        "lease": {"write", "shared"},
        "old write": set(),
    }


@pytest.mark.parametrize(("holder", "holder_epoch"), [("id", 1), (None, 1), (f"id{USES_ADVISORY_LOCK_MARK}", 0)])
def test_writer_excludes_the_re_encryption_of_an_older_master(sessions: Sessions, holder: str | None, holder_epoch: int) -> None:
    set_holder(sessions, holder, holder_epoch)
    assert (find_admitted(sessions, "write"), "write" in find_admitted(sessions, "old shared")) == (set(), False)
