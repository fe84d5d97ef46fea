"""Writes back the definition of one application. Data that it cannot have moves into the history."""

from collections.abc import Sequence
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
from ssod.applications.withheld_rights import limit_rights, without_rights
from ssod.core.decisions import Decisions
from ssod.core.history import Author
from ssod.core.lost_rows import Loss
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.core.write_back import find_author, plan_row
from ssod.db import schema as t
from ssod.db.applications import (
    application_from_verdict,
    application_to_row,
    application_without_rights,
    keep_masks,
    parse_application,
    select_applications,
    without_withdrawn_rights,
)
from ssod.db.changes import Change
from ssod.db.history import EntryChange, HistoryWriter
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.row_changes import RowChanges
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, Columns
from ssod.history.repository import read_old_definition
from ssod.write_back.batch import Batch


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


def write_back_definition(batch: Batch, row: RowId, cursor: DeletionCursor) -> DeletionCursor | None:
    """Returns where to continue, if the data that must move into the history needs another transaction."""
    found, losses = batch.found[row], batch.losses[row]
    plan = plan_row(row, found, losses, batch.choices[row])._replace(older=())
    if plan.current is not None and plan.current is not found.stored:
        keeps_stamp = not batch.needs_new_stamp(row, plan.current)
        change = _plan_definition(batch.connection, plan.current, gives_rights=keeps_stamp and losses[-1].status == "open")
        if not isinstance(change, str):
            batch.report.note_plan(row, plan, losses, change.remark)
            batch.report.returning[row.key[0]] = change.after
            return batch.author and _write_definition(batch.connection, change, batch.author, cursor)
        batch.keep(row, change)
    else:
        batch.report.note_plan(row, plan, losses)
    stored = found.stored
    if plan.verdict == "given up" and stored is not None:
        batch.report.undone_removals |= _find_undone_removals(batch.connection.signer.decisions, stored, losses[-1].state)
    if batch.author is not None:
        undecided = [each for each in losses if each.status == "open" and each.outranks(stored)]
        columns: Columns | None = stored.row.columns if stored is not None and stored.row is not None else None
        if columns is not None and batch.needs_new_stamp(row, stored):
            columns = _sign_anew(batch.connection, columns, undecided)
        _withdraw_lost_rights(batch.connection, undecided, columns)
    return None


def _withdraw_lost_rights(connection: SigningConnection, losses: Sequence[Loss], kept: Columns | None) -> None:
    """The users of a lost definition have counted during the hold. A server without the database learns only from the ledger that
    they no longer do.
    """
    for state in (each.state for each in losses):
        if state.row is not None:
            # The application itself is not withdrawn, because a `restore` after `keep` can still bring it.
            bare = application_to_row(application_without_rights(state.row.columns, is_signed=True), state.version)
            staying = APPLICATIONS.rights_of(bare) | APPLICATIONS.rights_of(kept or bare)
            connection.signer.withdraw(APPLICATIONS.rights_of(state.row.columns) - staying, state.stamp)


def _find_undone_removals(decisions: Decisions, stored: RowState, lost: RowState) -> set[tuple[str, str]]:
    """A removal is not undone if the field was added again. People would take the database's field for that later one."""
    if stored.row is None or lost.row is None:
        return set()
    before, after = (parse_application(each.columns) for each in (stored.row, lost.row))
    removed = decisions.find_removed_fields(before.name, removed_fields(before, after), stored.stamp)
    return {(before.name, each) for each in removed}


def _sign_anew(connection: SigningConnection, columns: Columns, losses: Sequence[Loss]) -> Columns:
    """The database's definition counts again, but without the rights that these lost changes have taken away. Returns its row."""
    withdrawn, rights = connection.signer.inspect(APPLICATIONS, columns).withdrawn, APPLICATIONS.rights_of(columns)
    for state in (each.state for each in losses):
        is_own = state.row is not None and state.identity == (columns["created_at"] or 0)
        withdrawn |= rights - APPLICATIONS.rights_of(state.row.columns) if is_own and state.row else rights
    rest = without_withdrawn_rights(columns, withdrawn)
    rows, new = RowChanges(), rest or application_to_row(application_without_rights(columns, is_signed=True), columns["version"])
    rows.put(t.application, connection.signer.sign(APPLICATIONS, new | {"fields": _keep_marks(new, columns)}, columns))
    rows.announce(Change("application", columns["name"]))
    rows.send(connection)
    return new


def _keep_marks(new: Columns, old: Columns) -> list[object]:
    """The names of the fields say which data is being deleted."""
    masked = {each["name"] for each in new["fields"] if each.get("masked")}
    return [each | {"masked": True} if each["name"] in masked else each for each in old["fields"]]


def _plan_definition(connection: SigningConnection, state: RowState, *, gives_rights: bool) -> DefinitionChange | str:
    """Plan how to write back this lost definition, or return a text that says why it cannot come back.

    Without `gives_rights`, it gets only the rights that the database's one has.
    """
    assert state.row is not None  # noqa: S101  for the type checker
    signer, columns = connection.signer, state.row.columns
    withdrawn = signer.inspect(APPLICATIONS, columns).withdrawn
    rest = without_withdrawn_rights(columns, withdrawn)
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
    if not gives_rights:
        present = application_from_verdict(old, signer.inspect(APPLICATIONS, old)) if old is not None else None
        limited = limit_rights(after, present)[0] if present and present.identity == after.created_at else without_rights(after)
        remarks += ["it gets no right back: write it again"] if rest and (limited != after or withdrawn) else []
        after = limited
    remark = f" ({'; '.join(remarks)})" if remarks else ""
    stamp, author = state.stamp if rest and gives_rights else None, find_author(state)
    return DefinitionChange(after._replace(deleting=()), stamp, old, before, frozenset(deleting), remark, author)


def _write_definition(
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
    is_large = before is not None and bool(change.deleting) and exceeds_one_batch(connection, before, DELETION_BATCH_ROWS)
    if (
        before
        and is_large
        and (rest := delete_data_batch(connection, before, change.deleting, author, cursor, DELETION_BATCH_ROWS))
    ):
        return rest
    stamps = {} if change.stamp is None else {RowId(APPLICATIONS.name, (after.name,)): change.stamp}
    if before is not None and old is not None:
        record = EntryChange(name=after.name, action="change", fields=changed_properties(before, after))
        history = HistoryWriter(connection, change.author if is_same else author)
        version = record_replacement(history, before, record if is_same else EntryChange(after.name, "delete"), change.deleting)
        history.rows.send(connection)
        if change.deleting and not is_large:
            delete_data_at_once(connection, before, change.deleting, author, DELETION_BATCH_ROWS)
        if is_same:
            connection.signer.copy_rows(stamps)
            add_definition(history, after._replace(version=version), old)
            history.rows.send(connection)
            return None
        connection.execute(delete(t.application).filter_by(name=after.name))
    connection.signer.copy_rows(stamps)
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
