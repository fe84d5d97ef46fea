"""Brings the notes of some rows up to date: from the database, from their records alone, or from another server."""

from collections.abc import Collection, Mapping
from contextlib import nullcontext, suppress

from ssod.core.copy_notes import UNREAD, Note, erase_destroyed_rows, without_rows
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db.changes import Change
from ssod.db.lost_changes import describe_change
from ssod.db.signing import tables
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.db.signing.whole_rows import group_by_table, key_ids_of
from ssod.local_copy.backlog import Scope
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.source import CopySource, caches_credentials
from ssod.node.context import ServiceBase, ServiceContext

ROWS_PER_PAGE = 500


def _describe_owner(state: RowState | None) -> object:
    """If this changes, the entries with the application's name have another owner, or may no longer be cached."""
    return state and state.row and (state.identity, caches_credentials(state.row.columns["flags"]))


class NoteUpdater(ServiceBase):
    """Its methods raise CopyFailed. Only one may run at a time."""

    def __init__(self, context: ServiceContext, copy: LocalCopy, source: CopySource) -> None:
        super().__init__(context)
        self._copy = copy
        self._source = source
        self._feed = context.feed

    async def list_followed(self, rows: Collection[RowId]) -> set[RowId]:
        """Those of these rows that the copy keeps whole."""
        copy = self._copy
        unsure = [row for row in rows if not copy.keeps_all(SIGNED_TABLES[row.table])]
        notes = await self.load_records(unsure) if copy.is_kept else {}
        return set(rows).difference(unsure) | {row for row, each in notes.items() if each.is_followed}

    async def load_records(self, rows: Collection[RowId]) -> dict[RowId, Note]:
        notes: dict[RowId, Note] = {}
        while remaining := [row for row in rows if row not in notes]:
            notes |= await self._copy.run(self._copy.file.load, remaining, "record")
        return notes

    async def read_rows(self, rows: Collection[RowId], wanted: Collection[RowId] = (), *, may_fail_to_save: bool = False) -> None:
        """Compare these rows with the database. From now on, the copy keeps the `wanted` ones. Raises DatabaseUnavailable."""
        copy = self._copy
        for table, remaining in group_by_table(rows):
            while remaining:
                own = copy.known_rows.list_own()
                before = await copy.run(copy.file.load, remaining[:ROWS_PER_PAGE])
                known = {
                    row: each.with_newer(own.get(row))._replace(
                        is_followed=each.is_followed or copy.keeps_all(table) or row in wanted
                    )
                    for row, each in before.items()
                }
                after = await self._executor(self._source.compare, table, known)
                del remaining[: len(after)]
                with suppress(CopyFailed) if may_fail_to_save else nullcontext():
                    await self._save(before, after)
                    copy.known_rows.forget({row: own[row] for row in after.keys() & own.keys()})

    async def add_records(self, records: Mapping[RowId, RowState | None]) -> None:
        """The database has these new records. Read the rows that the copy keeps. Raises DatabaseUnavailable."""
        notes, unread, newer = await self.load_records(records), [], {}
        for row, record in records.items():
            note = notes[row]
            if note.is_followed or self._copy.keeps_all(SIGNED_TABLES[row.table]):
                is_read = record and note.state and note.state.number == record.number and note.fingerprint != UNREAD
                unread += [] if is_read else [row]
            elif record is not None and (note.state is None or not record.is_older_than(note.state)):
                newer[row] = Note(record)
        await self._save(notes, newer)
        await self.read_rows(unread)

    async def add_states(self, states: Mapping[RowId, RowState], *, are_own: bool) -> None:
        """Keep changes that the copy cannot read from the database. Each row has been checked. This server may be the only one
        that has its own changes, so it keeps their rows.
        """
        copy, remaining = self._copy, list(states)
        while remaining:
            before, after = await copy.run(copy.file.load, remaining[:ROWS_PER_PAGE]), {}
            del remaining[: len(before)]
            for row, note in before.items():
                if (new := note.with_newer(states[row])) is not note:
                    is_followed = note.is_followed or copy.keeps_all(SIGNED_TABLES[row.table]) or (are_own and copy.is_kept)
                    after[row] = (new if is_followed else without_rows(new))._replace(is_followed=is_followed, is_stale=False)
            await self._save(before, after, is_announced=are_own)

    async def mark_stale(self, rows: Collection[RowId]) -> None:
        """Stop serving rows that have changed in the database. A new grant gets a note, so that no other applies in its place."""
        copy, remaining = self._copy, list(await self.list_followed(rows))
        while remaining:
            notes = await copy.run(copy.file.load, remaining[:ROWS_PER_PAGE])
            del remaining[: len(notes)]
            await copy.save(
                {row: each._replace(is_followed=True, is_stale=True, fingerprint=UNREAD) for row, each in notes.items()}
            )

    async def erase_destroyed(self, rows: Collection[RowId]) -> None:
        """Apply the ledger to these rows. This needs no database."""
        copy, remaining = self._copy, list(rows)
        while remaining:
            notes = await copy.run(copy.file.load, remaining[:ROWS_PER_PAGE])
            del remaining[: len(notes)]
            await self._save(
                notes, {row: erase_destroyed_rows(row, each, self._node.rights.decisions) for row, each in notes.items()}
            )

    async def _save(self, before: Mapping[RowId, Note], after: Mapping[RowId, Note], *, is_announced: bool | None = None) -> None:
        copy, backlog, keyring = self._copy, self._copy.backlog, self._node.keyring
        changed = {row: each for row, each in after.items() if each != before[row]}
        if not (backlog.is_compared if is_announced is None else is_announced):  # the caches may have missed these changes too
            self._drop_from_caches([row for row, each in changed.items() if _is_served_differently(before[row], each)])
        renewed = [
            row.key[0]
            for row, each in changed.items()
            if row.table == tables.APPLICATIONS.name and before[row].state
            if _describe_owner(before[row].state) != _describe_owner(each.state)
        ]
        await copy.save(changed, renewed)
        backlog.add_scopes(*(Scope(table, name) for name in renewed for table in tables.LARGE_TABLES))
        rows = {row: each.state.row for row, each in changed.items() if each.state is not None and each.state.row is not None}
        if keyring is not None and any(
            key_ids_of(each) != {keyring.current.id} for each in rows.values() if each.columns["signature"]
        ):
            backlog.request_check()
        grants = [each.columns for row, each in rows.items() if row.table == tables.UNIT_GRANTS.name]
        copy.follow([RowId(tables.CONFIGS.name, (each["application"], each["config"])) for each in grants])

    def _drop_from_caches(self, rows: Collection[RowId]) -> None:
        changes: list[Change] = [describe_change(row, "") for row in rows if row.table in {"config", "mapping", "unit_credential"}]
        with self._copy.backlog.ignoring_changes():
            self._feed.invalidate(changes)


def _is_served_differently(before: Note, after: Note) -> bool:
    return (before.state and before.state.order) != (after.state and after.state.order) or after.is_stale > before.is_stale
