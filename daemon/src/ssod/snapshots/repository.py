"""Stores what each place has saved, so that all servers can show it, and a new master can carry on."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Annotated, NamedTuple

import msgspec
from sqlalchemy import delete, func, insert, select

from ssod.core.backups import PLACE_OF_PLAYBOOKS
from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.core.snapshot_loss import Checkpoint
from ssod.db import schema as t
from ssod.db.clock import read_database_microseconds
from ssod.db.database import Repository
from ssod.db.environment import read_environment, require_master_of_epoch
from ssod.db.snapshot_notes import NOTE_KIND, Notes, parse_notes, put_checkpoint, put_mark, remove_marks
from ssod.schemas.snapshots import PlaceKind

MICROSECONDS = 1_000_000
Microseconds = Annotated[int, msgspec.Meta(ge=0, lt=1 << 57)]  # Python can print these dates
# The table has no column for `removal_error`, so it gets a row of its own. Older versions skip this kind. No place has such a name.
_REMOVAL_KIND, _REMOVAL_PREFIX = "removal", "#removal "
# The row with the fingerprint of the newest key. It is no note, because older versions take an unknown note for a mark.
_KEY_KIND, _KEY_NAME = "key", "#key"


class PlaceState(NamedTuple):
    """`snapshot` is the newest one that was read back there. Times are in microseconds since 1970, by the database's clock."""

    name: str
    kind: PlaceKind
    snapshot: str | None = None
    taken_at: Microseconds | None = None
    unsaved_since: Microseconds | None = None
    error: str | None = None
    removal_error: str | None = None


class StoredStates(NamedTuple):
    """`now` is the database's time."""

    places: list[PlaceState]
    notes: Notes
    now: int
    has_master: bool


def earliest(*times: int | None) -> int | None:
    return min((each for each in times if each is not None), default=None)


class SnapshotRepository(Repository):
    def read(self) -> StoredStates:
        place = t.snapshot_place
        # The history shows a change before the master notes it.
        first_change = select(func.min(t.history.c.at)).where(t.history.c.at >= place.c.taken_at).scalar_subquery()
        with self._database.read_only_connection() as connection:
            rows = connection.execute(select(place, first_change)).all()
            confirmed_at = connection.scalar(select(t.environment.c.confirmed_at))
            now = read_database_microseconds(connection)
        states = []
        removal_errors = {row.name.removeprefix(_REMOVAL_PREFIX): row.error for row in rows if row.kind == _REMOVAL_KIND}
        for *columns, changed_at in rows:
            with suppress(msgspec.ValidationError):  # it is a note, or no master has written it
                state = msgspec.convert([*columns, removal_errors.get(columns[0])], PlaceState)
                # A change from the future was made before the database's clock was set back.
                is_past = isinstance(changed_at, int) and changed_at <= now
                states.append(state._replace(unsaved_since=earliest(state.unsaved_since, changed_at if is_past else None)))
        has_master = confirmed_at is not None and abs(now / MICROSECONDS - confirmed_at) <= MASTER_LEASE_SECONDS
        notes = parse_notes((row.name, row.kind, row.snapshot, row.error) for row in rows)
        return StoredStates(sorted(states, key=lambda state: (state.kind != "server", state.name)), notes, now, has_master)

    def has_later_backup(self, sha256: str) -> bool:
        """Whether a playbook has made a backup after this one. Backups that people make with ssoctl do not change the key."""
        backup = t.backup.c
        relevant = backup.place.contains(PLACE_OF_PLAYBOOKS) | (backup.sha256 == sha256)
        newest = self._database.fetch_all(select(backup.sha256).where(relevant).order_by(backup.verified_at.desc()).limit(1))
        return any(row.sha256 != sha256 for row in newest)

    def read_key_fingerprint(self) -> str | None:
        rows = self._database.fetch_all(select(t.snapshot_place.c.error).where(t.snapshot_place.c.name == _KEY_NAME))
        return rows[0].error if rows else None

    def store_key_fingerprint(self, server: str, epoch: int, fingerprint: str) -> None:
        """Raises StaleEpoch."""
        with self._database.transaction() as connection:
            require_master_of_epoch(read_environment(connection), server, epoch)
            connection.execute(delete(t.snapshot_place).filter_by(name=_KEY_NAME))
            connection.execute(insert(t.snapshot_place).values(name=_KEY_NAME, kind=_KEY_KIND, error=fingerprint))

    def count_rows(self) -> dict[str, int]:
        """The number of rows in the tables with entries and values."""
        tables = (t.application, t.config, t.config_value, t.mapping, t.mapping_value)
        (counts,) = self._database.fetch_all(select(*(select(func.count()).select_from(each).scalar_subquery() for each in tables)))
        return {str(table.name): count for table, count in zip(tables, counts, strict=True)}

    def store_checkpoint(self, server: str, epoch: int, checkpoint: Checkpoint, seen_marks: Mapping[str, str]) -> None:
        """Raises StaleEpoch."""
        with self._database.transaction() as connection:
            require_master_of_epoch(read_environment(connection), server, epoch)
            put_checkpoint(connection, checkpoint)
            remove_marks(connection, seen_marks)

    def mark_as_repaired(self) -> None:
        with self._database.transaction() as connection:
            put_mark(connection, "repaired")

    def replace(self, server: str, epoch: int, states: Iterable[PlaceState]) -> None:
        """Raises StaleEpoch."""
        with self._database.transaction() as connection:
            require_master_of_epoch(read_environment(connection), server, epoch)
            connection.execute(delete(t.snapshot_place).where(t.snapshot_place.c.kind.not_in([NOTE_KIND, _KEY_KIND])))
            connection.execute(insert(t.snapshot_place), [row for state in states for row in _to_rows(state)])


def _to_rows(state: PlaceState) -> Iterator[dict[str, object]]:
    row = state._asdict()
    removal_error = row.pop("removal_error")
    yield row
    if removal_error is not None:
        yield dict.fromkeys(row) | {"name": _REMOVAL_PREFIX + state.name, "kind": _REMOVAL_KIND, "error": removal_error}
