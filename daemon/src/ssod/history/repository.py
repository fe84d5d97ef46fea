"""Reads the history in the SSO database, and marks or destroys old versions."""

import hashlib
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from sqlalchemy import ColumnElement, Connection, Table, exists, func, select

from ssod.core.crypto.envelope import cut_key_id
from ssod.core.crypto.old_version import VersionContent, old_version_place, open_old_version
from ssod.core.history import (
    Action,
    Author,
    ChangeRecord,
    EntryKind,
    Version,
    oldest_kept_version,
    summarize_versions,
)
from ssod.core.limits import MAX_HISTORY_VERSIONS
from ssod.core.lost_rows import HINT_DISCARD
from ssod.core.namesakes import ALL_TIMES, END_OF_TIME, Periods, select_own_versions
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.core.value_copies import VersionDigests
from ssod.core.withdrawal_keys import DestroyedVersion, to_key
from ssod.db import schema as t
from ssod.db.applications import parse_application, read_live_application
from ssod.db.bulk import delete_and_return
from ssod.db.clock import read_database_microseconds
from ssod.db.database import Repository
from ssod.db.entries import ENTRY_TABLES, name_column, open_entry, read_entries
from ssod.db.entry_deletion import delete_entries
from ssod.db.history import EntryChange, EntryKey, HistoryWriter, is_in_periods, read_newest_versions, read_periods, record_from_row
from ssod.db.lost_changes import read_found
from ssod.db.pagination import index_scan_read
from ssod.db.records import Application, UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.errors import Rejected, RollbackRefused, VersionConflict

_H, _OLD = t.history.c, t.old_version.c


class Entry(NamedTuple):
    application: str
    kind: EntryKind
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    @property
    def key(self) -> EntryKey:
        return self.application, self.name

    def name_version(self, content: VersionContent) -> DestroyedVersion:
        """What the ledger has if somebody has destroyed this version."""
        return DestroyedVersion(*self.key, content.created_at, content.updated_at, len(content.values))

    def in_table(self, table: Table) -> ColumnElement[bool]:
        return (table.c.application == self.application) & (table.c.kind == self.kind) & (table.c.name == self.name)


class OldDefinition(NamedTuple):
    """An old version of an application, and the grants that were deleted with it."""

    application: Application
    grants: list[UnitCredential]


def open_version(connection: SigningConnection, entry: Entry, version: int, envelope: bytes | None) -> VersionContent | None:
    """None if the version is unreadable. A pruned secret may be stolen, so a version under it could be forged."""
    signer = connection.signer
    if envelope is None or signer.keyring is None or cut_key_id(envelope) not in signer.state.signing_key_ids():
        return None
    try:
        return open_old_version(signer.keyring, old_version_place(*entry, version), envelope)
    except Rejected:
        return None


def read_old_version(connection: SigningConnection, entry: Entry, version: int) -> VersionContent | None:
    envelope = connection.scalar(select(_OLD.envelope).where(entry.in_table(t.old_version), _OLD.version == version))
    return open_version(connection, entry, version, envelope)


def is_destroyed(connection: SigningConnection, entry: Entry, content: VersionContent | None) -> bool:
    """Whether a restore has brought back this old version, which somebody has destroyed."""
    return content is not None and connection.signer.decisions.has_withdrawn(entry.name_version(content), 0)


def read_old_definition(connection: SigningConnection, name: str, version: int) -> OldDefinition | None:
    content = read_old_version(connection, Entry(name, "application", name), version)
    if content is None:
        return None
    grants = [UnitCredential(unit, credential, name, config, field) for unit, credential, config, field in content.grants]
    return OldDefinition(parse_application(content.attributes)._replace(version=version), grants)


def read_current_version(connection: Connection, entry: Entry) -> int | None:
    table = ENTRY_TABLES[entry.kind].table
    version: int | None = connection.scalar(
        select(table.c.version).where(table.c.application == entry.application, name_column(table) == entry.name)
    )
    return version


class HistoryRepository(Repository):
    def read_own_periods(self, application: Application) -> Periods:
        with self._database.read_only_connection() as connection:
            return read_periods(connection, application.name).since(application.created_at)

    def list_versions(self, application: Application, entry: Entry, periods: Periods, only: int | None = None) -> list[Version]:
        """The versions of a configuration or mapping that belong to these periods, newest first.

        With `only`, read the rows of this one version. It is then left out if only the rows of other versions show whose it is,
        and if it is gone, its state may give the wrong reason.
        """

        def is_wanted(table: Table) -> ColumnElement[bool]:
            return entry.in_table(table) if only is None else entry.in_table(table) & (table.c.version == only)

        with self._database.repeatable_read() as connection:  # otherwise, a write between these statements would look like a gap
            current = read_current_version(connection, entry)
            newest = max(current or 0, *read_newest_versions(connection, entry.kind, [entry.key])[entry.key])
            key_ids = connection.signer.state.signing_key_ids()
            stored = connection.execute(select(_OLD.version, _OLD.key_id).where(is_wanted(t.old_version)))
            is_readable = {version: key_id in key_ids for version, key_id in stored}
            oldest = max(
                min(oldest_kept_version(application.history, newest), newest, *is_readable), newest - MAX_HISTORY_VERSIONS, 1
            )
            rows = connection.execute(select(t.history).where(is_wanted(t.history), _H.version >= oldest))
            records = sorted(map(record_from_row, rows), key=lambda each: each.at)
        if only is not None:
            oldest, newest, current = max(oldest, only), min(newest, only), current if current == only else None
        if periods == ALL_TIMES:
            return summarize_versions(records, is_readable, current, range(oldest, newest + 1))
        own = select_own_versions(records, periods)
        foreign = {each.version for each in records} - own
        # A version without any record is from a server without history. It belongs to the application of the version before.
        numbers = [each for each in range(max(oldest, min(own, default=newest + 1)), newest + 1) if each not in foreign]
        return summarize_versions([each for each in records if periods.include(each.at)], is_readable, current, numbers)

    def find_formerly_masked_fields(self, application: str) -> set[str]:
        """The fields that are masked in an old definition."""
        entry = Entry(application, "application", application)
        with self._database.read_only_connection() as connection:
            rows = connection.execute(select(_OLD.version, _OLD.envelope).where(entry.in_table(t.old_version)))
            contents = [open_version(connection, entry, version, envelope) for version, envelope in rows]
        return {field.name for each in contents if each for field in parse_application(each.attributes).fields if field.masked}

    def read_version(self, application: Application, entry: Entry, version: Version) -> VersionContent | None:
        """None if the version is unreadable, or gone by now."""
        with self._database.read_only_connection() as connection:
            if version.state == "current":
                stored = read_entries(connection, entry.kind, entry.application, [entry.name]).get(entry.name)
                if stored is not None and stored.version == version.number:
                    return open_entry(connection.signer, entry.kind, application, stored).content
            content = read_old_version(connection, entry, version.number)
            return None if is_destroyed(connection, entry, content) else content

    def read_digests(self, application: Application, entry: Entry) -> tuple[VersionDigests, VersionDigests]:
        """The digests of the masked values of the entry, and those of NAME.next."""
        with self._database.read_only_connection() as connection:
            own = _read_digests(connection, application, entry, with_namesakes=True)
            if entry.kind != "config":
                return own, VersionDigests({}, 0)
            staged = entry._replace(name=entry.name + PENDING_SUFFIX)
            return own, _read_digests(connection, application, staged, with_namesakes=False)

    def find_former_values(self, application: Application, entry: Entry, values: Mapping[str, str]) -> list[str]:
        """The fields that have had these values in an old version, and another one since."""
        with self._database.read_only_connection() as connection:
            versions = sorted(dict(read_all_versions(connection, application, entry)).items())
        own = [each.values for _number, each in versions if each and each.created_at == application.created_at]
        past = {field: [each[field] for each in own if field in each] for field in values}
        return sorted(field for field, value in values.items() if value in past[field] and value != past[field][-1])

    def list_changes(self, application: str | None, periods: Periods, until: int, limit: int) -> list[ChangeRecord]:
        """Up to `limit` changes in these periods and not after `until`, newest first."""
        since = min((first for first, _unused in periods.spans), default=END_OF_TIME)
        query = select(t.history).where(_H.at.between(since, until), is_in_periods(periods)).order_by(_H.at.desc()).limit(limit)
        with index_scan_read(self._database) as connection:
            rows = connection.execute(query if application is None else query.filter_by(application=application))
            return list(map(record_from_row, rows))

    def list_deleted_configs(self, application: str, periods: Periods) -> list[str]:
        """The configurations that were deleted in these periods, and still have an old version."""
        is_live = exists().where(t.config.c.application == application, t.config.c.name == _OLD.name)
        is_recent = exists().where(_H.application == application, _H.kind == "config", _H.name == _OLD.name, is_in_periods(periods))
        query = select(_OLD.name).filter_by(application=application, kind="config").where(~is_live, is_recent).distinct()
        return sorted(row.name for row in self._database.fetch_all(query))

    def require_nothing_kept(self, entry: Entry) -> None:
        """Raises RollbackRefused if a repair has kept a lost row of this entry. A `destroy` would miss its values."""
        row = RowId(entry.kind, entry.key)
        with self._database.read_only_connection() as connection:
            losses = read_found(connection, ENTRY_TABLES[entry.kind], [row])[row].losses
        if any(each.state.row is not None for each in losses):
            raise RollbackRefused(f"a repair has kept a version of {entry} that its history does not show", next_step=HINT_DISCARD)

    def mark_old_versions(self, entry: Entry, action: Action, versions: Collection[int], author: Author) -> None:
        """Record that old versions are deleted, or undeleted. Leaves out those that are not stored."""
        with self._database.write_transaction() as connection:
            stored = connection.scalars(select(_OLD.version).where(entry.in_table(t.old_version), _OLD.version.in_(versions))).all()
            read_live_application(connection, entry.application)  # it may be deleted by now
            _record_for_old_versions(connection, entry, action, stored, author)

    def destroy(self, entry: Entry, versions: Collection[int], author: Author, *, include_current: bool) -> list[int]:
        """Remove these versions for good, and return those that were stored. Raises VersionConflict if one of them is the current
        version, unless `include_current` allows to delete the entry.
        """
        with self._database.write_transaction() as connection:
            application, current = read_live_application(connection, entry.application), read_current_version(connection, entry)
            if current in versions and not include_current:
                raise VersionConflict(f"{entry} was undeleted meanwhile", next_step="look at its history")
            _withdraw_versions(connection, application, entry, versions)
            destroyed = destroy_versions(connection, application, entry, versions, author)
            _withdraw_entry_if_empty(connection, application, entry)
            return destroyed


def _withdraw_versions(connection: SigningConnection, application: Application, entry: Entry, versions: Collection[int]) -> None:
    """Tell the ledger, so that the local copies erase these versions too, and no restore brings them back."""
    signer = connection.signer
    signer.use_database_clock(read_database_microseconds(connection) / 1_000_000)
    destroyed, kept = set[str](), set[str]()
    for number, content in read_all_versions(connection, application, entry):
        if content is not None:
            (destroyed if number in versions else kept).add(to_key(entry.name_version(content)))
    # The time must not be before the generation, even if a clock has gone back.
    changed_at = connection.scalar(select(func.max(_H.at + 0)).where(entry.in_table(t.history))) or 0
    signer.withdraw(destroyed - kept, max(changed_at, signer.decisions.generation))


def _withdraw_entry_if_empty(connection: SigningConnection, application: Application, entry: Entry) -> None:
    """A dump may have versions that had left the history before somebody destroyed the others."""
    row = RowId(entry.kind, entry.key)
    if next(read_all_versions(connection, application, entry), None) is None:
        deletion = read_found(connection, ENTRY_TABLES[entry.kind], [row])[row].stored
        if deletion is not None:
            connection.signer.destroy_entry(DestroyedVersion(*entry.key, application.created_at), deletion.stamp)


def destroy_versions(
    connection: SigningConnection, application: Application, entry: Entry, versions: Collection[int], author: Author
) -> list[int]:
    """Returns those that were stored. If one is the current version, this deletes the entry."""
    deleted = []
    if (current := read_current_version(connection, entry)) in versions:
        deleted = list(delete_entries(connection, entry.kind, application, {entry.name: current}, author).values())
    removed = delete_and_return(connection, [_OLD.version], entry.in_table(t.old_version), _OLD.version.in_([*versions, *deleted]))
    destroyed = sorted({*(row.version for row in removed), *deleted})
    _record_for_old_versions(connection, entry, "destroy", destroyed, author)
    return destroyed


def _record_for_old_versions(
    connection: SigningConnection, entry: Entry, action: Action, versions: Collection[int], author: Author
) -> None:
    history = HistoryWriter(connection, author)
    for each in versions:
        history.add_record(entry.application, entry.kind, EntryChange(name=entry.name, action=action), each)
    history.rows.send(connection)


def read_old_versions(connection: SigningConnection, entry: Entry) -> Iterator[tuple[int, VersionContent | None]]:
    """One at a time, because each may be large."""
    for number in connection.scalars(select(_OLD.version).where(entry.in_table(t.old_version))).all():
        yield number, read_old_version(connection, entry, number)


def read_all_versions(
    connection: SigningConnection, application: Application, entry: Entry
) -> Iterator[tuple[int, VersionContent | None]]:
    yield from read_old_versions(connection, entry)
    for stored in read_entries(connection, entry.kind, entry.application, [entry.name]).values():
        yield stored.version, open_entry(connection.signer, entry.kind, application, stored).archived


def _read_digests(connection: SigningConnection, application: Application, entry: Entry, *, with_namesakes: bool) -> VersionDigests:
    public = {field.name for field in application.fields if not field.masked}
    by_version = {
        number: frozenset(
            hashlib.sha256(value.encode()).digest() for field, value in content.values.items() if value and field not in public
        )
        for number, content in read_all_versions(connection, application, entry)
        if content is not None and (with_namesakes or content.created_at == application.created_at)
    }
    live = read_entries(connection, entry.kind, entry.application, [entry.name])
    return VersionDigests(by_version, live[entry.name].version if live else 0)
