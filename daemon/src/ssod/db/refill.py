"""Fills the SSO database of existing servers from a dump, in one transaction. It replaces no data that it has not saved."""

import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple, get_args

from sqlalchemy import Connection, Engine, delete, literal, select, text, update
from sqlalchemy.exc import OperationalError

from ssod.core.ha.ledger import Ledger
from ssod.core.ha.own_environment import match_ledgers
from ssod.core.ha.state import EPOCH_INCREASE_AFTER_RESTORE
from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc, read_database_clock
from ssod.db.copy import copy_rows, migrate_dump
from ssod.db.dump import find_tables, write_dump
from ssod.db.environment import read_environment
from ssod.db.schema_version import read_stored_schema_version
from ssod.errors import NoMasterSecret, RestoreRefused
from ssod.schemas.applications import ChangeKind
from ssod.system.disk import sync_name

# A database with rows only in other tables has nothing to lose: it was just created, or its servers have only enrolled.
_DATA_TABLES = (t.master_key, t.application, t.config, t.config_value, t.mapping, t.mapping_value, t.old_version)
_DROP_FUNCTIONS = "DROP FUNCTION IF EXISTS ssod_note_roster, ssod_note_epoch"
# Each attempt to lock the tables ends before PostgreSQL looks for a deadlock with a server's transaction.
LOCK_ATTEMPT_MILLISECONDS = 500
LOCK_TIMEOUT_SECONDS = 60.0
MAX_EPOCH = 2**31 - 1


class Refill(NamedTuple):
    """`ledgers` are those of the servers. Without `save_to`, a database with data is refused. `master` stays the master."""

    ledgers: list[Ledger]
    save_to: Path | None = None
    master: str | None = None


class Refilled(NamedTuple):
    epoch: int
    has_saved: bool


def epoch_after_restore(*known: int) -> int:
    """Raises RestoreRefused."""
    epoch = max(known) + EPOCH_INCREASE_AFTER_RESTORE
    if epoch > MAX_EPOCH:
        raise RestoreRefused("the epoch cannot be raised any further")
    return epoch


def check_dump(dump: Engine, ledgers: list[Ledger]) -> Ledger:
    """Bring a dump to the present schema, and return what the servers know of its environment. Raises DatabaseSchemaRefused,
    NoMasterSecret, BackupOfAnotherEnvironment.
    """
    migrate_dump(dump)
    with dump.connect() as connection:
        environment = read_environment(connection)
    if environment.current_key_id is None:
        raise NoMasterSecret("the dump has no master secret", next_step="take another dump")
    return match_ledgers(ledgers, environment.id, environment.canaries)


def refill_database(dump: Engine, target: Engine, ledger: Ledger, refill: Refill) -> Refilled:
    """`ledger` is the result of `check_dump`. Raises RestoreRefused."""
    with dump.connect() as old, _locked(target) as new:
        tables = find_tables(new)
        if has_data := any(
            new.scalar(select(literal(1)).select_from(each).limit(1)) for each in _DATA_TABLES if each.name in tables
        ):
            write_dump(new, _require_place_to_save(refill))
        previous_master, previous_epoch = _read_mastership(new, tables)
        _drop_tables(new, tables)
        copy_rows(old, new)
        epoch = epoch_after_restore(read_environment(new).epoch, ledger.epoch, previous_epoch)
        # The master of a replaced database may act for a few more seconds. The next one must wait for that.
        must_wait = previous_master not in (None, refill.master)
        confirmed = {"confirmed_at": read_database_clock(new), "confirmed_epoch": previous_epoch}
        new.execute(update(t.environment).values(confirmed if must_wait else dict.fromkeys(confirmed)))
        new.execute(update(t.environment).values(master=refill.master, epoch=epoch))
        _delete_removed_servers(new, ledger)
        announce_changes(new, *map(Change, get_args(ChangeKind)))
    return Refilled(epoch, has_data)


def _require_place_to_save(refill: Refill) -> Path:
    if refill.save_to is None:
        raise RestoreRefused("the SSO database has data", next_step="to save that data in FILE and replace it, add --replace FILE")
    return refill.save_to


@contextmanager
def _locked(target: Engine) -> Iterator[Connection]:
    """A transaction in which no server reads or writes. SQLite locks the whole file by itself."""
    deadline = time.monotonic() + LOCK_TIMEOUT_SECONDS
    with target.begin() as connection:
        _refuse_unknown_schema(connection)
        while connection.dialect.name == "postgresql" and not _try_to_lock_tables(connection):
            if time.monotonic() > deadline:
                raise RestoreRefused(
                    f"the tables of the SSO database were in use for {LOCK_TIMEOUT_SECONDS:.0f} s",
                    next_step="end the long transactions that pg_stat_activity shows, and run this again",
                )
        yield connection


def _try_to_lock_tables(connection: Connection) -> bool:
    tables = ", ".join(find_tables(connection))
    try:
        with connection.begin_nested():  # if this fails, it releases the locks that it has got
            connection.execute(text(f"SET LOCAL lock_timeout = {LOCK_ATTEMPT_MILLISECONDS}"))
            if tables:
                connection.execute(text(f"LOCK TABLE {tables} IN ACCESS EXCLUSIVE MODE"))
            connection.execute(text("SET LOCAL lock_timeout = 0"))
    except OperationalError as error:
        if getattr(error.orig, "sqlstate", None) not in ("55P03", "40P01"):  # lock_not_available, deadlock_detected
            raise
        return False
    return True


def _refuse_unknown_schema(connection: Connection) -> None:
    """The tables of another program, or those that a newer ssod has added, must not be dropped."""
    revision = read_stored_schema_version(connection).revision
    if revision is not None and not (revision.isdigit() and len(revision) == len(t.REVISION) and revision <= t.REVISION):
        raise RestoreRefused(
            f"the database has schema {revision}, which belongs to a newer Holdfast or to another program",
            next_step="use that version of Holdfast, or name an empty database",
        )


def _read_mastership(connection: Connection, tables: list[str]) -> tuple[str | None, int]:
    row = connection.execute(select(t.environment.c.master, t.environment.c.epoch)).first() if "environment" in tables else None
    return (row.master, row.epoch) if row else (None, 0)


def _drop_tables(connection: Connection, tables: list[str]) -> None:
    for name in reversed(tables):
        connection.execute(text(f"DROP TABLE {name}"))
    if connection.dialect.name == "postgresql":
        connection.execute(text(_DROP_FUNCTIONS))


def _delete_removed_servers(connection: Connection, ledger: Ledger) -> None:
    """Such a server may have been added again since. It then needs a new enrolment, which the removal does not cover."""
    enrolled = connection.execute(select(t.server.c.name, t.server.c.enrolled_at)).all()
    removed = [name for name, enrolled_at in enrolled if ledger.has_removed_server(name, as_utc(enrolled_at))]
    connection.execute(delete(t.server).where(t.server.c.name.in_(removed)))


def set_damaged_sqlite_aside(file: Path, refill: Refill) -> bool:
    """SQL can neither save nor empty a damaged file, so rename it. Returns whether it was damaged. Raises RestoreRefused."""
    if not file.exists() or not _is_damaged(file):
        return False
    saved = _require_place_to_save(refill)
    for suffix in ("-wal", "-shm", ""):
        if (part := Path(f"{file}{suffix}")).exists():
            part.rename(f"{saved}{suffix}")
    sync_name(saved)
    return True


def _is_damaged(file: Path) -> bool:
    try:
        with closing(sqlite3.connect(file)) as connection:
            return bool(connection.execute("PRAGMA quick_check(1)").fetchone() != ("ok",))
    except sqlite3.DatabaseError as error:
        if error.sqlite_errorcode & 0xFF not in (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB):
            raise RestoreRefused(f"{file} cannot be read: {error}", next_step="run this as its owner, which is ssod") from None
        return True
