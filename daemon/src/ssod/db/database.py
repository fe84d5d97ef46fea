"""Runs transactions on the SSO database. Converts the errors of the database and its driver to errors of `ssod.errors`."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from functools import partial
from typing import Any

from sqlalchemy import Engine, Executable, Row, event, func, inspect, select
from sqlalchemy.exc import DataError, DBAPIError, IntegrityError, OperationalError, SQLAlchemyError
from sqlalchemy.pool import ConnectionPoolEntry

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.lease import DaemonInstance
from ssod.core.ha.newer_database import PeerEpoch, outdated_database_error
from ssod.core.ha.own_environment import foreign_database_error
from ssod.core.row_states import Counts, lacks_changes
from ssod.db import schema as t
from ssod.db.abandoned_call import refuse_if_abandoned
from ssod.db.change_records import read_counts
from ssod.db.changes import TransactionChanges, collect_announced_changes
from ssod.db.engine import DB_START_TIME_INFO_KEY, ONLY_READS_OPTION, skip_connection_ping
from ssod.db.engine.connections import DbConnectionRegistry
from ssod.db.engine.pool import ConnectionPool
from ssod.db.environment_lock import WRITE_LOCK_SQL
from ssod.db.error_advice import (
    database_error_next_step,
    describe_database_error,
    find_wrong_statement_error,
    has_outdated_plan,
    is_busy,
)
from ssod.db.response_times import ResponseTimes, Step
from ssod.db.row_changes import RowChanges
from ssod.db.schema_version import SchemaVersion, read_stored_schema_version
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import RightsState, StandaloneHost
from ssod.errors import DatabaseUnavailable, InvalidValue, ServerTooSlow, SsodError, VersionConflict

_CANCELLED_WAITS_INFO_KEY = "holdfast cancelled waits"


class TableLocked(DatabaseUnavailable):
    """The database works, but a statement had to wait too long for a lock."""


class ConnectionLost(DatabaseUnavailable):
    """An existing connection was lost. The database itself may still work."""

    title = "a connection to the SSO database was lost"


class DuplicateRow(VersionConflict):
    """A key or a reference of the database has refused a row."""


def _note_cancelled_wait(info: dict[str, Any], notice: Any) -> None:
    """If somebody cancels the wait for a synchronous replica, the commit succeeds with a warning. Its text may be translated."""
    if notice.source_function == "SyncRepWaitForLSN" and notice.severity_nonlocalized == "WARNING":
        info.get(_CANCELLED_WAITS_INFO_KEY, []).append(notice.message_primary)


class Database:
    def __init__(self, engine: Engine, instance: DaemonInstance | None = None) -> None:
        """`instance` identifies this running ssod, so that another one with the same server name cannot act as the master. If
        `instance` is None, this is not checked.
        """
        self.engine = engine
        self.instance = instance
        self._read_engine = (
            engine.execution_options(isolation_level="AUTOCOMMIT") if engine.dialect.name == "postgresql" else engine
        )
        self.read_only = False
        self.response_times = ResponseTimes()
        self.rights = RightsState(StandaloneHost())
        self._subscribers: list[Callable[[TransactionChanges], object]] = []
        self._connections = DbConnectionRegistry()
        self._lost_at: float | None = None
        self._transaction_starts: dict[object, float] = {}
        self._own_environments: Callable[[], frozenset[str]] = frozenset
        # After an error or a new connection, this may be another database than before.
        self._may_be_replaced = True
        self.newer: PeerEpoch | None = None
        # A synchronous replica has all commits before this time of the monotonic clock.
        self._confirmed_at = float("-inf")
        self._has_connected = False
        event.listen(engine, "connect", self._note_connected)
        if self.dialect_name == "postgresql":
            event.listen(engine, "connect", self._on_connect)
            event.listen(engine, "invalidate", self._on_invalidate)

    def use_rights(self, rights: RightsState) -> None:
        """From now on, sign and check rows with this state. Without it or a keyring, no row counts."""
        self.rights = rights

    def use_keyring(self, keyring: Keyring) -> None:
        """Check and sign rows with this keyring. This is for a program that is not a server."""
        self.rights = RightsState(StandaloneHost(keyring))

    def new_signer(self) -> RowSigner:
        return RowSigner(self.rights)

    def restrict_to(self, own_environments: Callable[[], frozenset[str]]) -> None:
        """From now on, refuse every transaction while the database has none of these environments, unless there are none."""
        self._own_environments = own_environments

    def require_own_environment(self, found: str | None) -> None:
        """`found` is the environment that the database has. Raises DatabaseUnavailable."""
        error = foreign_database_error(self._own_environments(), found)
        self._may_be_replaced = error is not None
        if error is not None:
            raise error

    def refuse_if_older(self, newer: PeerEpoch) -> None:
        """Refuse every transaction until the database has the epoch that another server has read."""
        self.newer = newer

    @property
    def is_outdated(self) -> bool:
        return self.newer is not None

    def _require_epoch(self, newer: PeerEpoch, found: int) -> None:
        if found < newer.epoch:
            raise outdated_database_error(found, newer)
        if self.newer is newer:
            self.newer = None

    def subscribe_to_commits(self, subscriber: Callable[[TransactionChanges], object]) -> None:
        """Call `subscriber` after each transaction of this process that has announced changes, in the same thread."""
        self._subscribers.append(subscriber)

    def _note_connected(self, *_: object) -> None:
        self._has_connected = True

    def _on_connect(self, connection: Any, record: ConnectionPoolEntry) -> None:
        self._may_be_replaced = True
        self.response_times.record("login", connection.login_seconds)
        self._connections.register(connection, record.info[DB_START_TIME_INFO_KEY])
        connection.add_notice_handler(partial(_note_cancelled_wait, record.info))

    def _on_invalidate(self, connection: Any, _record: object, cause: BaseException | None) -> None:
        if getattr(cause, "sqlstate", None) == _IDLE_TRANSACTION_SQLSTATE:
            return  # the other connections work
        if not self._connections.has_closed(connection):  # otherwise, each closing would cause the next one
            self._on_connection_lost()

    def _on_connection_lost(self) -> None:
        if self._lost_at is None:
            self._lost_at = time.monotonic()

    @property
    def dialect_name(self) -> str:
        return self.engine.dialect.name

    def transaction(self) -> AbstractContextManager[SigningConnection]:
        return self.transaction_on(self.engine)

    @contextmanager
    def write_transaction(self) -> Iterator[SigningConnection]:
        """A transaction that has locked the environment, and in which PostgreSQL uses indexes. It takes one request to begin. The
        lock excludes rotations, changes of applications, and all other writers of entries.
        """
        if isinstance(pool := self.engine.pool, ConnectionPool):
            pool.note_write()
        began = time.monotonic()
        with ExitStack() as stack:
            try:
                with skip_connection_ping():
                    connection = stack.enter_context(self._begin_write())
            except ConnectionLost:
                connection = stack.enter_context(self._begin_write())
            yield connection
        self._confirmed_at = max(self._confirmed_at, began)

    def has_confirmed_commits(self, before: float) -> bool:
        return self._confirmed_at >= before or self.dialect_name != "postgresql" or self.read_only

    def confirm_commits(self) -> None:
        """Wait until a synchronous replica has all earlier commits. The lock is a change, so its commit waits for them."""
        if self.fetch_all(select(func.current_setting("synchronous_standby_names")))[0][0]:
            with self.write_transaction():
                pass

    @contextmanager
    def _begin_write(self) -> Iterator[SigningConnection]:
        with self.read_only_connection() as connection:  # the driver sends no BEGIN of its own. SQLite has locked the file by now
            if self.dialect_name == "postgresql":
                connection.exec_driver_sql(_BEGIN_WRITE_SQL)
            yield connection

    def read_only_connection(self) -> AbstractContextManager[SigningConnection]:
        """Like `transaction`, but only for reading. This sends no BEGIN and COMMIT to PostgreSQL, which halves the number of
        requests. The result is the same, because each statement sees all data that was committed before it.
        """
        return self.transaction_on(self._read_engine)

    @contextmanager
    def repeatable_read(self, *settings: str, writes: bool = False) -> Iterator[SigningConnection]:
        """A transaction that sees the data of one moment. Unless it `writes`, it blocks no writer, and may compute for long.

        `settings` are commands for PostgreSQL.
        """
        is_postgresql = self.dialect_name == "postgresql"
        options: dict[str, Any] = {"isolation_level": "REPEATABLE READ"} if is_postgresql else {ONLY_READS_OPTION: not writes}
        with self.transaction_on(self.engine.execution_options(**options)) as connection:
            if is_postgresql and (commands := settings if writes else (SLOW_READER_SQL, *settings)):
                connection.exec_driver_sql("; ".join(commands))
            yield connection

    def consistent_read(self) -> AbstractContextManager[SigningConnection]:
        """Like `repeatable_read`, but it may take minutes."""
        return self.repeatable_read(_LONG_READ_SETUP_SQL)

    def fetch_all(self, statement: Executable, parameters: Mapping[str, Any] | None = None) -> Sequence[Row[Any]]:
        """Run one statement that only reads, and return its rows. To save a request, the connection is not tested first. If the
        connection is lost, the statement is repeated on another connection.
        """
        try:
            with skip_connection_ping(), self.read_only_connection() as connection:
                return connection.execute(statement, parameters).all()
        except ConnectionLost:
            with self.read_only_connection() as connection:
                return connection.execute(statement, parameters).all()

    @contextmanager
    def transaction_on(self, engine: Engine) -> Iterator[SigningConnection]:
        """Run a transaction in this context. Errors of the database become errors of `ssod.errors`."""
        self._transaction_starts[token := object()] = time.monotonic()
        try:
            announced, signer, is_committing = TransactionChanges(), self.new_signer(), False
            try:
                connection = SigningConnection(engine, signer)
                with connection, connection.begin():
                    refuse_if_abandoned()
                    pending = collect_announced_changes(connection)
                    cancelled_waits = connection.info[_CANCELLED_WAITS_INFO_KEY] = list[str]()
                    self._require_same_database(connection)
                    yield connection
                    if signer.changes or signer.number is not None:
                        RowChanges().send(connection)
                    if self.dialect_name == "postgresql":  # SQLite has locked its file, so no later change can overtake this one
                        refuse_if_abandoned()
                    # The commit can succeed even if its answer is lost, so pass on the changes and the withdrawals.
                    announced, is_committing = pending, True
                    if self.dialect_name == "postgresql":
                        self._on_transaction_success(connection.connection.dbapi_connection)
                signer.commit()
                if cancelled_waits:
                    raise DatabaseUnavailable(
                        f"the SSO database has the change, but a failover could lose it: {cancelled_waits[0]}",
                        next_step="bring its synchronous replica back, then repeat this",
                    )
            except SQLAlchemyError:
                if is_committing:
                    signer.commit_withdrawals()
                raise
            finally:
                if not is_committing:
                    signer.roll_back()
                self._notify_subscribers(announced)
        except IntegrityError:  # another transaction has created or deleted the same row
            raise DuplicateRow("somebody else wrote this at the same moment", next_step="read it again and repeat it") from None
        except DataError:  # PostgreSQL cannot store NUL in a text, nor characters that its encoding does not have
            raise InvalidValue(
                "a value cannot be kept by the SSO database", next_step="leave out NUL, and characters that its encoding lacks"
            ) from None
        except SQLAlchemyError as error:
            raise self._handle_failure(error) from None
        finally:
            del self._transaction_starts[token]

    def _require_same_database(self, connection: SigningConnection) -> None:
        if self._may_be_replaced and self._own_environments():
            seen = self.rights.numbers.seen_last
            self.require_own_environment(connection.scalar(select(t.environment.c.id)))
            self._compare_counts(connection, seen)
        if (newer := self.newer) is not None:
            self._require_epoch(newer, connection.scalar(select(t.environment.c.epoch)) or 0)

    def _compare_counts(self, connection: SigningConnection, seen: Counts) -> None:
        """A dump of release 0.5.0 has no counts. Until `site.yml` has updated its schema, the servers must still start."""
        if seen and lacks_changes(read_counts(connection, seen) if inspect(connection).has_table(t.writer.name) else {}, seen):
            self.rights.note_behind()

    def _notify_subscribers(self, announced: TransactionChanges) -> None:
        if announced.changes:
            for subscriber in self._subscribers:
                subscriber(announced)

    def has_open_transaction(self, before: float) -> bool:
        """Whether one that began before this time of the monotonic clock is still running."""
        return any(started < before for started in self._transaction_starts.copy().values())

    def _handle_failure(self, error: SQLAlchemyError) -> SsodError:
        if has_outdated_plan(error):
            self.replace_connections()  # each one has prepared its own statements
            return ConnectionLost("a table of the SSO database was altered", next_step="repeat this")
        if (wrong_statement := find_wrong_statement_error(error)) is not None:
            return wrong_statement
        if isinstance(error, DBAPIError) and getattr(error.orig, "sqlstate", None) == _IDLE_TRANSACTION_SQLSTATE:
            return ServerTooSlow("it has stalled in a transaction, so the SSO database has ended that")
        lost = isinstance(error, DBAPIError) and error.connection_invalidated  # then `_on_invalidate` has run
        if isinstance(error, OperationalError) and getattr(error.orig, "sqlstate", None) is None and not (lost or is_busy(error)):
            self._on_connection_lost()  # without a SQLSTATE, the connection has failed, not the statement
        if isinstance(error, DBAPIError) and getattr(error.orig, "sqlstate", None) == _READ_ONLY_SQLSTATE:
            # The database may have moved to another host, and the old host is now a standby. So make new connections from now
            # on.
            self.read_only = True
            self.replace_connections()
        if isinstance(error, DBAPIError) and getattr(error.orig, "sqlstate", None) in _LOCK_FAILURE_SQLSTATES:
            return TableLocked(
                f"the SSO database is locked: {describe_database_error(error)}",
                next_step="see in pg_stat_activity who holds the lock (a VACUUM FULL, an ALTER TABLE, a commit that waits for "
                "a synchronous replica), then repeat this",
            )
        self._may_be_replaced = True
        return (ConnectionLost if lost else DatabaseUnavailable)(
            f"the SSO database cannot be used: {describe_database_error(error)}",
            next_step=database_error_next_step(error),
        )

    def _on_transaction_success(self, connection: Any) -> None:
        # This needs no request to the database, because PostgreSQL 14 and later report each change of this parameter.
        self.read_only = connection.info.parameter_status("default_transaction_read_only") == "on"
        lost = self._lost_at
        if lost is not None and self._connections.opened_at(connection) > lost:
            # The database is back. Earlier connections will never get an answer, so close them.
            self._lost_at = None
            self.close_connections(before=lost)

    def close_spare_connections(self) -> None:
        if isinstance(pool := self.engine.pool, ConnectionPool):
            pool.close_spare_connections()

    @contextmanager
    def regular_step(self, step: Step) -> Iterator[None]:
        """For the master's confirmation, and for the read between two of them. They are measured, and wait for no writer."""
        pool = self.engine.pool
        reserve = pool.using_reserve(keeps=step == "lease") if isinstance(pool, ConnectionPool) else nullcontext()
        with self.response_times.measure(step), reserve:
            yield

    def close_idle_connections(self, since: float) -> None:
        """They may be dead. A connection that is in use stays, because it comes back only after an answer."""
        if isinstance(pool := self.engine.pool, ConnectionPool):
            pool.close_idle_connections(since)

    def replace_connections(self) -> None:
        """Make new connections from now on. Connections that are in use are closed after their transaction."""
        # SQLAlchemy sets itself up on the first connection. A new pool would not wait for that.
        if self._has_connected:
            self.engine.dispose()

    def close_connections(self, before: float = float("inf")) -> None:
        """Close all connections that were made before the time `before`, even if threads are waiting for an answer."""
        self._connections.close_older_than(before)

    def read_schema_version(self) -> SchemaVersion:
        with self.read_only_connection() as connection:
            return read_stored_schema_version(connection)

    def dispose(self) -> None:
        self.engine.dispose()


class Repository:
    """The base of the classes that read and write tables. Their methods block, so call them outside the event loop."""

    def __init__(self, database: Database) -> None:
        self._database = database


# Make PostgreSQL use the index. Until it has analysed a table, it only guesses the number of rows, and could read and sort all data
# of an application to return a few rows. JIT is also switched off: with these settings, PostgreSQL would compile each statement,
# which takes longer.
FORCE_INDEX_SCAN_SQL = "; ".join(
    f"SET LOCAL {name} = off"
    for name in ("enable_seqscan", "enable_bitmapscan", "enable_sort", "enable_hashjoin", "enable_mergejoin", "jit")
)
# A transaction may idle only briefly, so that the locks of a frozen server end. One that only reads keeps no writer waiting. So it
# gets the time to check and decrypt its rows on a busy host.
SLOW_READER_SQL = "SET LOCAL idle_in_transaction_session_timeout = '1min'"
_BEGIN_WRITE_SQL = f"BEGIN ISOLATION LEVEL READ COMMITTED; {FORCE_INDEX_SCAN_SQL}; SET LOCAL plan_cache_mode = force_generic_plan; {WRITE_LOCK_SQL}"
# Extends the time limits of db/engine. None of these commands fixes the moment that the transaction sees.
_LONG_READ_SETUP_SQL = "SET LOCAL statement_timeout = '10min'; SET LOCAL idle_in_transaction_session_timeout = '10min'; SET LOCAL tcp_user_timeout = '1min'"
# The SQLSTATE of a write to a read-only database: read_only_sql_transaction
_READ_ONLY_SQLSTATE = "25006"
# idle_in_transaction_session_timeout
_IDLE_TRANSACTION_SQLSTATE = "25P03"
# The SQLSTATEs of a failed wait for a lock: lock_not_available, query_canceled (by lock_timeout and statement_timeout),
# deadlock_detected, serialization_failure. After such an error, nothing was changed.
_LOCK_FAILURE_SQLSTATES = frozenset({"55P03", "57014", "40P01", "40001"})
