"""Deletes configurations and mappings, or some of their fields, and keeps the old versions in the history."""

from collections.abc import Collection, Mapping

from ssod.core.history import Author, EntryKind
from ssod.core.rights import RowId
from ssod.db.changes import Change
from ssod.db.config_notes import note_columns, read_current_notes
from ssod.db.entries import (
    ENTRY_TABLES,
    StoredEntry,
    open_entry,
    value_table,
)
from ssod.db.history import EntryChange, HistoryWriter
from ssod.db.records import Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.write_basis import WriteBasis, read_write_basis


def delete_entries(
    connection: SigningConnection, kind: EntryKind, application: Application, versions: Mapping[str, int | None], author: Author
) -> dict[str, int]:
    """Move entries into the history, and return their versions by name. Leaves out an entry that does not exist, or is not at its
    version in `versions`. There, None means any.
    """
    table = ENTRY_TABLES[kind]
    history, basis = _begin(connection, kind, application, versions, author)
    numbers = {}
    for (_unused, name), stored in basis.entries.items():
        if versions[name] in (None, stored.version):
            content = open_entry(connection.signer, kind, application, stored).archived
            change = EntryChange(name=name, action="delete", current=stored.version, content=content)
            numbers[name] = history.record(application, kind, change, basis.newest[application.name, name])
            for each in (value_table(kind), table.table):
                history.rows.delete(each, _key_of(kind, stored))
            connection.signer.delete(table, stored.row)
            history.rows.announce(Change(kind, application.name, name))
    history.rows.send(connection)
    return numbers


def delete_fields(
    connection: SigningConnection,
    kind: EntryKind,
    application: Application,
    names: Collection[str],
    fields: Collection[str],
    author: Author,
) -> None:
    """Each entry that has one of these fields gets a new version. In a repair, it keeps its stamp, so a lost change wins."""
    table, signer = ENTRY_TABLES[kind], connection.signer
    history, basis = _begin(connection, kind, application, names, author)
    for (_unused, name), stored in basis.entries.items():
        if stored.envelopes.keys().isdisjoint(fields):
            continue
        opened, counted = open_entry(signer, kind, application, stored), signer.omit_removed_fields(table, *stored)
        kept = {field: each for field, each in counted.items() if field not in fields}
        removed = sorted(stored.envelopes.keys() - kept.keys())
        change = EntryChange(
            name=name, action="change", current=stored.version, content=opened.archived, fields=removed, removed=removed
        )
        # A rollback of the application may need the oldest version next.
        version = history.record(application, kind, change, basis.newest[application.name, name], trim=False)
        row = {column: stored.row[column] for column in table.column_names} | {"version": version}
        if kind == "config":
            row |= note_columns(read_current_notes(connection, stored.row).only(kept), version)
        if not opened.is_rejected:
            if signer.is_copying:
                signer.copy_rows({RowId(kind, (application.name, name)): signer.read_stamp(table, row)})
            row = signer.sign(table, row, stored.row, kept, opened.plaintexts, is_partial=True)
        history.rows.put(table.table, row)
        for each in removed:
            history.rows.delete(value_table(kind), _key_of(kind, stored) | {"field": each})
        history.rows.announce(Change(kind, application.name, name))
    history.rows.send(connection)


def _begin(
    connection: SigningConnection, kind: EntryKind, application: Application, names: Collection[str], author: Author
) -> tuple[HistoryWriter, WriteBasis]:
    basis = read_write_basis(connection, kind, [(application.name, name) for name in names])
    return HistoryWriter(connection, author, basis.next_history_time, batch_size=len(names)), basis


def _key_of(kind: EntryKind, stored: StoredEntry) -> dict[str, str]:
    return {name: stored.row[name] for name in ENTRY_TABLES[kind].key_columns}
