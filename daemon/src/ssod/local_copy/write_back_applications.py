"""Writes back the definition of one application. Data that it cannot have moves into the history."""

from typing import NamedTuple

from sqlalchemy import delete, select

from ssod.applications.batch_delete import (
    DELETION_BATCH_ROWS,
    DeletionCursor,
    delete_data_at_once,
    delete_data_batch,
    exceeds_one_batch,
)
from ssod.applications.definition_writer import add_definition, changed_properties, insert_applications, record_replacement
from ssod.applications.repository import removed_fields
from ssod.core.history import Author
from ssod.core.newest import RowState
from ssod.core.rights import RowId
from ssod.core.write_back import find_author
from ssod.db import schema as t
from ssod.db.applications import (
    application_from_verdict,
    application_without_rights,
    keep_masks,
    parse_application,
    select_applications,
    without_withdrawn_rights,
)
from ssod.db.history import EntryChange, HistoryWriter
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, Columns
from ssod.history.repository import read_old_definition


class DefinitionChange(NamedTuple):
    """The plan for writing back one application's definition.

    `stamp` is None if `after` needs a new signature. `old` is the stored row, and `deleting` the data that it loses. `author` has
    made the change.
    """

    after: Application
    stamp: int | None
    old: Columns | None
    before: Application | None
    deleting: frozenset[str]
    remark: str
    author: Author


def plan_definition(connection: SigningConnection, state: RowState) -> DefinitionChange | str:
    """Plan how to write back this lost definition, or return a text that says why it cannot come back."""
    assert state.row is not None  # noqa: S101  for the type checker
    signer, columns = connection.signer, state.row.columns
    rest = without_withdrawn_rights(columns, signer.inspect(APPLICATIONS, columns).withdrawn)
    after = (parse_application(rest) if rest else application_without_rights(columns, is_signed=True)).visible_to_callers
    if after is None:
        return "it was being deleted"
    # A withdrawal names no identity, so the deletion of another application with this name has taken the rights of this one too.
    remarks = [] if rest else ["it comes back disabled and without users: write it again"]
    old = next((row._mapping for row in select_applications(connection, [after.name]) if row.name == after.name), None)
    before, deleting = None, set[str]()
    if old is not None:
        verdict = signer.inspect(APPLICATIONS, old)
        before = parse_application(old) if verdict.signature is not None else application_from_verdict(old, verdict)
        if (old["created_at"] or 0) != after.created_at and verdict.signature is None:
            return "the database has a row with this name that no server has signed: delete that one, and repeat this"
        if (old["created_at"] or 0, before.type) != (after.created_at, after.type) or ALL_DATA_MARKER in before.deleting:
            deleting = {ALL_DATA_MARKER}
            remarks.append("the earlier data under this name moves into the history")
        else:
            if deleting := {*removed_fields(before, after), *before.deleting}:
                remarks.append(f"the values of the removed field {', '.join(sorted(deleting))} move into the history")
            if (masked := keep_masks(after, before)) != after:
                names = [each.name for each in masked.fields if each not in after.fields]
                remarks.append(f"the field {', '.join(names)} stays masked: unmask it again if all its values may be shown")
                after = masked
    remark = f" ({'; '.join(remarks)})" if remarks else ""
    stamp, author = state.stamp if rest else None, find_author(state)
    return DefinitionChange(after._replace(deleting=()), stamp, old, before, frozenset(deleting), remark, author)


def write_definition(
    connection: SigningConnection, change: DefinitionChange, author: Author, cursor: DeletionCursor
) -> DeletionCursor | None:
    """Write the definition, move the data that it cannot have into the history, and return None when that is complete.

    If there is much data to move, this only moves a part, and returns where to continue. Nothing marks that data, because a mark
    would sign the stored row anew, and make it the newest.
    """
    after, before, old = change.after, change.before, change.old
    is_same = old is not None and (old["created_at"] or 0) == after.created_at
    if is_same and change.author.origin is not None:  # the lost change has removed this data too
        author = change.author._replace(origin=change.author.origin._replace(version=0))
    is_large = bool(change.deleting) and exceeds_one_batch(connection, after.name, DELETION_BATCH_ROWS)
    if (
        before
        and is_large
        and (rest := delete_data_batch(connection, before, change.deleting, author, cursor, DELETION_BATCH_ROWS))
    ):
        return rest
    connection.signer.copy_rows({} if change.stamp is None else {RowId(APPLICATIONS.name, (after.name,)): change.stamp})
    if before is not None and old is not None:
        record = EntryChange(name=after.name, action="change", fields=changed_properties(before, after))
        history = HistoryWriter(connection, change.author if is_same else author)
        version = record_replacement(history, before, record if is_same else EntryChange(after.name, "delete"), change.deleting)
        history.rows.send(connection)
        if change.deleting and not is_large:
            delete_data_at_once(connection, before, change.deleting, author, DELETION_BATCH_ROWS)
        if is_same:
            add_definition(history, after._replace(version=version), old)
            history.rows.send(connection)
            return None
        connection.execute(delete(t.application).filter_by(name=after.name))
    insert_applications(connection, [after], change.author, _find_earlier_version(connection, after))
    return None


def _find_earlier_version(connection: SigningConnection, application: Application) -> int | None:
    """Return the last version of this application in the history, or None. With one, it comes back as the owner of that history."""
    old, name = t.old_version.c, application.name
    versions = select(old.version).filter_by(application=name, kind="application", name=name).order_by(old.version.desc())
    for version in connection.scalars(versions).all():
        if (found := read_old_definition(connection, name, version)) and found.application.created_at == application.created_at:
            return int(version)
    return None
