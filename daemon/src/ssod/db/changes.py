"""Announces to all servers what a transaction has changed, so that they do not use outdated copies. An announcement has names,
never values.

Servers keep copies of most data. If a transaction changes such data, it must call `announce_changes`:

    announce_changes(connection, Change("config", application, name))
"""

import os
from collections.abc import Iterable
from typing import NamedTuple

import msgspec
from sqlalchemy import Connection

from ssod.db.engine.search_path import PG_SCHEMA_INFO_KEY
from ssod.schemas.applications import ChangeKind

CHANGE_NOTIFY_CHANNEL = "ssod"
# All environments in a database share its channels. Release 0.5.0 must still understand CHANGE_NOTIFY_CHANNEL, so the schema cannot
# be in its name or its payload. Instead, a notification on this channel names the schema of the notification that follows it.
# PostgreSQL delivers the notifications of a transaction together and in order.
ORIGIN_NOTIFY_CHANNEL = "ssod_origin"
# In the same way, a notification on this channel names the transaction, so that a server can recognize its own changes.
TRANSACTION_NOTIFY_CHANNEL = "ssod_transaction"
# If a transaction has more changes than this, for example a bulk import, announce only which kinds of data have changed in each
# application, because many announcements could fill PostgreSQL's queue.
MAX_ANNOUNCED_CHANGES = 100

# A counter in the SQLite file counts the announcements. When it reaches this number, it starts again at 0.
SQLITE_CHANGE_COUNTER_MODULUS = 1 << 31

_PENDING_CHANGES_INFO_KEY = "ssod changes"
# Its parameter is the result of `prepare_notifications`.
NOTIFY_SQL = "SELECT count(pg_notify(sent ->> 0, sent ->> 1)) FROM json_array_elements(%s::json) AS sent"

# The kinds of data that belong to an application.
APPLICATION_CHANGE_KINDS: tuple[ChangeKind, ...] = ("config", "mapping", "unit-credential")


class Change(NamedTuple):
    """What was changed. `name` is a configuration, the principal of a mapping, UNIT/CREDENTIAL, a role, or the name in a
    certificate. "" means everything of this kind.
    """

    kind: ChangeKind
    application: str = ""
    name: str = ""


class TransactionChange(Change):
    """A change whose transaction is known, by its nonce. It equals the plain change."""

    transaction = ""


def mark_change(change: Change, transaction: str) -> Change:
    marked = TransactionChange(*change)
    marked.transaction = transaction
    return marked


def transaction_of(change: Change) -> str:
    """Empty if it is not known."""
    return change.transaction if isinstance(change, TransactionChange) else ""


class TransactionChanges:
    """What a transaction has announced. `counters` has the counter in the SQLite file before and after the transaction (see
    `announce_changes`).
    """

    def __init__(self) -> None:
        self.changes: list[Change] = []
        self.counters: tuple[int, int] | None = None
        self.nonce = os.urandom(8).hex()


def announce_changes(connection: Connection, *changes: Change) -> None:
    """Call this in the transaction that makes the changes. If the transaction fails, nothing is announced.

    SQLite cannot notify other processes. So this increases a counter in the file, which each process checks.
    """
    if connection.dialect.name == "postgresql":
        connection.exec_driver_sql(NOTIFY_SQL, (prepare_notifications(connection, changes),))
        return
    announced, _unused = _note_changes(connection, changes)
    before = int(connection.exec_driver_sql("PRAGMA user_version").scalar_one())
    after = (before + 1) % SQLITE_CHANGE_COUNTER_MODULUS
    connection.exec_driver_sql(f"PRAGMA user_version = {after}")
    announced.counters = (announced.counters or (before, after))[0], after


def prepare_notifications(connection: Connection, changes: Iterable[Change]) -> str:
    """To announce these changes in PostgreSQL, run NOTIFY_SQL with the result."""
    schema, notifications = connection.info[PG_SCHEMA_INFO_KEY], []
    announced, new = _note_changes(connection, changes)
    for sent in map(encode_change, new):
        notifications.append((TRANSACTION_NOTIFY_CHANNEL, encode_change_origin(announced.nonce, sent)))
        notifications += [(ORIGIN_NOTIFY_CHANNEL, encode_change_origin(schema, sent)), (CHANGE_NOTIFY_CHANNEL, sent)]
    return msgspec.json.encode(notifications).decode()


def _note_changes(connection: Connection, changes: Iterable[Change]) -> tuple[TransactionChanges, list[Change]]:
    """Returns all announcements of the transaction, and the new ones."""
    distinct = list(dict.fromkeys(changes))
    if len(distinct) > MAX_ANNOUNCED_CHANGES:
        distinct = list(dict.fromkeys(change._replace(name="") for change in distinct))
    announced = announced_changes_of(connection)
    announced.changes += (mark_change(change, announced.nonce) for change in distinct)
    return announced, distinct


def announced_changes_of(connection: Connection) -> TransactionChanges:
    return connection.info.get(_PENDING_CHANGES_INFO_KEY) or collect_announced_changes(connection)


def collect_announced_changes(connection: Connection) -> TransactionChanges:
    """Return an object that collects everything that is announced on this connection from now on."""
    announced = connection.info[_PENDING_CHANGES_INFO_KEY] = TransactionChanges()
    return announced


def encode_change(change: Change) -> str:
    return msgspec.json.encode(change).decode()


def encode_change_origin(origin: str, sent: str) -> str:
    """The payload that names a schema or a nonce. It repeats the change: PostgreSQL drops equal notifications of a transaction."""
    return f"{origin}\n{sent}"


def decode_changes(payloads: Iterable[str]) -> list[Change]:
    """Read the changes from the notifications of PostgreSQL. If this version of ssod cannot read a notification, raises one
    of the exceptions in MSGSPEC_DECODE_ERRORS.
    """
    return [msgspec.json.decode(each, type=Change) for each in payloads]
