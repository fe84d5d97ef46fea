"""Records changes in the history, in the transaction that makes them. Every write of an application, a configuration or a mapping
gets its version number here. The transaction must have locked the environment, or otherwise be the only one to change the entry.
"""

import copy
import itertools
import os
import re
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from sqlalchemy import ColumnElement, Connection, Row, false, or_, select, text

from ssod.core.clock_watch import next_history_time
from ssod.core.crypto.old_version import VersionContent, old_version_place, seal_old_version
from ssod.core.history import (
    Action,
    Author,
    ChangeRecord,
    EntryKind,
    Origin,
    limits_for,
    number_of_current_version,
    oldest_kept_version,
)
from ssod.core.namesakes import BEGINNING_ACTIONS, END_OF_TIME, Periods, find_periods
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.bulk import WANTED_PAIRS_SQL, encode_pairs
from ssod.db.clock import SQL_NOW_SECONDS, read_database_microseconds
from ssod.db.records import Application
from ssod.db.row_changes import RowChanges
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowOrigin
from ssod.errors import VersionConflict

# An application, and the name of one of its entries.
EntryKey = tuple[str, str]

_FIELD_SEPARATOR = "\n"
# A removed field has this prefix in a record. People cannot choose such names.
_REMOVED_PREFIX = "-"
# The origin of a record is stored as its first field, so that earlier releases can use the same table. No field has such a name.
_ORIGIN = "(written back: version {} of {})"
_ORIGIN_PATTERN = re.compile(r"\(written back: version ([0-9]{1,10}) of ([0-9]{1,17})\)")
IS_WRITTEN_BACK = t.history.c.fields.startswith(_ORIGIN.partition("{")[0])
# Like `ChangeRecord.follows_loss`.
FOLLOWS_LOSS = IS_WRITTEN_BACK | t.history.c.replaced.between(1, t.history.c.version - 2)
# After the limits were lowered, each entry may have many versions too much. A transaction removes about this many of them at most,
# and leaves the others to the master (history/expiry.py).
MAX_TRIMMED_VERSIONS = 10_000

NEWEST_TIME_SQL = "SELECT coalesce(max(at), 0) FROM history"


class NewestVersions(NamedTuple):
    """The highest number in the record of changes, and among the old versions. 0 if there is none."""

    recorded: int
    kept: int


class EntryChange(NamedTuple):
    """`current` is the stored version that the change replaces, or 0. `content` is its content, or None if that is unreadable.
    `removed` are those of the `fields` that lose their value. The new version gets at least the number `lowest`.
    """

    name: str
    action: Action
    current: int = 0
    content: VersionContent | None = None
    fields: Sequence[str] = ()
    removed: Sequence[str] = ()
    restored: int | None = None
    lowest: int = 0


def write_action(current: int, restored: int | None, *, undelete: bool = False) -> Action:
    return "undelete" if undelete else "rollback" if restored else "change" if current else "create"


def newest_versions_sql(dialect: str, kind: EntryKind) -> str:
    """Like WANTED_PAIRS_SQL, with the NewestVersions of each key. It searches once in the primary key, however
    many versions an entry has had. The OFFSET keeps PostgreSQL from repeating that for each row that is joined to the result.
    """
    newest = f"application = wanted.application AND kind = '{kind}' AND name = wanted.name ORDER BY version DESC LIMIT 1"
    return f"""
        SELECT application, name, (SELECT version FROM history WHERE {newest}) AS recorded,
          (SELECT version FROM old_version WHERE {newest}) AS kept
        FROM ({WANTED_PAIRS_SQL[dialect]}) AS wanted {"OFFSET 0" if dialect == "postgresql" else ""}
    """  # noqa: S608  constants


def read_newest_versions(connection: Connection, kind: EntryKind, keys: Iterable[EntryKey]) -> dict[EntryKey, NewestVersions]:
    rows = connection.execute(text(newest_versions_sql(connection.dialect.name, kind)), {"keys": encode_pairs(keys)})
    return {(application, name): NewestVersions(recorded or 0, kept or 0) for application, name, recorded, kept in rows}


def choose_history_time(connection: SigningConnection, newest: int, clock: float) -> int:
    """The time for a change that is made now. It is after the `newest` change, even if the database's `clock` has gone back.
    From now on, the signer uses that clock too.
    """
    connection.signer.use_database_clock(clock)
    now = read_database_microseconds(connection) if connection.dialect.name == "sqlite" else int(clock * 1_000_000)
    host = connection.signer.state.host
    return next_history_time(now, int(host.earliest_database_time * 1_000_000), newest, is_paused=host.is_expiry_paused)


def read_next_history_time(connection: SigningConnection) -> int:
    sql = f"SELECT ({NEWEST_TIME_SQL}), {SQL_NOW_SECONDS[connection.dialect.name].name}"
    newest, clock = connection.exec_driver_sql(sql).one()
    return choose_history_time(connection, newest, clock)


def read_periods(connection: Connection, application: str, time: int = END_OF_TIME) -> Periods:
    """See `find_periods`."""
    definitions = select(t.history).filter_by(application=application, kind="application", name=application)
    rows = connection.execute(definitions.where(t.history.c.action.in_(BEGINNING_ACTIONS)).order_by(t.history.c.version))
    return find_periods(list(map(record_from_row, rows)), time)


def is_in_periods(periods: Periods) -> ColumnElement[bool]:
    # `+ 0` makes the database choose its index by the other conditions.
    return or_(false(), *((t.history.c.at + 0).between(*each) for each in periods.spans))


def delete_old_versions(rows: RowChanges, application: str, kind: EntryKind, name: str, first: int, last: int) -> None:
    rows.delete(t.old_version, {"application": application, "kind": kind, "name": name, "version_from": first, "version_to": last})


def record_to_row(record: ChangeRecord) -> dict[str, Any]:
    row = record._asdict()
    removed, origin = row.pop("removed"), row.pop("origin")
    names = [_REMOVED_PREFIX + each if each in removed else each for each in record.fields]
    row["fields"] = _FIELD_SEPARATOR.join(names if origin is None else [_ORIGIN.format(*origin), *names])
    return row


def split_fields(stored: str) -> list[str]:
    """The names in the column `fields`. Removed ones keep their prefix."""
    return stored.split(_FIELD_SEPARATOR) if stored else []


def record_from_row(row: Row[Any]) -> ChangeRecord:
    names = split_fields(row.fields)
    if origin := _ORIGIN_PATTERN.match(row.fields or ""):
        del names[0]
    return ChangeRecord(
        **{name: getattr(row, name) for name in ChangeRecord._fields if name not in {"fields", "removed", "origin"}},
        fields=tuple(each.removeprefix(_REMOVED_PREFIX) for each in names),
        removed=tuple(each.removeprefix(_REMOVED_PREFIX) for each in names if each.startswith(_REMOVED_PREFIX)),
        origin=origin and Origin(*map(int, origin.groups())),
    )


class HistoryWriter:
    """Adds records and old versions to `rows`. Add the change itself to them too, and then send them.

    Create it after the lock. `first_time` is the result of `read_next_history_time`, and `batch_size` the number of entries.
    """

    def __init__(
        self, connection: SigningConnection, author: Author, first_time: int | None = None, *, batch_size: int = 1
    ) -> None:
        self.connection = connection
        self.rows = RowChanges()
        self.last_time = 0
        self._author = author
        self._max_trimmed = max(1, MAX_TRIMMED_VERSIONS // max(1, batch_size))
        # Each record gets its own time, so that the times give the order of all changes.
        self._times = itertools.count(read_next_history_time(connection) if first_time is None else first_time)

    def with_author(self, author: Author) -> "HistoryWriter":
        """A writer with the same rows and times."""
        if author == self._author:
            return self
        other = copy.copy(self)
        other._author = author
        return other

    def next_time(self) -> int:
        self.last_time = next(self._times)
        return self.last_time

    def record(
        self, application: Application, kind: EntryKind, change: EntryChange, newest: NewestVersions, *, trim: bool = True
    ) -> int:
        """Record a change, and keep the version that it replaces. Returns the number of the new or deleted version. Without `trim`,
        versions beyond the limits stay until the next change, or until the master removes them.
        """
        entry = application.name, kind, change.name
        row = RowId(kind, (application.name,) if kind == "application" else (application.name, change.name))
        is_cached = kind != "mapping" or application.flags.credential_cache
        self.connection.signer.set_origin(row, RowOrigin(self._author, application.created_at, is_cached))
        replaced = change.current and number_of_current_version(change.current, *newest)
        number = _number_after(application.name, kind, change, replaced, newest)
        oldest = oldest_kept_version(limits_for(kind, application.history), number, 0 if change.action == "delete" else None)
        if trim and newest.kept and oldest > 1:
            delete_old_versions(self.rows, *entry, min(oldest, newest.kept + 1) - self._max_trimmed, oldest - 1)
        if newest.kept == number:  # an undelete makes it the current version again
            delete_old_versions(self.rows, *entry, number, number)
        if replaced >= oldest:
            self._keep_old_version(*entry, replaced, change.content)
        self.add_record(application.name, kind, change, number, replaced)
        return number

    def add_record(self, application: str, kind: EntryKind, change: EntryChange, version: int, replaced: int | None = None) -> None:
        """Use this for a change that makes no version, such as a `destroy`."""
        record = ChangeRecord(
            application=application,
            kind=kind,
            name=change.name,
            version=version,
            at=self.next_time(),
            action=change.action,
            replaced=replaced,
            restored=change.restored,
            caller=self._author.caller,
            server=self._author.server,
            fields=tuple(change.fields),
            removed=tuple(change.removed),
            origin=self._author.origin,
        )
        self.rows.insert(t.history, record_to_row(record))

    def _keep_old_version(self, application: str, kind: EntryKind, name: str, version: int, content: VersionContent | None) -> None:
        keyring, key_id, sealed = self.connection.signer.keyring, None, None
        if keyring is not None and content is not None:
            key_id = keyring.current.id
            sealed = seal_old_version(keyring, old_version_place(application, kind, name, version), content, os.urandom)
        row = {"application": application, "kind": kind, "name": name, "version": version, "key_id": key_id, "envelope": sealed}
        self.rows.insert(t.old_version, row)


def _number_after(application: str, kind: EntryKind, change: EntryChange, replaced: int, newest: NewestVersions) -> int:
    if change.action == "delete":
        return replaced
    if change.action != "undelete" or kind == "application":
        return max(max(replaced, *newest) + 1, change.lowest)
    if change.current or not change.restored == newest.kept >= newest.recorded:
        raise VersionConflict(f"{application}/{change.name} was changed meanwhile", next_step="look at its history")
    return newest.kept
