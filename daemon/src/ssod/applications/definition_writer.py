"""Writes definitions of applications together with their history. The transaction must have locked the environment.

Each function sends a constant number of statements.
"""

from collections.abc import Collection, Sequence

from sqlalchemy import select, text

from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import Author
from ssod.db import schema as t
from ssod.db.applications import application_from_row, application_to_row
from ssod.db.bulk import WANTED_PAIRS_SQL, encode_pairs
from ssod.db.changes import APPLICATION_CHANGE_KINDS, Change
from ssod.db.grant_writer import add_grant_deletion
from ssod.db.history import EntryChange, HistoryWriter, NewestVersions, read_newest_versions
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, UNIT_GRANTS, Columns


def changed_properties(before: Application | None, after: Application) -> list[str]:
    names = ("description", "contact", "enabled", "type", "administrators", "users", "fields", "flags", "history")
    return [name for name in names if before is not None and getattr(before, name) != getattr(after, name)]


def _read_newest(connection: SigningConnection, names: Collection[str]) -> dict[str, NewestVersions]:
    return {
        name: each
        for (name, _unused), each in read_newest_versions(connection, "application", zip(names, names, strict=True)).items()
    }


def add_definition(history: HistoryWriter, application: Application, old: Columns | None) -> None:
    """Add the row of this version to the rows of `history`. `old` is the row that it replaces."""
    row = history.connection.signer.sign(APPLICATIONS, application_to_row(application, application.version), old)
    (history.rows.insert if old is None else history.rows.put)(t.application, row)
    history.rows.announce(Change("application", application.name))


def add_grant_deletions(history: HistoryWriter, application: str, fields: Collection[str]) -> list[tuple[str, str, str, str]]:
    """Delete the grants of these fields, or all grants for ALL_DATA_MARKER. Returns those that counted."""
    if not fields:
        return []
    query = select(t.unit_credential).filter_by(application=application)
    rows = history.connection.execute(
        query if ALL_DATA_MARKER in fields else query.where(t.unit_credential.c.field.in_(fields))
    ).all()
    valid = [
        (r.unit, r.credential, r.config, r.field) for r in rows if history.connection.signer.check(UNIT_GRANTS, r._mapping).grants
    ]
    for row in rows:
        add_grant_deletion(history, row._mapping)
    history.rows.announce(*(Change(kind, application) for kind in APPLICATION_CHANGE_KINDS))
    return valid


def record_replacement(
    history: HistoryWriter,
    before: Application,
    change: EntryChange,
    deleting: Collection[str],
    newest: NewestVersions | None = None,
) -> int:
    """Keep the present definition, together with the grants of the data in `deleting`, which it loses. Returns the new version."""
    content = VersionContent(
        type=before.type,
        created_at=before.created_at,
        attributes=application_to_row(before, before.version),
        grants=add_grant_deletions(history, before.name, deleting),
    )
    change = change._replace(current=before.version, content=None if before.rejected else content)
    version = history.record(before, "application", change, newest or _read_newest(history.connection, [before.name])[before.name])
    if fields := set(deleting) - {ALL_DATA_MARKER}:
        history.connection.signer.remove_fields(before.name, fields, history.last_time)
    return version


def find_used_names(connection: SigningConnection, names: Collection[str]) -> set[str]:
    """Those of the names of which the history or the ledger knows an application."""
    if not names:
        return set()
    with_history = text(
        f"SELECT name FROM ({WANTED_PAIRS_SQL[connection.dialect.name]}) AS wanted"  # noqa: S608  constants
        " WHERE EXISTS (SELECT 1 FROM history WHERE application = wanted.application)"
    )
    used = set(connection.scalars(with_history, {"keys": encode_pairs(zip(names, names, strict=True))}))
    return used | {name for name in names if connection.signer.was_deleted(APPLICATIONS.row_id({"name": name}))}


def insert_applications(
    connection: SigningConnection,
    applications: Sequence[Application],
    author: Author,
    restored: int | None = None,
) -> list[Application]:
    """Create applications, and return them as stored. With `restored`, it is a deleted one that comes back from this version."""
    if not applications:
        return []
    names = [each.name for each in applications]
    reused = find_used_names(connection, names)
    history, newest, stored = HistoryWriter(connection, author), _read_newest(connection, names), []
    for each in applications:
        application = each
        if restored is None and not connection.signer.is_copying:
            application = each._replace(created_at=history.next_time() * (1 if each.name in reused else -1))
        change = EntryChange(name=each.name, action="undelete" if restored else "create", restored=restored)
        stored.append(application._replace(version=history.record(application, "application", change, newest[each.name])))
        add_definition(history, stored[-1], None)
    history.rows.send(connection)
    return stored


def replace_definitions(connection: SigningConnection, applications: Sequence[Application], author: Author) -> list[Application]:
    """Store new versions, and return them. The caller must have checked that they exist, and that no data must go."""
    if not applications:
        return []
    names = [each.name for each in applications]
    rows = {row.name: row for row in connection.execute(select(t.application).where(t.application.c.name.in_(names)))}
    history, newest, stored = HistoryWriter(connection, author, batch_size=len(names)), _read_newest(connection, names), []
    for each in applications:
        before = application_from_row(connection, rows[each.name])
        change = EntryChange(name=each.name, action="change", fields=changed_properties(before, each))
        stored.append(each._replace(version=record_replacement(history, before, change, (), newest[each.name])))
        add_definition(history, stored[-1], rows[each.name]._mapping)
    history.rows.send(connection)
    return stored
