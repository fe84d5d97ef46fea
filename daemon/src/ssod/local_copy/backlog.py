"""What a local copy must still read from the SSO database. It subscribes to the change feed."""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.db.changes import Change
from ssod.db.signing import tables
from ssod.db.signing.tables import COPIED_TABLES, SignedTable

# If the copy cannot keep up, compare everything later instead of remembering more rows than this.
MAX_BACKLOG_ROWS = 20_000

_TABLE_BY_CHANGE_KIND = {
    "sso": tables.SSO_SWITCH,
    "role": tables.ROLE_MEMBERS,
    "application": tables.APPLICATIONS,
    "unit-credential": tables.UNIT_GRANTS,
    "config": tables.CONFIGS,
    "mapping": tables.MAPPINGS,
}
SSO_SWITCH_ROW = RowId(tables.SSO_SWITCH.name, ("1",))


class Scope(NamedTuple):
    """The rows of a table whose key begins with `prefix`, or all of them."""

    table: SignedTable
    prefix: str = ""


class Backlog:
    """`announced` rows have changed, so the copy must not serve them. Its values count the announcements, so that one during a
    read is not lost. `wanted` rows were asked for, and the database may have lost the `suspects`. `scopes` must be compared with
    the database. In the `unnamed` ones, many entries have changed. Their records say which, unless release 0.5.0 has changed them.
    """

    def __init__(self) -> None:
        self.announced: dict[RowId, int] = {}
        self.wanted: set[RowId] = set()
        self.suspects: set[RowId] = set()
        self.scopes: set[Scope] = set()
        self.unnamed: set[Scope] = set()
        # Whether the database may have records that the copy lacks.
        self.has_new_records = True
        self.needs_check = True
        # Whether the copy has compared all rows since the change feed has last connected.
        self.is_compared = False
        self._has_work = asyncio.Event()
        self._count = 0
        self._is_own = False

    def begin_step(self) -> None:
        self._has_work.clear()

    async def wait_for_work(self) -> None:
        """Returns at once if work was added since `begin_step`."""
        await self._has_work.wait()

    def add_wanted(self, rows: Iterable[RowId]) -> None:
        """An activation moves a value from NAME.next to NAME. So the copy follows both."""
        for row in rows if len(self.wanted) < MAX_BACKLOG_ROWS else ():
            self.wanted.add(row)
            if row.table == tables.CONFIGS.name:
                self.wanted.add(row._replace(key=(row.key[0], row.key[1].removesuffix(PENDING_SUFFIX))))
            self._has_work.set()

    def add_suspect(self, row: RowId | None) -> None:
        """Any thread may call this."""
        self.has_new_records = True
        if row is not None and len(self.suspects) < MAX_BACKLOG_ROWS:
            self.suspects.add(row)

    def add_scopes(self, *scopes: Scope) -> None:
        self.scopes.update(scopes)
        self._has_work.set()

    def compare_all(self) -> None:
        self.has_new_records = True
        self.add_scopes(*map(Scope, COPIED_TABLES))

    def request_check(self) -> None:
        """Any thread may call this."""
        self.needs_check = True

    def take_check(self) -> bool:
        """Whether somebody has asked for a check of the file since the last call."""
        needs_check, self.needs_check = self.needs_check, False
        return needs_check

    def take_scope(self) -> Scope:
        """Rights come first, and then the other whole tables."""
        scope = min(self.scopes, key=lambda each: (each.prefix, COPIED_TABLES.index(each.table)))
        self.scopes -= {each for each in self.scopes if each == scope or (each.table is scope.table and not scope.prefix)}
        return scope

    def finish(self, announced: dict[RowId, int]) -> None:
        self.announced = {row: count for row, count in self.announced.items() if announced.get(row) != count}

    def blocks(self, rows: Sequence[RowId], *, can_write: bool) -> bool:
        """Whether one of these rows has changed. No rows stand for the rights, which block only until the file says so itself."""
        if rows:
            return any(row in self.announced for row in rows)
        return can_write and any(row.table in {"application", "environment"} for row in self.announced)

    @contextmanager
    def ignoring_changes(self) -> Iterator[None]:
        self._is_own = True
        try:
            yield
        finally:
            self._is_own = False

    def invalidate(self, change: Change) -> None:
        table = _TABLE_BY_CHANGE_KIND.get(change.kind)
        # A grant without its application comes from the ledger, which the copy applies anyway.
        if table is None or self._is_own or (table is tables.UNIT_GRANTS and change.name and not change.application):
            return
        self._count += 1
        self.has_new_records, row = True, _row_of(table, change)
        if row is not None and (len(self.announced) < MAX_BACKLOG_ROWS or table.values is None):
            self.announced[row] = self._count
        elif table.values is not None and change.application:
            self.unnamed.add(Scope(table, change.application))
        else:
            self.scopes.add(Scope(table))
        self._has_work.set()

    def on_connected(self) -> None:
        self.is_compared = False
        self.compare_all()

    def on_disconnected(self) -> None:
        """The next connection compares everything."""
        self.is_compared = False


def _row_of(table: SignedTable, change: Change) -> RowId | None:
    if table is tables.SSO_SWITCH:
        return SSO_SWITCH_ROW
    if table is tables.APPLICATIONS:
        return RowId(table.name, (change.application,)) if change.application else None
    if table is tables.UNIT_GRANTS:
        return RowId(table.name, tuple(change.name.split("/", 1))) if "/" in change.name else None
    return RowId(table.name, (change.application, change.name)) if change.name and table.values is not None else None
