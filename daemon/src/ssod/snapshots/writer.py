"""Makes a snapshot: reads all tables in one transaction, writes the file, and verifies it before it gets its name."""

import errno
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import IO

import msgspec
import pyrage
from sqlalchemy import Connection

from ssod import __version__
from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_timestamp
from ssod.core.snapshot_loss import Checkpoint, choose_checkpoint, judge_census
from ssod.core.snapshot_series import series_name
from ssod.core.snapshots import CLOCK_TOLERANCE, Order, SnapshotName, next_counter
from ssod.db import schema as t
from ssod.db.clock import read_database_microseconds
from ssod.db.copy import TABLES_IN_COPY_ORDER, read_in_batches
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.engine.silence import SilenceLimit
from ssod.db.environment import read_environment
from ssod.db.schema_version import read_stored_schema_version
from ssod.db.signing.connection import SigningConnection
from ssod.db.snapshot_notes import read_notes
from ssod.errors import SnapshotFailed
from ssod.snapshots.admin_directory import find_directory, read_directory
from ssod.snapshots.census import take_census
from ssod.snapshots.content import End, Line, Rows, Start, read_content, write_content
from ssod.snapshots.directory import OwnDirectory
from ssod.snapshots.file import About, SnapshotFileWriter, check_snapshot
from ssod.snapshots.jobs import Made, Make, Unfit
from ssod.snapshots.key import SnapshotKey, parse_recipients, read_key_file
from ssod.snapshots.row_check import RowCheck, UnfitRow

# If the disk is full, a snapshot up to this size is written to memory, so that the other places still get it.
MAX_BYTES_IN_MEMORY = 64 << 20


def make_snapshot(job: Make) -> Made | Unfit:
    """Raises SnapshotFailed, DatabaseUnavailable."""
    key = read_key_file(Path(job.key_file))
    database = Database(create_database_engine(job.database.url, job.database.password_file))
    spare = _Spare(Path(job.spare_directory))
    limit = SilenceLimit(database.engine, job.silence_limit)
    with limit.enforced():
        try:
            made = _write(job, key, database, OwnDirectory(Path(job.directory)), limit)
        except OSError as error:
            try:
                made = _write(job, key, database, spare, limit)
            except OSError:
                raise SnapshotFailed(f"{job.directory}: {error.strerror}") from None
    for name, _unused in spare.list_files():
        if isinstance(made, Made) and name != made.name:
            spare.delete(name)
    return made


class _Spare(OwnDirectory):
    """A directory in memory. It has only the newest snapshot."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        self._written = 0

    def check_room(self, size: int) -> None:
        super().check_room(size)
        self._written += size
        if self._written > MAX_BYTES_IN_MEMORY:
            raise OSError(errno.EFBIG, "the snapshot is too large for the memory")


def _write(job: Make, key: SnapshotKey, database: Database, directory: OwnDirectory, limit: SilenceLimit) -> Made | Unfit:
    keyring = Keyring.from_document(job.keyring)
    with database.read_only_connection() as connection:
        _check_database(connection, keyring)
        series = series_name(job.environment, keyring.environment, read_notes(connection).recovered_at)
    # Only the recipients can decrypt the file, but it must be tested. So add a recipient whose key ends with this process.
    test_identity = pyrage.x25519.Identity.generate()
    recipients = [*parse_recipients(key.recipients), test_identity.to_public()]
    rows: dict[str, int] = {}
    admin = read_directory(find_directory(job.key_file))
    with directory.draft(series) as draft:
        with database.consistent_read() as connection:
            # The transaction's first query fixes what it sees, so read both clocks before that.
            began, taken_at = time.monotonic(), read_database_microseconds(connection)
            moment = datetime.fromtimestamp(taken_at // 1_000_000, UTC)
            current, notes = _check_database(connection, keyring).hex(), read_notes(connection)
            previous, highest_counter = _find_previous(job, series, notes.checkpoint)
            census, loss, stored = take_census(connection), None, notes.checkpoint
            if job.missed is not None and not (previous and previous.loss):
                previous, stored = job.missed, Checkpoint("", 0)  # the database has never had its checkpoint
            if not job.accepts_loss:
                census, loss = judge_census(census, format_timestamp(moment), previous=previous, stored=stored, marks=notes.marks)
            about = About(
                job.environment,
                keyring.environment,
                format_timestamp(moment),
                job.server,
                __version__,
                t.REVISION,
                current,
                key.identity,
                next_counter(highest_counter, moment),
                census,
                loss,
                # The database's clock may have jumped so recently that ssod has not noticed it yet.
                job.expiry_paused or abs(moment.timestamp() - job.expected_time) > CLOCK_TOLERANCE.total_seconds(),
            )
            file = SnapshotFileWriter(draft, about, directory.check_room)
            start = Start(about, rights_checked=True, recipients=key.recipients, keyring=msgspec.Raw(job.keyring), admin=admin)
            write_content(_read_lines(connection, start, rows, limit), recipients, file.write)
        header = file.finish()
        try:
            with directory.open(Path(draft.name).name) as written:
                _verify(written, test_identity)
        except UnfitRow as error:
            noted = msgspec.structs.replace(previous, census=census, loss=loss) if previous and loss else None
            return Unfit(error.problem, error.key, noted)
        name = SnapshotName(moment, series, header.size)
        directory.publish(draft, name)
    checkpoint, follows = about.checkpoint(str(name)), previous.counter if previous else 0
    return Made(str(directory.path), str(name), header.sha256, taken_at, began, checkpoint, notes.marks, rows, follows)


def _find_previous(job: Make, series: str, stored: Checkpoint | None) -> tuple[Checkpoint | None, int]:
    """The newest checkpoint, and the highest counter. The database may have lost its own, and a new master remembers none."""
    order: dict[SnapshotName, Order] = {}
    candidates = [job.previous, stored]
    with suppress(OSError):  # the snapshot then goes to the spare directory
        order, abouts = OwnDirectory(Path(job.directory)).read_series(series)
        candidates += [about.checkpoint(str(name)) for name, about in abouts.items()]
    counters = [job.highest_counter, *(each.counter for each in order.values()), *(each.counter for each in candidates if each)]
    return choose_checkpoint(candidates), max(counters)


def _verify(file: IO[bytes], identity: object) -> None:
    """Raises BackupDamaged, UnfitRow, SnapshotFailed."""
    header = check_snapshot(file)
    file.seek(header.content_offset)
    try:
        with closing(RowCheck()) as check:
            read_content(file, header.about, identity, check.add)
            check.finish()
    except sqlite3.Error as error:
        raise SnapshotFailed(
            f"its rows cannot be checked in a temporary file: {error}", next_step="free space in /var/tmp"
        ) from None


def _check_database(connection: SigningConnection, keyring: Keyring) -> bytes:
    """Returns the id of the current secret. Raises SnapshotFailed if the snapshot would be incomplete."""
    version = read_stored_schema_version(connection)
    if version.revision != t.REVISION:
        raise SnapshotFailed(
            f"the SSO database has schema {version.revision}, and this ssod can copy only {t.REVISION}",
            next_step="upgrade this server with site.yml",
        )
    environment = read_environment(connection)
    if environment.id != keyring.environment or environment.current_key_id is None or keyring.failed_canaries(environment.canaries):
        raise SnapshotFailed("the master's keyring does not open all values in the SSO database", next_step="see `ssoctl status`")
    return environment.current_key_id


def _read_lines(connection: Connection, start: Start, counts: dict[str, int], limit: SilenceLimit) -> Iterator[Line]:
    """This fills `counts`."""
    yield start
    for table in TABLES_IN_COPY_ORDER:
        name, columns = str(table.name), list(map(str, table.columns.keys()))
        for rows in read_in_batches(connection, table):
            limit.note_answer()
            counts[name] = counts.get(name, 0) + len(rows)
            yield Rows(name, columns, len(rows), msgspec.Raw(msgspec.json.encode(list(map(tuple, rows)))))
    yield End(counts)
