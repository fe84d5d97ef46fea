"""Reads and locks the environment in the SSO database. Only the master of the present epoch gets a `master_transaction`.

All calls block, so make them outside the event loop. If the database cannot be reached, they raise DatabaseUnavailable.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import Connection, select

from ssod.core.ha.lease import MasterLeaseHolder, RivalMasterInstance
from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import SQL_NOW_SECONDS, as_utc
from ssod.db.database import Database, Repository
from ssod.db.environment_lock import EXCLUSIVE_LOCK_SQL, SHARED_LOCK_SQL
from ssod.db.records import RIVAL_GONE_AFTER_SECONDS, BackupRecord, Environment, MasterKeyRecord, NextKey
from ssod.db.signing.connection import SigningConnection
from ssod.errors import NotMaster, StaleEpoch, VersionConflict

# Announce this after a change of the master, the secrets, the backups or the list of enrolled servers. Do not announce the servers'
# reports about themselves.
ENVIRONMENT_CHANGE = Change("environment")


def read_environment(connection: Connection) -> Environment:
    return read_environment_and_clock(connection)[0]


def _lock(connection: Connection, *, share: bool = False) -> None:
    if connection.dialect.name == "postgresql":
        connection.exec_driver_sql(SHARED_LOCK_SQL if share else EXCLUSIVE_LOCK_SQL)


def lock_and_read_environment(connection: SigningConnection) -> Environment:
    """Nobody can change the environment before this transaction ends."""
    _lock(connection)
    environment, clock = read_environment_and_clock(connection)
    connection.signer.use_database_clock(clock)
    return environment


def read_environment_and_clock(connection: Connection) -> tuple[Environment, float]:
    # Read the next secret of a rotation in the same statement, to save a request. Usually there is none, so use an outer join.
    join_condition = t.next_key.c.one == t.environment.c.one
    clock_column = SQL_NOW_SECONDS[connection.dialect.name].label("clock")
    statement = select(t.environment, clock_column, *_NEXT_KEY_COLUMNS).join_from(
        t.environment, t.next_key, join_condition, isouter=True
    )
    row = connection.execute(statement).one()
    keys = connection.execute(select(t.master_key).order_by(t.master_key.c.created_at)).all()
    newest = connection.execute(
        select(t.backup).where(t.backup.c.key_id == row.current_key_id).order_by(t.backup.c.verified_at.desc()).limit(1)
    ).one_or_none()
    confirmed = None if row.confirmed_at is None else max(0.0, row.clock - row.confirmed_at)
    is_this_epoch = row.confirmed_epoch == row.epoch
    environment = Environment(
        row.id,
        row.master,
        row.epoch,
        row.current_key_id,
        tuple(
            MasterKeyRecord(key.key_id, key.canary, as_utc(key.created_at), as_utc(key.retired_at) if key.retired_at else None)
            for key in keys
        ),
        _backup_from_row(newest) if newest else None,
        confirmed if confirmed is not None and row.confirmed_epoch < row.epoch else None,
        row.confirmed_at if is_this_epoch else None,
        confirmed if is_this_epoch else None,
        _next_key_from_row(row),
        row.roster or "",
        as_utc(row.epoch_since) if row.epoch_since else None,
        _lease_holder_from_row(row),
        RivalMasterInstance(row.rival, row.rival_from)
        if row.rival_at is not None and row.clock - row.rival_at < RIVAL_GONE_AFTER_SECONDS
        else None,
    )
    return environment, row.clock


def _lock_and_read_row(connection: Connection, *, share: bool) -> Any:
    _lock(connection, share=share)
    clock = SQL_NOW_SECONDS[connection.dialect.name].label("clock")
    return connection.execute(select(*t.environment.c["current_key_id", "master", "epoch"], clock)).one()


def lock_environment(connection: SigningConnection, *, share: bool = False) -> bytes | None:
    """Like `lock_and_read_environment`, but returns only the id of the current secret. Several transactions can hold the
    `share` lock at once.
    """
    row = _lock_and_read_row(connection, share=share)
    connection.signer.use_database_clock(row.clock)
    key_id: bytes | None = row.current_key_id
    return key_id


def _lease_holder_from_row(row: Any) -> MasterLeaseHolder:
    if row.holder_epoch != row.epoch:  # an older ssod is the master, and has recorded only its confirmation
        at = row.confirmed_at if row.confirmed_epoch == row.epoch else None
        return MasterLeaseHolder(None, at, row.clock - at if at is not None else 0.0)
    # If the master has not confirmed its mastership yet, use the time of its activation.
    at = row.confirmed_at if row.confirmed_epoch == row.epoch else row.held_at
    return MasterLeaseHolder(row.holder, at, row.clock - at if at is not None else 0.0, row.held_from)


def _backup_from_row(row: Any) -> BackupRecord:
    return BackupRecord(row.sha256, row.key_id, as_utc(row.verified_at), row.place, row.protection)


_NEXT_KEY_COLUMNS = [column.label(f"next_{column.name}") for column in t.next_key.c]


def _next_key_from_row(row: Any) -> NextKey | None:
    if row.next_key_id is None:
        return None
    backup = None
    if row.next_sha256 is not None:
        verified = as_utc(row.next_verified_at)
        backup = BackupRecord(row.next_sha256, row.next_key_id, verified, row.next_place, row.next_protection)
    return NextKey(row.next_key_id, row.next_canary, as_utc(row.next_created_at), backup)


@contextmanager
def master_transaction(database: Database, server: str, epoch: int) -> Iterator[tuple[SigningConnection, Environment]]:
    """Run a transaction as the master of `epoch`. No other server can become the master before it ends. Raises StaleEpoch."""
    with database.transaction() as connection:
        environment = lock_and_read_environment(connection)
        require_master_of_epoch(environment, server, epoch)
        holder = environment.holder.id
        if database.instance is not None and holder is not None and holder not in database.instance.current_and_previous_ids:
            raise NotMaster(f"another running ssod is the master as {server}", next_step="see `ssoctl status` there")
        yield connection, environment
        announce_changes(connection, ENVIRONMENT_CHANGE)


def require_master_with_secret(connection: SigningConnection, server: str, epoch: int, key_id: bytes | None) -> None:
    """Neither the master nor the current secret changes until the transaction ends. None means any secret. Raises StaleEpoch,
    VersionConflict.
    """
    row = _lock_and_read_row(connection, share=True)
    if (row.master, row.epoch) != (server, epoch):
        raise StaleEpoch(epoch, row.epoch, row.master)
    if key_id not in (None, row.current_key_id):
        raise VersionConflict("the master secret has been rotated once more meanwhile", next_step="run it again")


def require_master_of_epoch(environment: Environment, server: str, epoch: int) -> None:
    if environment.epoch != epoch or environment.master != server:
        raise StaleEpoch(epoch, environment.epoch, environment.master)


class EnvironmentRepository(Repository):
    def read(self) -> Environment:
        with self._database.read_only_connection() as connection:
            return read_environment(connection)
