"""Decides what a server remembers of one row after it has read that row from the database, and what it hands in."""

from typing import NamedTuple

from ssod.core.decisions import Decisions
from ssod.core.lost_rows import Found, Loss, choose_served, is_lost, list_undecided
from ssod.core.rights import RowId
from ssod.core.row_states import Counts, RowState

# No row has this fingerprint, so the next comparison reads the row.
UNREAD = b""


class Note(NamedTuple):
    """All that a local copy has of one row. `state` is the newest change that the server has seen. Its stamp never falls.

    `is_followed`: the copy keeps the row itself, and not only its record. `is_stale`: there is a later change that the copy lacks,
    so it serves nothing. `fingerprint` is that of the database's row. `losses` are the other rows of `lost_change`.
    """

    state: RowState | None = None
    is_followed: bool = False
    is_stale: bool = False
    fingerprint: bytes | None = UNREAD
    losses: tuple[Loss, ...] = ()

    def with_newer(self, state: RowState | None) -> "Note":
        if state is None or (self.state is not None and not self.state.is_older_than(state)):
            return self
        return self._replace(state=state, fingerprint=UNREAD)


def list_to_hand_in(row: RowId, note: Note, found: Found, counts: Counts, decisions: Decisions) -> list[Loss]:
    """The changes that this server knows and the database lacks."""
    losses = [each for each in note.losses if _has_vanished(each, found)]
    if (known := note.state) is not None and is_lost(row, known, found, counts, decisions):
        same = found.find_loss(known)
        loss = Loss(known, went_back=not known.number.is_in(counts))
        if same is not None and same.status != "closed":
            is_still_kept = same.status == "kept" and found.stored is not None and not found.stored.is_older_than(known)
            loss = same._replace(state=known, status="kept" if is_still_kept else "open")
        losses = [each for each in losses if each.state.stamp != known.stamp] + [loss]
    return [each._replace(state=erase_destroyed(row, each.state, decisions)) for each in losses]


def _has_vanished(loss: Loss, found: Found) -> bool:
    """Only the master's tag proves that a person has given a row up."""
    same = found.find_loss(loss.state)
    if found.flaw == "unchecked" or same is None:
        return same is None
    return same.tag is None if same.status == "closed" else same.state.row is None and loss.state.row is not None


def advance(row: RowId, note: Note, found: Found, fingerprint: bytes | None, decisions: Decisions) -> Note:
    """The note after a read of a database that has all which this server has had to hand in."""
    known, stored, undecided = note.state, found.stored, list_undecided(row, found, decisions)
    if found.flaw == "unchecked":
        return note._replace(is_stale=True, fingerprint=UNREAD)
    if row.table in {"server", "environment"} or (known is not None and decisions.has_voided(row, known)):
        known = None  # the ledger has their withdrawals
    states = [each.state for each in undecided if each.state.row is not None or each.state.is_deletion]
    if stored is not None and found.flaw is None:
        states.append(stored)
    newest = _choose_newest(known, states, found)
    is_refused = found.flaw is not None and stored is not None and (newest is None or newest.is_older_than(stored))
    if undecided:
        is_refused = newest is None or choose_served(row, found, undecided) is None
    waiting = (each for each in found.losses if each.state.row is not None or each in undecided)
    others = tuple(each for each in waiting if newest is None or each.state.stamp != newest.stamp)
    is_mirror = not (others or undecided) and (
        newest is stored or (newest is not None and newest.is_deletion and not found.has_row)
    )
    return erase_destroyed_rows(
        row, Note(newest, note.is_followed, is_refused, fingerprint if is_mirror else UNREAD, others), decisions
    )


def _choose_newest(known: RowState | None, states: list[RowState], found: Found) -> RowState | None:
    newest = max(states, key=lambda each: (each.order, each.version, each.value_count, each is found.stored), default=None)
    if known is None or (newest is not None and not newest.is_older_than(known)):
        return newest
    same = found.find_loss(known)
    if same is None:
        return known
    is_given_up = same.status == "closed" and same.tag is not None
    return known._replace(number=same.state.number, row=None if is_given_up else known.row)


def erase_destroyed(row: RowId, state: RowState, decisions: Decisions, since: int = 0) -> RowState:
    return state._replace(row=None) if decisions.has_destroyed(row, state, since) else state


def erase_destroyed_rows(row: RowId, note: Note, decisions: Decisions) -> Note:
    """Release 0.5.0 let `keep` make a destroyed version the current one. So that one goes only if it was destroyed since."""
    state = note.state and erase_destroyed(row, note.state, decisions, decisions.generation)
    losses = tuple(each for each in note.losses if not decisions.has_destroyed(row, each.state))
    return note._replace(state=state, losses=losses, fingerprint=note.fingerprint if state is note.state else UNREAD)


def without_rows(note: Note) -> Note:
    return note._replace(state=note.state and note.state._replace(row=None), losses=())
