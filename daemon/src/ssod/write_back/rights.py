"""Writes back grants, role members and the SSO switch. What a lost change has taken away stays away, whatever the decision is."""

from collections.abc import Mapping

from sqlalchemy import update

from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.core.write_back import find_author
from ssod.db import schema as t
from ssod.db.grant_writer import add_grant, add_grant_deletion, grant_from_row
from ssod.db.history import HistoryWriter
from ssod.db.lost_changes import describe_change
from ssod.db.records import Application
from ssod.db.signing.rows import key_of
from ssod.db.signing.tables import SSO_SWITCH, UNIT_GRANTS
from ssod.db.signing.whole_rows import read_signed_rows
from ssod.unit_credentials.repository import find_conflicting_grants
from ssod.write_back.batch import Batch


def write_back_rights(batch: Batch, owners: Mapping[str, Application]) -> None:
    """`owners` are the applications of the grants, as they are after the repair."""
    table, signer = batch.table, batch.connection.signer
    results = {row: _choose(batch, row, owners) for row in batch.found}
    if batch.author is None or not results:
        return
    history, stored = HistoryWriter(batch.connection, batch.author), read_signed_rows(batch.connection, table, results)
    for row, state in results.items():
        old = stored[row].columns if row in stored else None
        signer.copy_rows({} if state is None or batch.needs_new_stamp(row, state) else {row: state.stamp})
        if state is not None and state.row is not None and state is not batch.found[row].stored and table is UNIT_GRANTS:
            add_grant(history.with_author(find_author(state)), grant_from_row(state.row.columns), old)
        elif state is not None and state.row is not None:
            history.rows.put(table.table, signer.sign(table, state.row.columns, old))
        elif old is not None and table is UNIT_GRANTS:
            add_grant_deletion(history, old)
        elif old is not None:
            signer.delete(table, old)
            history.rows.delete(table.table, key_of(table, old))
        history.rows.announce(describe_change(row, batch.losses[row][-1].state.application))
    history.rows.send(batch.connection)


def _choose(batch: Batch, row: RowId, owners: Mapping[str, Application]) -> RowState | None:
    """The row that counts afterwards."""
    stored, lost, decisions = batch.found[row].stored, batch.losses[row][-1].state, batch.connection.signer.decisions
    has_stored = stored is not None and stored.row is not None and not decisions.has_voided(row, stored)
    if stored is not None and not stored.is_older_than(lost):
        batch.report.note("written_since", row)
        return stored if has_stored else None
    if lost.row is None or decisions.has_voided(row, lost):
        return None
    if batch.choices[row] == "restore" and (problem := _find_problem(batch, lost, owners)):
        batch.keep(row, problem)
    else:
        batch.report.note("rows", row)
    if batch.choices[row] == "restore":
        return lost
    is_same = (
        has_stored
        and stored
        and stored.row
        and batch.table.rights_of(stored.row.columns) == batch.table.rights_of(lost.row.columns)
    )
    return stored if is_same else None


def _find_problem(batch: Batch, lost: RowState, owners: Mapping[str, Application]) -> str | None:
    if batch.table is not UNIT_GRANTS or lost.row is None:
        return None
    grant = grant_from_row(lost.row.columns)
    if (owner := owners.get(grant.application)) is None or lost.identity not in {None, owner.identity}:
        return "the database does not have its application"
    if grant.field not in {each.name for each in owner.fields}:
        return f"its application has no field {grant.field}"
    return "another application gives this credential to the unit" if find_conflicting_grants(batch.connection, [grant]) else None


def write_back_switch(batch: Batch) -> None:
    """Only a lost `sso disable` is handed in."""
    connection, signer = batch.connection, batch.connection.signer
    for stored in read_signed_rows(connection, SSO_SWITCH, batch.found).values() if batch.author is not None else ():
        old = {name: stored.columns[name] for name in ("one", "disabled_at", "signature")}
        connection.execute(
            update(t.environment).values(signer.sign(SSO_SWITCH, old | {"disabled_at": signer.state.host.utc_now()}, old))
        )
