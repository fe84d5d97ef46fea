"""Records changes in the history, in the transaction that makes them. Every write of an application, a configuration or a mapping
gets its version number here. The transaction must have locked the environment, or otherwise be the only one to change the entry.
"""

import itertools
import os
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec
from sqlalchemy import Connection, bindparam, delete, func, select, text

from ssod.core.clock_watch import next_history_time
from ssod.core.crypto.old_version import VersionContent, old_version_place, seal_old_version
from ssod.core.history import Action, Author, EntryKind, limits_for, number_of_current_version, oldest_kept_version
from ssod.db import schema as t
from ssod.db.bulk import insert_rows
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import SQL_NOW_SECONDS, read_database_microseconds
from ssod.db.entries import StoredEntry, content_of_entry, delete_entry_rows
from ssod.db.records import Application
from ssod.db.signing.connection import SigningConnection
from ssod.errors import VersionConflict

FIELD_SEPARATOR = "\n"

# One search in the primary key for each name, however many versions an entry has had.
_NEWEST = (
    "SELECT version FROM {} WHERE application = :application AND kind = :kind AND name = n.value ORDER BY version DESC LIMIT 1"
)
_NEWEST_VERSIONS_SQL = {
    dialect: text(f"SELECT n.value, ({_NEWEST.format('history')}), ({_NEWEST.format('old_version')}) FROM {names} AS n")  # noqa: S608  constants
    for dialect, names in (("postgresql", "json_array_elements_text(CAST(:names AS json))"), ("sqlite", "json_each(:names)"))
}
_NEWEST_TIME = select(func.coalesce(func.max(t.history.c.at), 0))
_OLD = t.old_version.c
_DELETE_OLD_VERSIONS = delete(t.old_version).where(
    _OLD.application == bindparam("of_application"),
    _OLD.kind == bindparam("of_kind"),
    _OLD.name == bindparam("of_name"),
    _OLD.version.between(bindparam("first"), bindparam("last")),
)


class NewestVersions(NamedTuple):
    """The highest number in the record of changes, and among the old versions. 0 if there is none."""

    recorded: int
    kept: int


class EntryChange(NamedTuple):
    """`current` is the stored version that the change replaces, or 0. `content` is its content, or None if that is unreadable."""

    name: str
    action: Action
    current: int = 0
    content: VersionContent | None = None
    fields: Sequence[str] = ()
    restored: int | None = None


def write_action(current: int, restored: int | None, *, undelete: bool = False) -> Action:
    return "undelete" if undelete else "rollback" if restored else "change" if current else "create"


def read_newest_versions(
    connection: Connection, application: str, kind: EntryKind, names: Collection[str]
) -> dict[str, NewestVersions]:
    parameters = {"application": application, "kind": kind, "names": msgspec.json.encode(list(names)).decode()}
    rows = connection.execute(_NEWEST_VERSIONS_SQL[connection.dialect.name], parameters)
    return {name: NewestVersions(recorded or 0, kept or 0) for name, recorded, kept in rows}


def read_next_history_time(connection: SigningConnection) -> int:
    """The time for a change that is made now. It is after all earlier changes, even if the database's clock has gone back."""
    if connection.dialect.name == "sqlite":
        newest, clock = connection.execute(_NEWEST_TIME).scalar_one(), read_database_microseconds(connection)
    else:
        newest, seconds = connection.execute(select(_NEWEST_TIME.scalar_subquery(), SQL_NOW_SECONDS["postgresql"])).one()
        clock = int(seconds * 1_000_000)
    host = connection.signer.state.host
    return next_history_time(clock, int(host.earliest_database_time * 1_000_000), newest, is_paused=host.is_expiry_paused)


def delete_old_versions(connection: Connection, ranges: Sequence[tuple[str, EntryKind, str, int, int]]) -> None:
    """Each range is an application, a kind, a name, and the first and the last version."""
    if ranges:
        keys = ("of_application", "of_kind", "of_name", "first", "last")
        connection.execute(_DELETE_OLD_VERSIONS, [dict(zip(keys, each, strict=True)) for each in ranges])


class HistoryWriter:
    """Create one for each application in a transaction. Do that after the lock, because it reads the clock."""

    def __init__(self, connection: SigningConnection, application: Application, author: Author) -> None:
        self.connection = connection
        self.application = application
        self._author = author
        # Each record gets its own time, so that the times give the order of all changes.
        self._times = itertools.count(read_next_history_time(connection))

    def record(self, kind: EntryKind, changes: Sequence[EntryChange], *, trim: bool = True) -> list[int]:
        """Record the changes, and keep the versions that they replace. Returns the number of each new or deleted version. Without
        `trim`, versions beyond the limits stay until the next change, or until the master removes them.
        """
        if not changes:
            return []
        application, limits = self.application.name, limits_for(kind, self.application.history)
        newest = read_newest_versions(self.connection, application, kind, [each.name for each in changes])
        records, old_versions, obsolete, numbers = [], [], [], []
        for change in changes:
            known = newest[change.name]
            replaced = change.current and number_of_current_version(change.current, *known)
            number = self._number_after(kind, change, replaced, known)
            oldest = oldest_kept_version(limits, number, 0 if change.action == "delete" else None)
            if replaced >= oldest:
                old_versions.append(self._old_version_row(kind, change, replaced))
            if trim and known.kept and oldest > 1:
                obsolete.append((application, kind, change.name, 1, oldest - 1))
            if known.kept == number:  # an undelete makes it the current version again
                obsolete.append((application, kind, change.name, number, number))
            records.append(self._record_row(kind, change, number, replaced))
            numbers.append(number)
        delete_old_versions(self.connection, obsolete)
        insert_rows(self.connection, t.old_version, old_versions)
        insert_rows(self.connection, t.history, records)
        return numbers

    def record_for_old_versions(self, kind: EntryKind, name: str, action: Action, versions: Collection[int]) -> None:
        insert_rows(
            self.connection, t.history, [self._record_row(kind, EntryChange(name, action), each, None) for each in versions]
        )

    def replacing(self, kind: EntryKind, name: str, action: Action, entry: StoredEntry, fields: Sequence[str] = ()) -> EntryChange:
        return EntryChange(name, action, entry.version, content_of_entry(self.connection, kind, self.application, entry), fields)

    def delete_entries(self, kind: EntryKind, entries: Mapping[str, StoredEntry]) -> list[int]:
        """Move configurations or mappings into the history, and return their versions."""
        if not entries:
            return []
        numbers = self.record(kind, [self.replacing(kind, name, "delete", entry) for name, entry in entries.items()])
        delete_entry_rows(self.connection, kind, self.application.name, entries)
        announce_changes(self.connection, *(Change(kind, self.application.name, name) for name in entries))
        return numbers

    def _number_after(self, kind: EntryKind, change: EntryChange, replaced: int, known: NewestVersions) -> int:
        if change.action == "delete":
            return replaced
        if change.action != "undelete" or kind == "application":
            return max(replaced, *known) + 1
        if change.current or not change.restored == known.kept >= known.recorded:
            raise VersionConflict(f"{self.application.name}/{change.name} was changed meanwhile", next_step="look at its history")
        return known.kept

    def _old_version_row(self, kind: EntryKind, change: EntryChange, version: int) -> dict[str, Any]:
        keyring, key = self.connection.signer.keyring, (self.application.name, kind, change.name, version)
        row = dict(zip(("application", "kind", "name", "version"), key, strict=True))
        if keyring is None or change.content is None:
            return row | {"key_id": None, "envelope": None}
        sealed = seal_old_version(keyring, old_version_place(*key), change.content, os.urandom)
        return row | {"key_id": keyring.current.id, "envelope": sealed}

    def _record_row(self, kind: EntryKind, change: EntryChange, version: int, replaced: int | None) -> dict[str, Any]:
        return {
            "application": self.application.name,
            "kind": kind,
            "name": change.name,
            "version": version,
            "at": next(self._times),
            "action": change.action,
            "replaced": replaced,
            "restored": change.restored,
            "caller": self._author.caller,
            "server": self._author.server,
            "fields": FIELD_SEPARATOR.join(change.fields),
        }
