"""Tells a reader which of its rows have an undecided lost change, and what counts in their place (core/lost_rows.py)."""

from collections.abc import Mapping
from contextlib import nullcontext
from typing import NamedTuple

from ssod.core.copy_notes import erase_destroyed
from ssod.core.lost_rows import Loss, choose_served, is_lost, list_undecided, lost_row_error
from ssod.core.rights import RowId, Signature
from ssod.core.row_states import RowState
from ssod.db.change_records import read_counts
from ssod.db.database import Database
from ssod.db.lost_changes import list_open_rows, read_found
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import Columns, Envelopes, SignedTable
from ssod.db.signing.whole_rows import check_known

# The rows that a reader has asked for, each as the database has it, or None.
ReadRows = Mapping[RowId, tuple[Columns, Envelopes] | None]


class LostRow(NamedTuple):
    """`served` is None if the row is refused. `newest` is its newest lost change. `stays_disabled`: by any repair."""

    served: RowState | None
    newest: RowState
    stays_disabled: bool


def find_lost(
    source: SigningConnection | Database, table: SignedTable, read: ReadRows, *, is_whole_table: bool = False
) -> dict[RowId, LostRow]:
    """Leaves out the rows of which the database's state counts. Usually, that needs no request to the database.

    This also finds a loss that this server has not handed in yet, and one that a read-only database cannot take.
    """
    signer = source.signer if isinstance(source, SigningConnection) else source.new_signer()
    state, wanted = signer.state, None if is_whole_table else read.keys()
    suspects = {row for row, each in state.known_rows.read(table, wanted).items() if _differs(signer, table, each, read.get(row))}
    is_held = bool(state.holds) and (table.values is None or any(row.key[0] in state.holds for row in read))
    if not (suspects or is_held):
        return {}
    with nullcontext(source) if isinstance(source, SigningConnection) else source.read_only_connection() as connection:
        suspects |= list_open_rows(connection, table, wanted) if is_held else set()
        return _find_lost(connection, table, suspects) if suspects else {}


def _differs(signer: RowSigner, table: SignedTable, known: RowState, read: tuple[Columns, Envelopes] | None) -> bool:
    if read is None:
        return not known.is_deletion
    stamp = signer.read_stamp(table, read[0])
    return stamp < known.stamp or (stamp == known.stamp and len(read[1]) < known.value_count)


def _find_lost(connection: SigningConnection, table: SignedTable, rows: set[RowId]) -> dict[RowId, LostRow]:
    signer, decisions, result = connection.signer, connection.signer.decisions, {}
    known = signer.state.known_rows.read(table, rows, with_rows=True)  # first, so that it has nothing from after the read
    counts = read_counts(connection, {each.number.writer for each in known.values()})
    for row, found in read_found(connection, table, rows).items():
        own = check_known(signer, row, known[row]) if row in known else None
        if own is not None and is_lost(row, own, found, counts, decisions):
            signer.state.known_rows.request_comparison(row)
            found = found._replace(losses=(*found.losses, Loss(own)))  # noqa: PLW2901
        if not (losses := list_undecided(row, found, decisions)):
            continue
        served = choose_served(row, found, losses)
        if served is None or served is not found.stored:
            served = served and erase_destroyed(row, served, decisions)
            stays_disabled = any(each.is_disable_request or each.state.is_deletion for each in losses)
            result[row] = LostRow(served if served and served.row else None, losses[-1].state, stays_disabled)
            if own is not None:  # a write must not build on the older row either
                signer.state.remember(row, Signature(own.stamp, b""), signer.state.sequence)
    return result


def require_nothing_lost(source: SigningConnection | Database, table: SignedTable, read: ReadRows) -> None:
    """Raises RowNotTrusted."""
    for row in find_lost(source, table, read):
        raise lost_row_error(row)
