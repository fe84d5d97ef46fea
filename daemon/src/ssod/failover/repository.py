"""Reads and writes automatic takeovers in the SSO database: makes a standby the master, pauses takeovers, and records the reports
of the standbys.

Times are by the database's clock.
"""

from collections.abc import Sequence
from typing import Any

from sqlalchemy import Connection, delete, insert, or_, select, update

from ssod.core.alerts.conditions import LastServerReport
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS
from ssod.core.ha.takeover import (
    MAX_TAKEOVERS_PER_WINDOW,
    REASON_TOO_MANY_TAKEOVERS,
    SYSTEM_CALLER,
    Pause,
    StandbyReport,
    Takeover,
    TakeoverState,
    active_takeover_pauses,
    is_recent_takeover,
)
from ssod.db import schema as t
from ssod.db.clock import read_database_clock
from ssod.db.database import Repository
from ssod.db.environment import lock_and_read_environment, read_environment
from ssod.db.expiry import read_expiry_time
from ssod.db.mastership import make_master
from ssod.db.records import Environment
from ssod.db.servers import read_servers


def _read_takeover_pauses(connection: Connection) -> tuple[Pause, ...]:
    rows = connection.execute(select(t.takeover_pause).order_by(t.takeover_pause.c.since))
    return tuple(Pause(row.reason, row.by, row.since, row.until) for row in rows)


def _current_key_id_hex(environment: Environment) -> str | None:
    return environment.current_key_id.hex() if environment.current_key_id is not None else None


def _takeover_from_row(row: Any) -> Takeover:
    return Takeover(row.epoch, row.server, row.earlier, row.reason, row.lost_at, row.at, row.acted_at)


def _read_latest_takeovers(connection: Connection) -> tuple[Takeover, ...]:
    """The last MAX_TAKEOVERS_PER_WINDOW takeovers, newest first. Sort by epoch, not by time, because clocks may be set back."""
    rows = connection.execute(select(t.takeover).order_by(t.takeover.c.epoch.desc()).limit(MAX_TAKEOVERS_PER_WINDOW))
    return tuple(map(_takeover_from_row, rows))


def read_standby_reports(connection: Connection) -> tuple[StandbyReport, ...]:
    """The last report of each standby, including removed ones."""
    rows = connection.execute(select(t.takeover_standby)).all()
    return tuple(StandbyReport(row.server, row.rank, row.after, tuple(row.unfit), row.at) for row in rows)


def _read_master_problems(connection: Connection, environment: Environment, now: float) -> tuple[str, ...]:
    """What the master has reported about itself. A report from before its epoch was that of a standby, and does not count."""
    row = connection.execute(select(t.takeover_standby).filter_by(server=environment.master)).one_or_none()
    if row is None or row.after is None or environment.epoch_since is None:
        return ()
    began = environment.epoch_since.timestamp()  # it is in the future if the clock has gone back
    return tuple(row.unfit) if row.at > max(began if began <= now else 0, now - REPORT_STALE_AFTER_SECONDS) else ()


class TakeoverRepository(Repository):
    def read_state(self, newest_epoch: int = 0, newest_master: str | None = None) -> TakeoverState:
        """Read what a standby needs to decide about a takeover. The arguments are the newest that the caller has seen."""
        with self._database.read_only_connection() as connection:
            environment = read_environment(connection)
            pauses = _read_takeover_pauses(connection)
            newest = _read_latest_takeovers(connection)
            now = read_database_clock(connection)  # read the clock last, so that nothing in the rows above has happened after `now`
            problems = _read_master_problems(connection, environment, now)
        return TakeoverState(
            now,
            environment.master,
            environment.epoch,
            environment.holder,
            _current_key_id_hex(environment),
            active_takeover_pauses(pauses, now),
            newest,
            newest_epoch,
            newest_master,
            problems,
        )

    def read_reports(self) -> tuple[StandbyReport, ...]:
        """The last report of each standby, including removed ones."""
        with self._database.read_only_connection() as connection:
            return read_standby_reports(connection)

    def read_servers(self) -> tuple[LastServerReport, ...]:
        with self._database.read_only_connection() as connection:
            return tuple(
                LastServerReport(each.name, each.may_become_master, each.key_id, each.sealed_key_id, each.last_seen, each.epoch)
                for each in read_servers(connection)
            )

    def put_standby_report(self, server: str, rank: int, after: float | None, problems: Sequence[str]) -> None:
        table, is_own_row = t.takeover_standby, t.takeover_standby.c.server == server
        with self._database.transaction() as connection:
            values = {"rank": rank, "after": after, "unfit": list(problems), "at": read_database_clock(connection)}
            if connection.execute(update(table).where(is_own_row).values(values)).rowcount == 0:
                connection.execute(delete(table).where(table.c.server.not_in(select(t.server.c.name))))
                connection.execute(insert(table).values(server=server, **values))

    def take_over(self, server: str, expected: TakeoverState, reason: str, lost_at: float) -> int | None:
        """Make `server` the master instead of the lost one in `expected`. Returns the new epoch. If there have now been too many
        takeovers, also begins a pause.

        Returns None and changes nothing if there is a pause, or if the database has changed since `expected`: the lost master has
        confirmed its mastership again, or the master or the secret has changed. The confirmations of an unfit master do not count.
        """
        with self._database.transaction() as connection:
            actual = lock_and_read_environment(connection)
            now = read_database_clock(connection)
            current = (actual.master, actual.epoch, _current_key_id_hex(actual), actual.holder.id)
            if current != (expected.master, expected.epoch, expected.key_id, expected.holder.id):
                return None
            if expected.holder.confirmed_at != actual.holder.confirmed_at and not expected.is_master_unfit:
                return None
            if active_takeover_pauses(_read_takeover_pauses(connection), now):
                return None
            epoch = make_master(connection, self._database.instance, server, max(actual.epoch, expected.newest_epoch) + 1)
            takeover = Takeover(epoch, server, str(actual.master or expected.newest_master), reason, lost_at, now)
            # Delete takeovers of this epoch or a later one. They are from before somebody restored an older copy of the database.
            connection.execute(delete(t.takeover).where(t.takeover.c.epoch >= epoch))
            connection.execute(insert(t.takeover).values(takeover._asdict()))
            if sum(is_recent_takeover(each, now) for each in _read_latest_takeovers(connection)) == MAX_TAKEOVERS_PER_WINDOW:
                _put_takeover_pause(connection, Pause(REASON_TOO_MANY_TAKEOVERS, SYSTEM_CALLER, now, None))
            return epoch

    def mark_completed(self, epoch: int) -> Takeover | None:
        """After the takeover that began `epoch`, record that the new master has started to work. Returns the takeover, which shows
        how long there was no master.
        """
        in_epoch = t.takeover.c.epoch == epoch
        with self._database.transaction() as connection:
            connection.execute(
                update(t.takeover).where(in_epoch, t.takeover.c.acted_at.is_(None)).values(acted_at=read_database_clock(connection))
            )
            row = connection.execute(select(t.takeover).where(in_epoch)).one_or_none()
        return _takeover_from_row(row) if row is not None else None

    def pause(self, reason: str, by: str, seconds: float | None) -> Pause:
        """Pause takeovers for `seconds`. If `seconds` is None, the pause lasts until somebody ends it. If there is a pause with the
        same reason, replace it.
        """
        with self._database.transaction() as connection:
            lock_and_read_environment(connection)  # a takeover locks this too, so the two run one after the other
            now = read_database_clock(connection)
            pause = Pause(reason, by, now, now + seconds if seconds is not None else None)
            _put_takeover_pause(connection, pause)
            return pause

    def resume(self, reason: str | None) -> tuple[Pause, ...]:
        """End the pause with this reason, or all pauses if it is None. Returns the pauses that were still active."""
        with self._database.transaction() as connection:
            lock_and_read_environment(connection)
            now = read_database_clock(connection)
            ended = tuple(
                each for each in active_takeover_pauses(_read_takeover_pauses(connection), now) if reason in {None, each.reason}
            )
            is_selected = t.takeover_pause.c.reason == reason if reason is not None else t.takeover_pause.c.reason.is_not(None)
            has_expired = t.takeover_pause.c.until <= read_expiry_time(connection).timestamp()
            connection.execute(delete(t.takeover_pause).where(or_(is_selected, has_expired)))
            return ended


def _put_takeover_pause(connection: Connection, pause: Pause) -> None:
    connection.execute(delete(t.takeover_pause).where(t.takeover_pause.c.reason == pause.reason))
    connection.execute(insert(t.takeover_pause).values(pause._asdict()))
