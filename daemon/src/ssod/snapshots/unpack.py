"""Opens a snapshot, and writes what backup_environment.yml writes: a dump of the database, and a backup of the master secret."""

import asyncio
import hashlib
import shutil
from datetime import datetime
from pathlib import Path
from typing import Any

import msgspec
from sqlalchemy import JSON, Column, Connection, delete, insert
from sqlalchemy.exc import NoResultFound, OperationalError, StatementError

from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.copy import TABLES_IN_COPY_ORDER
from ssod.db.engine import create_database_engine
from ssod.db.environment import read_environment
from ssod.db.error_advice import describe_database_error
from ssod.db.migrations import upgrade_in_transaction
from ssod.db.snapshot_notes import put_checkpoint, put_mark
from ssod.errors import (
    MSGSPEC_DECODE_ERRORS,
    BackupDamaged,
    BackupOfAnotherEnvironment,
    InvalidValue,
    SnapshotFailed,
    WrongPassphrase,
)
from ssod.schemas.secret import About as BackupAbout
from ssod.schemas.snapshots import DumpFile, Manifest, SecretFile
from ssod.secret.backup import KEYRING_BACKUP_FORMAT, BackupDecryptionKey, encrypt_backup, sha256_hex
from ssod.snapshots.admin_directory import EXPORT_FILE, format_export
from ssod.snapshots.content import Rows, Start, read_content
from ssod.snapshots.fetch import local_source, refusal, require_wanted
from ssod.snapshots.file import About, check_snapshot
from ssod.snapshots.jobs import Unpack
from ssod.snapshots.key import open_identity
from ssod.system.disk import sync_name, sync_path

DUMP_FILE, SECRET_FILE = "database.sqlite", "secret.age"
_TABLES = {table.name: table for table in TABLES_IN_COPY_ORDER}


def unpack_snapshot(job: Unpack) -> Manifest:
    """Create the directory `job.output`, completely or not at all."""
    source, output = local_source(Path(job.file)), Path(job.output)
    draft = output.with_name(f".{output.name}.part")
    shutil.rmtree(draft, ignore_errors=True)
    draft.mkdir(0o700)
    try:
        manifest = _unpack(Path(job.file), job.opener, draft)
        for path in (*draft.iterdir(), draft):
            sync_path(path)
        draft.rename(output)
        sync_name(output)
    except (BackupDamaged, WrongPassphrase, BackupOfAnotherEnvironment) as error:
        raise refusal(source, error) from None
    finally:
        shutil.rmtree(draft, ignore_errors=True)
    return manifest


def _unpack(file: Path, opener: BackupDecryptionKey, directory: Path) -> Manifest:
    engine = create_database_engine(f"sqlite:///{directory / DUMP_FILE}")
    with file.open("rb") as stream:
        header = require_wanted(check_snapshot(stream), local_source(file))
        about = header.about
        if about.schema_revision > t.REVISION:
            newer = f"{file} has schema {about.schema_revision}, and this version of Holdfast knows only {t.REVISION}"
            raise InvalidValue(newer, next_step=f"use Holdfast {about.version} or later")
        stream.seek(header.content_offset)
        try:
            identity = open_identity(about, opener)
            with engine.begin() as connection:
                loader = _Loader(connection)
                read_content(stream, about, identity, loader.load)
                start, keyring, key_ids = loader.finish()
                put_checkpoint(connection, about.checkpoint(file.name))
                put_mark(connection, "restored")
        except WrongPassphrase as error:
            whose = f"{error.detail}, and belongs to environment {about.environment} ({about.environment_id})"
            raise WrongPassphrase(whose, next_step=f"use what opened this environment's backups at {about.taken_at}") from None
        except OperationalError as error:
            raise SnapshotFailed(f"the dump cannot be written to {directory.parent}: {describe_database_error(error)}") from None
        finally:
            engine.dispose()  # this also moves the journal into the file
    return _write_backup(directory, start, keyring, key_ids, opener)


class _Loader:
    """Fills a new database. Migrations only add, so the rows of an earlier schema fit the present one."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._starts: list[Start] = []
        upgrade_in_transaction(connection)
        connection.execute(delete(t.environment))  # the first migration has created this row

    def load(self, line: Start | Rows) -> None:
        if isinstance(line, Start):
            self._starts.append(line)
            return
        try:
            table = _TABLES[line.table]
            row_type: Any = tuple[*(_value_type(table.columns[name]) for name in line.columns)]  # type: ignore[misc]
            rows = msgspec.json.decode(line.rows, type=list[row_type])
            values = [dict(zip(line.columns, map(_to_column_value, row), strict=True)) for row in rows]
            self._connection.execute(insert(table), values)
        except OperationalError:
            raise
        except (KeyError, OverflowError, StatementError, *MSGSPEC_DECODE_ERRORS):
            raise BackupDamaged(f"it is damaged: the rows of the table {line.table} do not fit the schema") from None

    def finish(self) -> tuple[Start, Keyring, list[str]]:
        """Returns the first line, its keyring, and the ids of the secrets that the database needs."""
        try:
            keyring, environment = Keyring.from_document(bytes(self._starts[0].keyring)), read_environment(self._connection)
        except (InvalidKeyring, NoResultFound):
            raise BackupDamaged("it is damaged: it lacks a valid keyring or the environment") from None
        if failed := keyring.failed_canaries(environment.canaries):
            raise BackupDamaged("it is damaged: its keyring does not open its data", conditions=failed)
        return self._starts[0], keyring, sorted(key.hex() for key in environment.canaries)


def _value_type(column: Column[Any]) -> Any:
    return Any if isinstance(column.type, JSON) else column.type.python_type | None


def _to_column_value(value: object) -> object:
    return as_utc(value) if isinstance(value, datetime) else value


def _write_backup(directory: Path, start: Start, keyring: Keyring, key_ids: list[str], opener: BackupDecryptionKey) -> Manifest:
    about, protection = start.about, "recipients" if opener.passphrase is None else "passphrase"
    backup, _unused = asyncio.run(encrypt_backup(keyring, opener.passphrase, start.recipients if opener.passphrase is None else []))
    secret = SecretFile(SECRET_FILE, sha256_hex(backup), sorted(key.hex() for key in keyring.keys), protection)
    with (directory / DUMP_FILE).open("rb") as file:
        dump = DumpFile(DUMP_FILE, "sqlite", hashlib.file_digest(file, "sha256").hexdigest(), file.tell(), t.REVISION)
    manifest = Manifest(
        made_at=about.taken_at,
        environment=about.environment,
        environment_id=about.environment_id,
        current_key_id=about.current_key_id,
        key_ids=key_ids,
        rights_checked=start.rights_checked,
        database=dump,
        secret=secret,
    )
    (directory / SECRET_FILE).write_bytes(backup)
    if start.admin:
        (directory / EXPORT_FILE).write_bytes(format_export(start.admin))
    for name, document in ((f"{SECRET_FILE}.about.json", _describe_backup(about, secret)), ("manifest.json", manifest)):
        (directory / name).write_bytes(msgspec.json.format(msgspec.json.encode(document)) + b"\n")
    return manifest


def _describe_backup(about: About, secret: SecretFile) -> BackupAbout:
    return BackupAbout(
        KEYRING_BACKUP_FORMAT,
        about.environment_id,
        about.current_key_id,
        secret.key_ids,
        about.taken_at,
        about.made_by,
        secret.protection,
        None,
        secret.sha256,
    )
