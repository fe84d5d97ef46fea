"""What a local copy must still read from the SSO database. It subscribes to the change feed."""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from ssod.core.rights import RowId
from ssod.db.changes import Change
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.rows import COPIED_TABLES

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
_SSO_SWITCH_ROW = RowId(tables.SSO_SWITCH.name, ("1",))


class Scope(NamedTuple):
    """The rows of a table whose key begins with `prefix`, or all of them."""

    table: SignedTable
    prefix: str = ""


def change_of(row: RowId) -> Change | None:
    """The change that drops this row from the caches in memory."""
    if row.table == "unit_credential":
        return Change("unit-credential", "", "/".join(row.key))
    return Change("config" if row.table == "config" else "mapping", *row.key) if row.table in {"config", "mapping"} else None


class Backlog:
    """`announced` rows and roles have changed, so the copy must not serve them. Their values count the announcements, so that one
    during a read is not lost. `wanted` rows were asked for. `scopes` must be compared with the database.
    """

    def __init__(self) -> None:
        self.announced: dict[RowId, int] = {}
        self.announced_roles: dict[str, int] = {}
        self.wanted: set[RowId] = set()
        self.scopes: set[Scope] = set()
        self.needs_check = True
        # The secret under which the last complete check has left all rows.
        self.checked_key_id: str | None = None
        # Whether the copy has compared all rows since the database may have been replaced.
        self.is_compared = False
        # The same, but a change of the secrets does not reset it.
        self.is_compared_since_connect = False
        self._has_work = asyncio.Event()
        self._count = 0
        self._is_own = False

    def begin_step(self) -> None:
        self._has_work.clear()

    async def wait_for_work(self) -> None:
        """Returns at once if work was added since `begin_step`."""
        await self._has_work.wait()

    def add_wanted(self, rows: Iterable[RowId]) -> None:
        if len(self.wanted) < MAX_BACKLOG_ROWS:
            self.wanted.update(rows)
            self._has_work.set()

    def add_scopes(self, *scopes: Scope) -> None:
        self.scopes.update(scopes)
        self._has_work.set()

    def mark_compared(self) -> None:
        self.is_compared = self.is_compared_since_connect = True

    def compare_all(self) -> None:
        self.is_compared = False
        self.add_scopes(*map(Scope, COPIED_TABLES))

    def request_check(self) -> None:
        """Any thread may call this."""
        self.needs_check = True

    def begin_check(self) -> None:
        self.needs_check, self.checked_key_id = False, None

    def end_check(self, key_id: str | None) -> None:
        self.checked_key_id = key_id

    def take_scope(self) -> Scope:
        """Rights come first."""
        scope = min(self.scopes, key=lambda each: (COPIED_TABLES.index(each.table), each.prefix))
        self.scopes -= {each for each in self.scopes if each == scope or (each.table is scope.table and not scope.prefix)}
        return scope

    def finish(self, announced: dict[RowId, int], roles: dict[str, int], wanted: Iterable[RowId]) -> None:
        self.announced = {row: count for row, count in self.announced.items() if announced.get(row) != count}
        self.announced_roles = {role: count for role, count in self.announced_roles.items() if roles.get(role) != count}
        self.wanted.difference_update(wanted)

    def blocks(self, rows: Sequence[RowId], *, can_write: bool) -> bool:
        """Whether one of these rows has changed. No rows stand for the rights, which block only until the file says so itself."""
        if rows:
            return any(row in self.announced for row in rows)
        return can_write and (
            bool(self.announced_roles) or any(row.table in {"application", "environment"} for row in self.announced)
        )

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
        row = _row_of(table, change)
        if table is tables.ROLE_MEMBERS and change.name:
            self.announced_roles[change.name] = self._count
        elif row is not None and (len(self.announced) < MAX_BACKLOG_ROWS or table.values is None):
            self.announced[row] = self._count
        else:
            self.scopes.add(Scope(table, change.application if table.values is not None else ""))
        self._has_work.set()

    def on_connected(self) -> None:
        self.is_compared_since_connect = False
        self.compare_all()

    def on_disconnected(self) -> None:
        """The next connection compares everything."""
        self.is_compared = self.is_compared_since_connect = False


def _row_of(table: SignedTable, change: Change) -> RowId | None:
    if table is tables.SSO_SWITCH:
        return _SSO_SWITCH_ROW
    if table is tables.APPLICATIONS:
        return RowId(table.name, (change.application,)) if change.application else None
    if table is tables.UNIT_GRANTS:
        return RowId(table.name, tuple(change.name.split("/", 1))) if "/" in change.name else None
    return RowId(table.name, (change.application, change.name)) if change.name else None
