"""Reads the history in the SSO database, and marks or destroys old versions."""

import hashlib
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from sqlalchemy import ColumnElement, Connection, Table, exists, select

from ssod.applications.repository import read_live_application
from ssod.core.crypto.envelope import ENVELOPE_HEADER_BYTES
from ssod.core.crypto.old_version import VersionContent, old_version_place, open_old_version
from ssod.core.history import (
    Action,
    Author,
    ChangeRecord,
    EntryKind,
    Version,
    first_version_since,
    oldest_kept_version,
    summarize_versions,
)
from ssod.core.limits import MAX_HISTORY_VERSIONS
from ssod.db import schema as t
from ssod.db.applications import parse_application
from ssod.db.bulk import delete_and_return
from ssod.db.database import Repository
from ssod.db.entries import ENTRY_TABLES, content_of_entry, name_column, read_entries
from ssod.db.environment import lock_environment
from ssod.db.history import FIELD_SEPARATOR, HistoryWriter, read_newest_versions
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import Application, UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.errors import Rejected, VersionConflict

_H, _OLD = t.history.c, t.old_version.c


class Entry(NamedTuple):
    application: str
    kind: EntryKind
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    def in_table(self, table: Table) -> ColumnElement[bool]:
        return (table.c.application == self.application) & (table.c.kind == self.kind) & (table.c.name == self.name)


class OldDefinition(NamedTuple):
    """An old version of an application, and the grants that were deleted with it."""

    application: Application
    grants: list[UnitCredential]


def record_from_row(row: Any) -> ChangeRecord:
    return ChangeRecord._make((*row[: len(ChangeRecord._fields) - 1], tuple(filter(None, row.fields.split(FIELD_SEPARATOR)))))


def open_version(connection: SigningConnection, entry: Entry, version: int, envelope: bytes | None) -> VersionContent | None:
    """None if the version is unreadable. A pruned secret may be stolen, so a version under it could be forged."""
    signer = connection.signer
    if envelope is None or signer.keyring is None or envelope[1:ENVELOPE_HEADER_BYTES] not in signer.state.signing_key_ids():
        return None
    try:
        return open_old_version(signer.keyring, old_version_place(*entry, version), envelope)
    except Rejected:
        return None


def read_old_version(connection: SigningConnection, entry: Entry, version: int) -> VersionContent | None:
    envelope = connection.scalar(select(_OLD.envelope).where(entry.in_table(t.old_version), _OLD.version == version))
    return open_version(connection, entry, version, envelope)


def read_old_definition(connection: SigningConnection, name: str, version: int) -> OldDefinition | None:
    content = read_old_version(connection, Entry(name, "application", name), version)
    if content is None:
        return None
    grants = [UnitCredential(unit, credential, name, config, field) for unit, credential, config, field in content.grants]
    return OldDefinition(parse_application(content.attributes)._replace(version=version), grants)


def _read_current_version(connection: Connection, entry: Entry) -> int | None:
    table = ENTRY_TABLES[entry.kind].table
    return connection.scalar(
        select(table.c.version).where(table.c.application == entry.application, name_column(table) == entry.name)
    )


class HistoryRepository(Repository):
    def list_versions(self, application: Application, entry: Entry, since: int) -> list[Version]:
        """The versions of a configuration or mapping, newest first. Leaves out those that were replaced before the time `since`."""
        with self._database.repeatable_read() as connection:  # otherwise, a write between these statements would look like a gap
            current = _read_current_version(connection, entry)
            newest = max(current or 0, *read_newest_versions(connection, entry.application, entry.kind, [entry.name])[entry.name])
            key_ids = connection.signer.state.signing_key_ids()
            stored = connection.execute(select(_OLD.version, _OLD.key_id).where(entry.in_table(t.old_version)))
            is_readable = {version: key_id in key_ids for version, key_id in stored}
            oldest = max(
                min(oldest_kept_version(application.history, newest), newest, *is_readable), newest - MAX_HISTORY_VERSIONS, 1
            )
            rows = connection.execute(select(t.history).where(entry.in_table(t.history), _H.version >= oldest))
            records = sorted(map(record_from_row, rows), key=lambda each: each.at)
        if since:
            oldest = max(oldest, first_version_since(records, since, newest + 1))
        return summarize_versions(records, is_readable, current, range(oldest, newest + 1))

    def read_version(self, application: Application, entry: Entry, version: Version) -> VersionContent | None:
        """None if the version is unreadable, or gone by now."""
        with self._database.read_only_connection() as connection:
            if version.state == "current":
                stored = read_entries(connection, entry.kind, entry.application, [entry.name]).get(entry.name)
                if stored is not None and stored.version == version.number:
                    return content_of_entry(connection, entry.kind, application, stored)
            return read_old_version(connection, entry, version.number)

    def find_same_values(
        self, application: Application, entry: Entry, versions: Collection[int], public: Collection[str]
    ) -> list[int]:
        """The other versions that have a value of these versions. Leaves out the fields in `public`."""
        with self._database.read_only_connection() as connection:
            hashes = {
                number: {
                    hashlib.sha256(value.encode()).digest()
                    for field, value in content.values.items()
                    if value and field not in public
                }
                for number, content in _read_all_versions(connection, application, entry)
                if content is not None
            }
        wanted = set[bytes]().union(*(hashes.get(number, ()) for number in versions))
        return sorted(number for number, each in hashes.items() if number not in versions and each & wanted)

    def list_changes(self, application: str | None, since: int, until: int, limit: int) -> list[ChangeRecord]:
        """Up to `limit` changes between these times, newest first."""
        query = select(t.history).where(_H.at.between(since, until)).order_by(_H.at.desc()).limit(limit)
        with index_scan_transaction(self._database) as connection:
            rows = connection.execute(query if application is None else query.filter_by(application=application))
            return list(map(record_from_row, rows))

    def list_deleted_configs(self, application: str, since: int) -> list[str]:
        """The configurations that were deleted from the time `since` on, and still have an old version."""
        is_live = exists().where(t.config.c.application == application, t.config.c.name == _OLD.name)
        is_recent = exists().where(_H.application == application, _H.kind == "config", _H.name == _OLD.name, _H.at + 0 >= since)
        query = select(_OLD.name).filter_by(application=application, kind="config").where(~is_live, is_recent).distinct()
        return sorted(row.name for row in self._database.fetch_all(query))

    def mark_old_versions(self, entry: Entry, action: Action, versions: Collection[int], author: Author) -> None:
        """Record that old versions are deleted, or undeleted. Leaves out those that are not stored."""
        with self._database.transaction() as connection:
            lock_environment(connection)
            stored = connection.scalars(select(_OLD.version).where(entry.in_table(t.old_version), _OLD.version.in_(versions))).all()
            history = HistoryWriter(connection, read_live_application(connection, entry.application), author)
            history.record_for_old_versions(entry.kind, entry.name, action, stored)

    def destroy(self, entry: Entry, versions: Collection[int], author: Author, *, include_current: bool) -> list[int]:
        """Remove these versions for good, and return those that were stored. Raises VersionConflict if one of them is the current
        version, unless `include_current` allows to delete the entry.
        """
        with self._database.transaction() as connection:
            lock_environment(connection)
            history = HistoryWriter(connection, read_live_application(connection, entry.application), author)
            live = read_entries(connection, entry.kind, entry.application, [entry.name], lock=True)
            deleted = []
            if live and live[entry.name].version in versions:
                if not include_current:
                    raise VersionConflict(f"{entry} was undeleted meanwhile", next_step="look at its history")
                deleted = history.delete_entries(entry.kind, live)
            wanted = _OLD.version.in_([*versions, *deleted])
            removed = delete_and_return(connection, [_OLD.version], entry.in_table(t.old_version), wanted)
            destroyed = sorted({*(row.version for row in removed), *deleted})
            history.record_for_old_versions(entry.kind, entry.name, "destroy", destroyed)
            return destroyed


def _read_all_versions(
    connection: SigningConnection, application: Application, entry: Entry
) -> Iterator[tuple[int, VersionContent | None]]:
    """One at a time, because each may be large."""
    for number in connection.scalars(select(_OLD.version).where(entry.in_table(t.old_version))).all():
        yield number, read_old_version(connection, entry, number)
    for stored in read_entries(connection, entry.kind, entry.application, [entry.name]).values():
        yield stored.version, content_of_entry(connection, entry.kind, application, stored)
