"""Creates SSO databases for the tests. A migration needs 0.1 s of CPU time, so it runs once for each engine, and is then copied."""

from __future__ import annotations

import re
import subprocess
import uuid
from pathlib import Path

import psycopg
from postgres import binaries

from ssod.db.migrations import migrate

SQLITE = "sqlite:///"
# The only UUID in a new database is the identifier of the environment. Each database gets its own.
UUID = re.compile(rb"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

_migrated: dict[str, bytes] = {}


def create_schema(url: str) -> None:
    """Do what `migrate` does with a new database. The database must be empty."""
    engine = url.partition(":")[0]
    if engine not in _migrated:
        assert migrate(url), "the database is not new"
        _migrated[engine] = dump_database(url)
        return
    copy = UUID.sub(str(uuid.uuid4()).encode(), _migrated[engine])
    if url.startswith(SQLITE):
        with Path(url.removeprefix(SQLITE)).open("xb") as file:
            file.write(copy)
    else:
        with psycopg.connect(_libpq_url(url), autocommit=True) as connection:
            connection.execute(copy)


def _libpq_url(url: str) -> str:
    return url.replace("+psycopg", "", 1)


def dump_database(url: str) -> bytes:
    """Everything in a database: the file of SQLite, or statements that create it."""
    if url.startswith(SQLITE):
        return Path(url.removeprefix(SQLITE)).read_bytes()
    command = [str(binaries() / "pg_dump"), "--inserts", "--no-comments", _libpq_url(url)]
    lines = subprocess.run(command, capture_output=True, check=True).stdout.splitlines()
    return b"\n".join(line for line in lines if not line.startswith(b"\\"))  # these are for psql
