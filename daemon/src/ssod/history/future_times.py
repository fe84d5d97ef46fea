"""Lets the master move changes back to the present that were recorded while the database's clock was ahead.

Otherwise, they and all later changes would seem to be newer than any time that a rollback can name.
"""

from collections.abc import Callable
from contextlib import suppress

from sqlalchemy import bindparam, exists, func, select, update

from ssod.core.clock_watch import JUMP_TOLERANCE
from ssod.core.ha.state import Mastership
from ssod.db import schema as t
from ssod.db.clock import read_database_microseconds
from ssod.db.database import Repository
from ssod.db.environment import lock_environment
from ssod.errors import DatabaseUnavailable
from ssod.node.context import ServiceBase, ServiceContext

BATCH_TIMES = 500

_AT = t.history.c.at
_MOVE = update(t.history).where(bindparam("wrong") == _AT).values(at=bindparam("right"))


class FutureTimesRepository(Repository):
    def move_batch(self, is_future_wrong: Callable[[float], bool], batch_size: int = BATCH_TIMES) -> int:
        """Move the oldest of them, so that the order of all changes stays. Returns how many times were moved."""
        with self._database.transaction() as connection:
            lock_environment(connection)
            now = read_database_microseconds(connection)
            future = now + int(JUMP_TOLERANCE * 1_000_000)
            # An application's `created_at` is signed, and says which changes are its own. They must stay after it.
            if not is_future_wrong(now / 1_000_000) or connection.scalar(
                select(exists().where(t.application.c.created_at > future))
            ):
                return 0
            times = connection.scalars(select(_AT).where(future < _AT).distinct().order_by(_AT).limit(batch_size)).all()
            if times:
                first = max(now, 1 + (connection.scalar(select(func.max(_AT)).where(future >= _AT)) or 0))
                connection.execute(_MOVE, [{"wrong": at, "right": first + number} for number, at in enumerate(times)])
            return len(times)


class FutureTimes(ServiceBase):
    def __init__(self, context: ServiceContext, repository: FutureTimesRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._warn = context.warn

    async def move_back(self) -> None:
        guard = self._node.clock_guard
        if self._node.mastership is not Mastership.ACTIVE or not guard.is_future_wrong():
            return
        with suppress(DatabaseUnavailable):  # DatabasePoller reports this
            if count := await self._executor(self._repository.move_batch, guard.is_future_wrong):
                self._warn(f"the database's clock was ahead, so {count} changes in the history now have the present time")
