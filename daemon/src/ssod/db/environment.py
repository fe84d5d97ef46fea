"""Reads and writes the environment in the SSO database. Before a master changes something, this code checks that the server is
still the master.

Each method that writes is one transaction. Methods block, so call them outside the event loop. If the database cannot be reached,
they raise DatabaseUnavailable. They also raise other errors of `ssod.errors`.
"""

from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from typing import Any

from sqlalchemy import (
    ColumnElement,
    Connection,
    Select,
    String,
    and_,
    case,
    delete,
    false,
    insert,
    literal_column,
    null,
    or_,
    select,
    text,
    true,
    update,
)

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.lease import DaemonInstance, MasterLeaseHolder, RivalMasterInstance
from ssod.core.ha.ledger import LedgerRecord
from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import SQL_NOW_SECONDS, as_utc, read_database_clock
from ssod.db.database import SHORT_LOCK_TIMEOUT, Database, Repository, TableLocked
from ssod.db.ledger import put_ledger_records, read_ledger
from ssod.db.records import (
    RIVAL_GONE_AFTER_SECONDS,
    BackupRecord,
    Environment,
    EnvironmentRead,
    MasterKeyRecord,
    NextKey,
    ServerRecord,
)
from ssod.db.revocations import sign_revocations
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import sign_rows_as_they_are
from ssod.db.signing.tables import SERVERS, SSO_SWITCH
from ssod.errors import MasterSecretExists, NotMaster, StaleEpoch, VersionConflict

# Announce this after a change of the master, the secrets, the backups or the list of enrolled servers. Do not announce the servers'
# reports about themselves.
ENVIRONMENT_CHANGE = Change("environment")

# The address from which this server connects to the database. NULL for a unix socket or a SQLite file.
_SQL_CLIENT_ADDRESS: dict[str, ColumnElement[Any]] = {
    "postgresql": literal_column("host(inet_client_addr())", String),
    "sqlite": null(),
}


_SHORT_LOCK_TIMEOUT = literal_column(f"set_config('lock_timeout', '{SHORT_LOCK_TIMEOUT}', true)", String).label("impatient")


def read_environment(connection: Connection) -> Environment:
    return _read_environment_and_clock(connection)[0]


def lock_and_read_environment(connection: SigningConnection, *, share: bool = False) -> Environment:
    """Nobody can change the environment before this transaction ends. Several transactions can hold the `share` lock at once."""
    environment, clock = _read_environment_and_clock(connection, lock=True, share=share)
    connection.signer.use_database_clock(clock)
    return environment


def _read_environment_and_clock(connection: Connection, *, lock: bool = False, share: bool = False) -> tuple[Environment, float]:
    # Read the next secret of a rotation in the same statement, to save a request. Usually there is none, so use an outer join.
    join_condition = t.next_key.c.one == t.environment.c.one
    clock_column = SQL_NOW_SECONDS[connection.dialect.name].label("clock")
    statement = select(t.environment, clock_column, *_NEXT_KEY_COLUMNS).join_from(
        t.environment, t.next_key, join_condition, isouter=True
    )
    if lock:
        statement = statement.with_for_update(read=share, of=t.environment)
    row = connection.execute(statement).one()
    keys_query = select(t.master_key).order_by(t.master_key.c.created_at)
    if lock and connection.dialect.name == "postgresql":
        keys_query = keys_query.add_columns(_SHORT_LOCK_TIMEOUT)
    keys = connection.execute(keys_query).all()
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


@cache
def _lock_statement(dialect: str, *, share: bool) -> Select[Any]:
    locked = select(*t.environment.c["current_key_id", "master", "epoch"]).with_for_update(read=share).subquery()
    return select(locked, SQL_NOW_SECONDS[dialect].label("clock"), *([_SHORT_LOCK_TIMEOUT] if dialect == "postgresql" else []))


def lock_environment(connection: SigningConnection, *, share: bool = False) -> bytes | None:
    """Like `lock_and_read_environment`, but with one short statement. Returns the id of the current secret."""
    row = connection.execute(_lock_statement(connection.dialect.name, share=share)).one()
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
    row = connection.execute(_lock_statement(connection.dialect.name, share=True)).one()
    if (row.master, row.epoch) != (server, epoch):
        raise StaleEpoch(epoch, row.epoch, row.master)
    if key_id not in (None, row.current_key_id):
        raise VersionConflict("the master secret has been rotated once more meanwhile", next_step="run it again")


def require_master_of_epoch(environment: Environment, server: str, epoch: int) -> None:
    if environment.epoch != epoch or environment.master != server:
        raise StaleEpoch(epoch, environment.epoch, environment.master)


def server_from_row(connection: SigningConnection, row: Any) -> ServerRecord:
    signer = connection.signer
    verdict = signer.report(SERVERS, row._mapping, signer.inspect(SERVERS, row._mapping))
    return ServerRecord(
        row.name,
        row.address,
        row.may_become_master,
        row.attached,
        row.key_id,
        row.sealed_key_id,
        row.epoch,
        row.version,
        as_utc(row.last_seen) if row.last_seen else None,
        row.audit_sequence,
        row.audit_head,
        as_utc(row.enrolled_at),
        None if verdict.cause == "unchecked" else verdict.grants,
    )


def read_servers(connection: SigningConnection) -> tuple[ServerRecord, ...]:
    return tuple(server_from_row(connection, row) for row in connection.execute(select(t.server).order_by(t.server.c.name)))


def _lease_holder_columns(connection: Connection, instance: DaemonInstance, epoch: int, at: float | None) -> dict[str, Any]:
    return {"holder": instance.id, "holder_epoch": epoch, "held_at": at, "held_from": _SQL_CLIENT_ADDRESS[connection.dialect.name]}


def _sql_master_confirmed_at(epoch: int) -> ColumnElement[float | None]:
    """When the master of this epoch last confirmed its mastership, or became the master if it has not confirmed yet."""
    e = t.environment.c
    return case((e.confirmed_epoch == epoch, e.confirmed_at), (e.holder_epoch == epoch, e.held_at), else_=None)


def make_master(connection: Connection, instance: DaemonInstance | None, server: str, epoch: int) -> int:
    """Make `server` the master, and return the epoch. Before this call, lock and check the environment in the same transaction."""
    held = _lease_holder_columns(connection, instance or DaemonInstance(server), epoch, read_database_clock(connection))
    connection.execute(update(t.environment).values(master=server, epoch=epoch, **held))
    announce_changes(connection, ENVIRONMENT_CHANGE)
    return epoch


class EnvironmentRepository(Repository):
    @property
    def running_instance(self) -> DaemonInstance | None:
        return self._database.instance

    def read(self) -> Environment:
        with self._database.read_only_connection() as connection:
            return read_environment(connection)

    def read_with_servers(self, roster: str | None = None) -> EnvironmentRead:
        """Read the environment and its servers. Each server does this every few seconds. The roster is a text that changes whenever
        the list of servers changes. If the database's roster is still equal to `roster`, or if the table of the servers is locked,
        do not read the servers.
        """
        # Read the environment before the servers. If the list changes in between, the next read sees a new roster. In the other
        # order, the list could stay outdated.
        with self._database.read_only_connection() as connection:
            environment, clock = _read_environment_and_clock(connection)
            if any(key.key_id == environment.current_key_id and key.retired_at for key in environment.keys):
                environment = read_environment(connection)  # a rotation was committed between two statements
            self._database.require_own_environment(environment.id)
            stored = read_ledger(connection, environment)
        if environment.roster == roster:
            return EnvironmentRead(environment, stored, None, clock=clock)
        try:
            with self._database.read_only_connection() as connection:
                clock_column = SQL_NOW_SECONDS[connection.dialect.name].label("clock")
                rows = connection.execute(select(t.server, clock_column).order_by(t.server.c.name)).all()
                servers = tuple(server_from_row(connection, row) for row in rows)
                return EnvironmentRead(environment, stored, servers, rows[0].clock if rows else None, clock)
        except TableLocked:
            return EnvironmentRead(environment, stored, None, clock=clock)

    def add_ledger_records(self, tags: Mapping[LedgerRecord, bytes]) -> None:
        with self._database.transaction() as connection:
            put_ledger_records(connection, tags)
            announce_changes(connection, ENVIRONMENT_CHANGE)

    def confirm_mastership(self, server: str, epoch: int, over: MasterLeaseHolder | None = None) -> float | None:
        """Confirm that this running ssod is the master of `epoch`. Returns the time of the confirmation, by the database's clock.
        Returns None if it is not the master.

        `over` is an earlier run of ssod whose mastership this one takes over. If `over` has confirmed again in the meantime, it
        stays the master. This method uses only the table of the environment, so that locks on other tables cannot prevent a
        confirmation.
        """
        e = t.environment.c
        instance = self._database.instance or DaemonInstance(server)
        is_ours = and_(e.holder_epoch == epoch, e.holder.in_(sorted(instance.current_and_previous_ids)))
        if self._database.instance is None:
            is_free: ColumnElement[bool] = true()
        else:
            is_free = _sql_master_confirmed_at(epoch).is_not_distinct_from(over.confirmed_at) if over is not None else false()
        with self._database.transaction() as connection:
            now = read_database_clock(connection)
            confirmed = {"confirmed_at": now, "confirmed_epoch": epoch, "held_at": None}
            update_own = update(t.environment).where(e.epoch == epoch, e.master == server)
            if connection.execute(update_own.where(is_ours, e.holder == instance.id).values(confirmed)).rowcount:
                return now
            taken = confirmed | _lease_holder_columns(connection, instance, epoch, None)
            return now if connection.execute(update_own.where(or_(is_ours, is_free)).values(taken)).rowcount else None

    def record_rival_master(self, server: str, epoch: int) -> None:
        """Record that this running ssod has the same server name as the master. The master then warns people."""
        instance = self._database.instance or DaemonInstance(server)
        with self._database.transaction() as connection:
            connection.execute(
                update(t.environment)
                .where(t.environment.c.epoch == epoch, t.environment.c.master == server)
                .values(
                    rival=instance.id,
                    rival_at=read_database_clock(connection),
                    rival_from=_SQL_CLIENT_ADDRESS[connection.dialect.name],
                )
            )

    def record_step_down(self, epoch: int, confirmation: float | None) -> None:
        """Record that the master of `epoch` has stopped acting, so that the next master need not wait."""
        with self._database.transaction() as connection:
            # Withdraw only this confirmation. This request may be late, and there may already be a newer one.
            connection.execute(
                update(t.environment)
                .where(t.environment.c.confirmed_epoch == epoch, t.environment.c.confirmed_at == confirmation)
                .values(
                    confirmed_at=None,
                    confirmed_epoch=None,
                )
            )

    def is_writable(self) -> bool:
        """Whether the database accepts changes. False if PostgreSQL is read-only, for example on a standby. If a SQLite file cannot
        be written, raises an error.
        """
        with self._database.transaction() as connection:
            if self._database.dialect_name != "postgresql":
                return True  # SQLite: the transaction has begun with the write lock
            return str(connection.execute(text("SHOW transaction_read_only")).scalar_one()) == "off"

    def activate_master(self, server: str, expected_epoch: int, expected_key_id: bytes | None, newest_epoch: int = 0) -> int:
        """Make `server` the master of a new epoch, and return that epoch. Raises StaleEpoch if another server was faster.

        The epoch and the current secret must still be the expected ones. The new epoch is also higher than `newest_epoch`, the
        highest epoch that the server has seen. So no epoch is used twice, even if somebody has restored an older copy of the
        database.
        """
        with self._database.transaction() as connection:
            environment = lock_and_read_environment(connection)
            if (environment.epoch, environment.current_key_id) != (expected_epoch, expected_key_id):
                raise StaleEpoch(expected_epoch, environment.epoch, environment.master)
            return make_master(connection, self._database.instance, server, max(environment.epoch, newest_epoch) + 1)

    def deactivate_master(self, server: str, epoch: int, *, acts: bool) -> int:
        """End the mastership of `server`, so that there is no master. Returns the new epoch.

        The next master must wait while the database has a recent confirmation of this mastership. If the server has already stopped
        acting as the master (`acts` is False), this method deletes the confirmation. If it still acts, the caller must stop it, and
        then call `record_step_down`, which deletes the confirmation.
        """
        with self._database.transaction() as connection:
            changed = connection.execute(
                update(t.environment)
                .where(t.environment.c.epoch == epoch, t.environment.c.master == server)
                .values(master=None, epoch=epoch + 1)
            ).rowcount
            if changed != 1:
                now = read_environment(connection)
                raise StaleEpoch(epoch, now.epoch, now.master)
            if not acts:
                connection.execute(
                    update(t.environment)
                    .where(t.environment.c.confirmed_epoch == epoch)
                    .values(confirmed_at=None, confirmed_epoch=None)
                )
            announce_changes(connection, ENVIRONMENT_CHANGE)
            return epoch + 1

    def add_first_secret(self, server: str, epoch: int, key: MasterKeyRecord, keyring: Keyring | None = None) -> None:
        """Make `key` the current secret of an environment that has none yet. `keyring` signs the enrolments, because nobody could
        before. Raises MasterSecretExists, StaleEpoch.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            if environment.current_key_id is not None:
                raise MasterSecretExists(f"the environment has the master secret {environment.current_key_id.hex()}")
            connection.execute(insert(t.master_key).values(key._asdict()))
            connection.execute(update(t.environment).values(current_key_id=key.key_id))
            connection.signer.use_keyring(keyring)
            for table in (SSO_SWITCH, SERVERS):
                sign_rows_as_they_are(connection, table, connection.execute(select(table.table)).mappings().all())
            sign_revocations(connection, true())

    def record_backup(self, server: str, epoch: int, record: BackupRecord, held: Collection[bytes] = ()) -> None:
        """Record a verified backup of the secret that `record` names. `held` has the key ids of all secrets in the backup. If the
        next secret of a rotation is among them, record the backup for that secret too.

        Raises StaleEpoch.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            save_backup_record(connection, record)
            if environment.next_key is not None and environment.next_key.key_id in held:
                values = record._asdict() | {"key_id": environment.next_key.key_id}
                connection.execute(update(t.next_key).values(values))


def save_backup_record(connection: Connection, record: BackupRecord) -> None:
    connection.execute(delete(t.backup).where(t.backup.c.sha256 == record.sha256))
    connection.execute(insert(t.backup).values(record._asdict()))
