"""Finds the rows in which a local copy and the database differ. Each method yields after a part of its work."""

from collections.abc import AsyncIterator
from contextlib import suppress

from msgspec.structs import replace

from ssod.core.row_states import Counts, lacks_changes
from ssod.db.change_records import list_first_places
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.errors import DatabaseUnavailable
from ssod.local_copy.backlog import Scope
from ssod.local_copy.copy import LocalCopy
from ssod.local_copy.source import CopySource
from ssod.local_copy.updater import ROWS_PER_PAGE, NoteUpdater
from ssod.node.context import ServiceBase, ServiceContext


class Comparison(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy, source: CopySource, updater: NoteUpdater) -> None:
        super().__init__(context)
        self._copy = copy
        self._source = source
        self._updater = updater
        self._numbers = context.node.rights.numbers

    @property
    def _followed(self) -> Counts:
        return self._copy.header.counts if self._copy.header is not None else {}

    async def follow_records(self) -> AsyncIterator[None]:
        """Read the records above the copy's counts. If the database has gone back, first hand in what it lacks."""
        copy, backlog, numbers = self._copy, self._copy.backlog, self._numbers
        unnamed, own, seen = set(backlog.unnamed), copy.known_rows.list_own(), numbers.seen
        backlog.has_new_records = False
        counts = await self._executor(self._source.read_counts)
        if numbers.is_behind or lacks_changes(counts, seen):
            numbers.note_behind()
            async for _unused in self._hand_in(counts):
                yield
            counts = numbers.seen
        numbers.see(counts)
        recorded, places = set[Scope](), list_first_places(self._followed, counts)
        for place in places:
            while records := await self._executor(self._source.list_records, place, counts[place.writer], ROWS_PER_PAGE):
                await self._updater.add_records({each.row: state for each, state in records})
                recorded |= {Scope(SIGNED_TABLES[each.kind], each.key1) for each, _unused in records}
                if len(records) < ROWS_PER_PAGE:
                    break
                place = records[-1][0]  # noqa: PLW2901
                yield
        if places and lacks_changes(await self._executor(self._source.read_counts), counts):
            raise DatabaseUnavailable("the SSO database has gone back while this server was reading it")
        if copy.header is not None:
            copy.header = replace(copy.header, counts=dict(counts))
        copy.known_rows.forget({row: each for row, each in own.items() if not copy.keeps_all(SIGNED_TABLES[row.table])})
        backlog.unnamed -= unnamed
        backlog.add_scopes(*(unnamed - recorded))

    async def _hand_in(self, counts: Counts) -> AsyncIterator[None]:
        """This needs no free space on the disk."""
        copy, seen = self._copy, self._numbers.seen
        for place in list_first_places(counts, seen):
            while found := await copy.run(copy.file.list_after, place, ROWS_PER_PAGE):
                await self._updater.read_rows([each.row for each in found], may_fail_to_save=True)
                place = found[-1]  # noqa: PLW2901
                yield
        await self._updater.read_rows(copy.known_rows.list_own(), may_fail_to_save=True)
        handed_in = {writer: commit for writer, commit in self._numbers.seen.items() if commit > seen.get(writer, 0)}
        self._numbers.start_from(await self._executor(self._source.raise_counts, self._followed, handed_in))
        copy.backlog.compare_all()
        with suppress(DatabaseUnavailable):  # the notification repeats it
            await self._policy.reload()

    async def compare(self, scope: Scope) -> AsyncIterator[None]:
        """Rotation, SQL and release 0.5.0 write no records. The two databases sort differently, so each one lists its own keys."""
        copy, after = self._copy, None
        while known := await copy.run(copy.file.list_followed, *scope, after, ROWS_PER_PAGE):
            found = await self._executor(self._source.read_fingerprints, scope.table, known)
            await self._updater.read_rows([row for row, fingerprint in known.items() if found.get(row) != fingerprint])
            if len(known) < ROWS_PER_PAGE:
                break
            after = list(known)[-1]
            yield
        after = None
        while copy.keeps_all(scope.table) and (rows := await self._executor(self._source.list_keys, *scope, after, ROWS_PER_PAGE)):
            notes = await self._updater.load_records(rows)
            await self._updater.read_rows([row for row, each in notes.items() if not each.is_followed])
            if len(rows) < ROWS_PER_PAGE:
                break
            after = rows[-1]
            yield
