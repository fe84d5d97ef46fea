"""Stores what each place has saved, so that all servers can show it, and a new master can carry on."""

from collections.abc import Iterable
from typing import NamedTuple

from sqlalchemy import delete, func, insert, select

from ssod.db import schema as t
from ssod.db.clock import read_database_microseconds
from ssod.db.database import Repository
from ssod.db.environment import read_environment, require_master_of_epoch
from ssod.schemas.snapshots import PlaceKind

MICROSECONDS = 1_000_000


class PlaceState(NamedTuple):
    """`snapshot` is the newest one that was read back there. Times are in microseconds since 1970, by the database's clock."""

    name: str
    kind: PlaceKind
    snapshot: str | None = None
    taken_at: int | None = None
    unsaved_since: int | None = None
    error: str | None = None


class SnapshotRepository(Repository):
    def read(self) -> tuple[list[PlaceState], int]:
        """The places, and the database's time. The history also shows the changes that no master has noted."""
        place = t.snapshot_place
        first_change = select(func.min(t.history.c.at)).where(t.history.c.at >= place.c.taken_at).scalar_subquery()
        with self._database.read_only_connection() as connection:
            rows = connection.execute(select(place, first_change)).all()
            now = read_database_microseconds(connection)
        states = []
        for *columns, changed_at in rows:
            state = PlaceState(*columns)
            # A change from the future was made before the database's clock was set back.
            times = [state.unsaved_since, changed_at if changed_at is not None and changed_at <= now else None]
            states.append(state._replace(unsaved_since=min((each for each in times if each is not None), default=None)))
        return sorted(states, key=lambda state: (state.kind != "server", state.name)), now

    def replace(self, server: str, epoch: int, states: Iterable[PlaceState]) -> None:
        """Raises StaleEpoch."""
        with self._database.transaction() as connection:
            require_master_of_epoch(read_environment(connection), server, epoch)
            connection.execute(delete(t.snapshot_place))
            connection.execute(insert(t.snapshot_place), [state._asdict() for state in states])
