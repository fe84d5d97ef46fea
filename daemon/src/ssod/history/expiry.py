"""Lets the master remove the old versions and the records of changes that have expired. It goes through the history in batches."""

from collections.abc import Iterator
from datetime import datetime
from typing import Any, get_args

from sqlalchemy import case, func, select, tuple_

from ssod.core.ha.state import Mastership
from ssod.core.history import (
    DEFAULT_HISTORY_LIMITS,
    Action,
    HistoryLimits,
    change_records_expire_before,
    limits_for,
    oldest_kept_version,
)
from ssod.core.namesakes import BEGINNING_ACTIONS
from ssod.db import schema as t
from ssod.db.applications import read_applications_for_policy
from ssod.db.clock import to_microseconds
from ssod.db.database import Repository
from ssod.db.environment import lock_environment
from ssod.db.expiry import read_expiry_time
from ssod.db.history import delete_old_versions, read_newest_versions
from ssod.db.pagination import index_scan_transaction, is_key_between
from ssod.db.row_changes import RowChanges
from ssod.db.signing.connection import SigningConnection
from ssod.errors import DatabaseUnavailable
from ssod.history.repository import Entry, read_old_definition
from ssod.node.context import ServiceBase, ServiceContext

EXPIRY_BATCH_ROWS = 1000
# After a batch, wait this many times its duration, so that requests have the database.
BATCH_PAUSE_FACTOR = 10
# After the last batch, wait at least this long (seconds), and at least PASS_PAUSE_FACTOR times the duration of all batches.
MIN_PASS_PAUSE_SECONDS = 60.0
PASS_PAUSE_FACTOR = 500

_H, _OLD = t.history.c, t.old_version.c
_ENTRY_COLUMNS = (_H.application, _H.kind, _H.name)
_CURRENT_VERSION = case(
    *(
        (_H.kind == kind, select(table.c.version).where(*condition).scalar_subquery())
        for kind, table, *condition in (
            ("application", t.application, t.application.c.name == _H.name),
            ("config", t.config, t.config.c.application == _H.application, t.config.c.name == _H.name),
            ("mapping", t.mapping, t.mapping.c.application == _H.application, t.mapping.c.principal == _H.name),
        )
    )
)
_OLDEST_KEPT_VERSION = (
    select(_OLD.version)
    .where(_OLD.application == _H.application, _OLD.kind == _H.kind, _OLD.name == _H.name)
    .order_by(_OLD.version)
    .limit(1)
).scalar_subquery()
# The entries that have ever been replaced or deleted, and the grants (db/grant_writer.py).
_ENTRIES_QUERY = (
    select(
        *_ENTRY_COLUMNS,
        func.min(_H.version).label("oldest_recorded"),
        func.max(_H.version).label("newest_recorded"),
        func.min(_H.at).label("first_at"),
        func.max(case((_H.replaced.is_not(None), _H.at))).label("changed_at"),
        _CURRENT_VERSION.label("current"),
        _OLDEST_KEPT_VERSION.label("oldest_kept"),
    )
    .group_by(*_ENTRY_COLUMNS)
    .having((func.max(_H.replaced) > 0) | ((_H.kind == "application") & (_H.name != _H.application)))
)


def _read_limits(connection: SigningConnection, names: set[str]) -> Iterator[tuple[str, HistoryLimits]]:
    """Leaves out an application whose row is rejected, because its real limits are unknown. A deleted one keeps its limits."""
    applications = read_applications_for_policy(connection, names)
    yield from ((each.name, each.history) for each in applications if each.rejected is None)
    deleted = [(name, name) for name in names - {each.name for each in applications}]
    for (name, _unused), newest in read_newest_versions(connection, "application", deleted).items() if deleted else ():
        old = read_old_definition(connection, name, newest.kept)
        yield name, old.application.history if old is not None else DEFAULT_HISTORY_LIMITS


def _add_expired(expired: RowChanges, found: Any, limits: HistoryLimits, now: int) -> None:
    """`found` is a row of _ENTRIES_QUERY."""
    before = change_records_expire_before(limits, now)
    records = {"application": found.application, "kind": found.kind, "name": found.name, "at_to": before - 1}
    if found.kind == "application" and found.name != found.application:
        if found.first_at < before:
            expired.delete(t.history, records)
        return
    newest = max(found.newest_recorded, found.current or 0)
    oldest = oldest_kept_version(limits, newest, max(0, now - found.changed_at) if found.current is None else None)
    if found.oldest_kept is not None and found.oldest_kept < oldest:
        delete_old_versions(expired, found.application, found.kind, found.name, 1, oldest - 1)
    version = min(oldest, found.newest_recorded)
    if found.oldest_recorded < version and found.first_at < before:
        for action in set(get_args(Action)).difference(BEGINNING_ACTIONS if found.kind == "application" else ()):
            expired.delete(t.history, records | {"version_to": version - 1, "action": action})


class ExpiryRepository(Repository):
    def expire_batch(self, after: Entry | None, now: datetime, batch_size: int = EXPIRY_BATCH_ROWS) -> Entry | None:
        """Remove what has expired of the entries after `after`. Returns where to continue, or None at the end."""
        key, time = tuple_(*_ENTRY_COLUMNS), to_microseconds(now)
        window = [] if after is None else [key > tuple_(*after)]
        with index_scan_transaction(self._database) as connection:
            last = connection.execute(
                select(*_ENTRY_COLUMNS).where(*window).order_by(*_ENTRY_COLUMNS).offset(batch_size - 1).limit(1)
            ).first()
            if last is not None and after is not None:
                window = [is_key_between(_ENTRY_COLUMNS, after, last), key != tuple_(*after)]
            elif last is not None:
                window = [key <= tuple_(*last)]
            entries = connection.execute(_ENTRIES_QUERY.where(*window)).all()
            limits = dict(_read_limits(connection, {each.application for each in entries})) if entries else {}
            expired = RowChanges()
            for each in (each for each in entries if each.application in limits):
                _add_expired(expired, each, limits_for(each.kind, limits[each.application]), time)
            if expired:
                lock_environment(connection, share=True)  # a writer removes old versions too, and in another order
                expired.send(connection)
        return None if last is None else Entry(*last)

    def read_expiry_time(self, now: datetime) -> datetime:
        with self._database.read_only_connection() as connection:
            return read_expiry_time(connection, now)


class HistoryExpiry(ServiceBase):
    def __init__(self, context: ServiceContext, repository: ExpiryRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._after: Entry | None = None
        self._pass_seconds = 0.0
        # The seconds until the next call of `expire_batch`.
        self.pause = MIN_PASS_PAUSE_SECONDS

    async def expire_batch(self) -> None:
        self.pause = MIN_PASS_PAUSE_SECONDS
        # Without the keyring, the limits of a deleted application are unknown. After a rollback, people may need every version.
        has_lost_changes = bool(self._node.view.lost_changes.losses) or self._node.rights.has_lost_changes
        if self._node.mastership is not Mastership.ACTIVE or self._node.keyring is None or has_lost_changes:
            return
        started = self._node.clock.monotonic()
        try:
            now = await self._executor(self._repository.read_expiry_time, self._node.utc_now())
            self._after = await self._executor(self._repository.expire_batch, self._after, now)
        except DatabaseUnavailable:
            return  # DatabasePoller reports this
        seconds = self._node.clock.monotonic() - started
        self._pass_seconds += seconds
        if self._after is not None:
            self.pause = BATCH_PAUSE_FACTOR * seconds
        else:
            self.pause, self._pass_seconds = max(MIN_PASS_PAUSE_SECONDS, PASS_PAUSE_FACTOR * self._pass_seconds), 0.0
