"""Adds changes of grants to the rows of a HistoryWriter. The transaction must have locked the environment.

A grant has no versions. Its records have the kind "application" and the name UNIT/CREDENTIAL. Their `fields` have CONFIG/FIELD as
it was before the change, or as it is created. Nobody signs them, so they must never give a unit anything.
"""

from ssod.core.history import Action
from ssod.db import schema as t
from ssod.db.changes import Change
from ssod.db.history import EntryChange, HistoryWriter
from ssod.db.records import UnitCredential
from ssod.db.signing.tables import UNIT_GRANTS, Columns


def grant_from_row(row: Columns) -> UnitCredential:
    return UnitCredential(**{name: row[name] for name in UnitCredential._fields})


def _record(history: HistoryWriter, grant: UnitCredential, action: Action) -> None:
    history.add_record(grant.application, "application", EntryChange(name=grant.name, action=action, fields=[grant.source]), 1)
    history.rows.announce(Change("unit-credential", grant.application, grant.name))


def add_grant(history: HistoryWriter, grant: UnitCredential, old: Columns | None, *, is_undelete: bool = False) -> None:
    """`old` is the stored row with the same unit and credential."""
    row = history.connection.signer.sign(UNIT_GRANTS, grant._asdict(), old)
    (history.rows.insert if old is None else history.rows.put)(t.unit_credential, row)
    if old is None:
        _record(history, grant, "undelete" if is_undelete else "create")
    else:
        _record(history, grant_from_row(old), "change")


def add_grant_deletion(history: HistoryWriter, old: Columns) -> None:
    history.connection.signer.delete(UNIT_GRANTS, old)
    history.rows.delete(t.unit_credential, {name: old[name] for name in UNIT_GRANTS.key_columns})
    _record(history, grant_from_row(old), "delete")
