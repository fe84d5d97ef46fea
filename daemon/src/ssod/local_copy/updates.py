"""Changes the file of a local copy: applies what was read from the database, and checks and re-encrypts what the file has.

These functions block, and run in the thread of the file.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.newest import Decisions, Known, RowState, advance, erase
from ssod.core.rights import RowId
from ssod.db.signing import tables
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.file import UNREAD, CopyFile, Entry
from ssod.local_copy.rows import first_batch, group_by_table, key_ids_of, re_encrypt_row
from ssod.local_copy.source import ReadRow, caches_credentials, check_row


class Applied(NamedTuple):
    """`changed` rows may be served differently now. The copy must also read the `wanted` rows, and compare the entries of the
    `renewed` applications. `key_ids` are the secrets that the saved rows need.
    """

    changed: list[RowId]
    wanted: list[RowId]
    renewed: list[str]
    key_ids: set[bytes]


class Checked(NamedTuple):
    """This many `rows` were checked. `dropped` have lost a state, and `damaged` of them were changed outside ssod."""

    rows: int
    dropped: list[RowId]
    damaged: int


def load_batch(file: CopyFile, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, Entry | None]:
    """The first of these rows, and all unless they are large. None for a row that the copy does not follow."""
    batch = first_batch(file.measure(table, rows))
    return dict.fromkeys(batch) | file.load(table, batch)


def with_recent(entry: Entry | None, recent: RowState | None) -> Known:
    known = entry.known if entry is not None else Known()
    return known if recent is None else known._replace(lost=(*known.lost, recent))


def apply_rows(file: CopyFile, table: SignedTable, before: Mapping[RowId, Entry | None], after: Mapping[RowId, Entry]) -> Applied:
    old = {row: before[row] or Entry() for row in after}
    changed = [row for row, each in after.items() if each.known.lost or each.known != old[row].known]
    renewed = [row.key[0] for row in changed if table is tables.APPLICATIONS and _is_renewed(old[row].known, after[row].known)]
    saved = {row: each for row, each in after.items() if each != before[row]}
    file.save(table, saved, renewed)
    rows = [state.row for each in saved.values() for state in each.known.states if state.row is not None]
    wanted = []
    if table is tables.UNIT_GRANTS:
        granted = {RowId("config", (each.columns["application"], each.columns["config"])) for each in rows}
        wanted = list(granted - file.read_notes(granted).keys())
    return Applied(changed, wanted, renewed, {key_id for each in rows for key_id in key_ids_of(each)})


def _is_renewed(before: Known, after: Known) -> bool:
    """Whether the entries with this application's name have another owner now, or may no longer be cached."""

    def describe(state: RowState | None) -> object:
        return state and state.row and (state.identity, caches_credentials(state.row.columns["flags"]))

    return any(describe(each) != describe(after.mirror) for each in before.states)


def update_entry(row: RowId, known: Known, read: ReadRow, decisions: Decisions) -> Entry:
    """What the copy has after it has read this row."""
    current = read.found.current
    if read.is_forbidden:
        return Entry(is_stale=True)
    if read.is_unchecked:
        return _mark_stale(known)
    if row.table in {tables.SERVERS.name, tables.SSO_SWITCH.name}:  # nobody restores these, and the ledger has their withdrawals
        return Entry(Known(current or (known.mirror if row.table == tables.SSO_SWITCH.name else None)), read.fingerprint)
    known = advance(row, known, read.found, decisions)._replace(owner=None)
    is_destroyed = current is not None and current.row is not None and known.mirror is not None and known.mirror.row is None
    return Entry(known, UNREAD if is_destroyed else read.fingerprint)


def _mark_stale(known: Known) -> Entry:
    """The states leave the tables that the repositories read. The next read of the database tells whether they are lost."""
    return Entry(Known(None, known.states), UNREAD, is_stale=True)


def mark_rows_stale(file: CopyFile, rows: Collection[RowId]) -> None:
    """Stop serving rows that have changed in the database. A new right gets a note, so that no other one applies in its place."""
    for table, remaining in group_by_table(rows):
        while remaining:
            batch = load_batch(file, table, remaining[:1000])
            entries = {row: each or Entry() for row, each in batch.items() if each is not None or table.values is None}
            file.save(table, {row: _mark_stale(each.known) for row, each in entries.items() if not each.is_stale})
            del remaining[: len(batch)]


def _erase(row: RowId, entry: Entry, decisions: Decisions) -> Entry:
    known = erase(row, entry.known, decisions)
    return entry._replace(known=known, fingerprint=entry.fingerprint if known.mirror == entry.known.mirror else UNREAD)


def erase_rows(file: CopyFile, rows: Collection[RowId], decisions: Decisions) -> None:
    """Apply the ledger to these rows, and to all that have lost states. This needs no database."""
    for table, remaining in group_by_table({*rows, *file.list_rows_with_lost_states()}):
        while remaining:
            batch = load_batch(file, table, remaining[:1000])
            entries = {row: _erase(row, each, decisions) for row, each in batch.items() if each is not None}
            file.save(table, {row: each for row, each in entries.items() if each != batch[row]})
            del remaining[: len(batch)]


def check_rows(
    file: CopyFile, table: SignedTable, rows: Sequence[RowId], signer: RowSigner, keyring: Keyring | None, random: RandomBytesSource
) -> Checked:
    """Check the first of these rows, and all unless they are large. With `keyring`, also re-encrypt them."""
    batch = load_batch(file, table, rows)
    notes, updates, dropped, damaged = file.read_notes(batch), {}, [], 0

    def check(row_id: RowId, state: RowState | None) -> RowState | None:
        if state is None or state.row is None or state.row.columns.get("disabled_at") is not None:
            return state
        verdict = check_row(signer, table, state.row)
        if verdict.signature is None or verdict.signature.signed_at != state.stamp:
            return state if verdict.cause == "unchecked" else None
        if keyring is None or key_ids_of(state.row) == {keyring.current.id}:
            return state
        return state._replace(row=re_encrypt_row(row_id, state.row, keyring, random))

    for row_id, entry in ((row, each) for row, each in batch.items() if each is not None):
        mirror = check(row_id, entry.known.mirror)
        new = entry._replace(known=Known(mirror, tuple(filter(None, (check(row_id, each) for each in entry.known.lost)))))
        if mirror is None and notes[row_id].has_row:
            row = entry.known.mirror and entry.known.mirror.row
            damaged += row is None or key_ids_of(row).isdisjoint(signer.state.host.pruned_key_ids)
            updates[row_id] = _mark_stale(new.known)
            dropped.append(row_id)
        elif (new := _erase(row_id, new, signer.decisions)) != entry:
            updates[row_id] = new
    file.save(table, updates)
    return Checked(len(batch), dropped, damaged)
