"""Reads and writes automatic takeovers in the SSO database: makes a standby the master, pauses takeovers, and records the reports
of the standbys.

Times are by the database's clock.
"""

from __future__ import annotations

from typing import Any

from sqlalchemy import Connection, delete, insert, or_, select, update

from ssod.core.alerts.conditions import Reported
from ssod.core.ha.staleness import SILENT_SECONDS
from ssod.core.ha.takeover import ITSELF, MOST_TAKEOVERS, TOO_MANY, Pause, Said, Situation, Takeover, is_recent, lasting
from ssod.db import schema as t
from ssod.db.clock import clock
from ssod.db.environment import Database, make_master, read_environment, read_servers
from ssod.db.records import Environment


def _pauses(connection: Connection) -> tuple[Pause, ...]:
    rows = connection.execute(select(t.takeover_pause).order_by(t.takeover_pause.c.since))
    return tuple(Pause(row.reason, row.by, row.since, row.until) for row in rows)


def _key_id(environment: Environment) -> str | None:
    return environment.current_key_id.hex() if environment.current_key_id is not None else None


def _takeover(row: Any) -> Takeover:
    return Takeover(row.epoch, row.server, row.earlier, row.reason, row.lost_at, row.at, row.acted_at)


def _newest(connection: Connection) -> tuple[Takeover, ...]:
    """The last MOST_TAKEOVERS takeovers, newest first. Sort them by epoch, not by time, because clocks may be set back."""
    rows = connection.execute(select(t.takeover).order_by(t.takeover.c.epoch.desc()).limit(MOST_TAKEOVERS))
    return tuple(map(_takeover, rows))


def read_said(connection: Connection) -> tuple[Said, ...]:
    """The last report of each standby, including removed ones."""
    rows = connection.execute(select(t.takeover_standby)).all()
    return tuple(Said(row.server, row.rank, row.after, tuple(row.unfit), row.at) for row in rows)


def _master_problems(connection: Connection, environment: Environment, now: float) -> tuple[str, ...]:
    """What the master has reported about itself. A report from before its epoch was that of a standby, and does not count."""
    row = connection.execute(select(t.takeover_standby).filter_by(server=environment.master)).one_or_none()
    if row is None or row.after is None or environment.epoch_since is None:
        return ()
    return tuple(row.unfit) if row.at > max(environment.epoch_since.timestamp(), now - SILENT_SECONDS) else ()


class TakeoverRepository:
    def __init__(self, database: Database) -> None:
        self._database = database

    def read_situation(self, newest_epoch: int = 0, newest_master: str | None = None) -> Situation:
        """Read what a standby needs to decide about a takeover. The arguments are the newest that the caller has seen."""
        with self._database.reads() as connection:
            environment = read_environment(connection)
            pauses = _pauses(connection)
            newest = _newest(connection)
            now = clock(connection)  # read the clock last, so that nothing in the rows above has happened after `now`
            problems = _master_problems(connection, environment, now)
        return Situation(
            now,
            environment.master,
            environment.epoch,
            environment.holder,
            _key_id(environment),
            lasting(pauses, now),
            newest,
            newest_epoch,
            newest_master,
            problems,
        )

    def said(self) -> tuple[Said, ...]:
        """The last report of each standby, including removed ones."""
        with self._database.reads() as connection:
            return read_said(connection)

    def servers(self) -> tuple[Reported, ...]:
        with self._database.reads() as connection:
            return tuple(
                Reported(each.name, each.may_become_master, each.key_id, each.sealed_key_id, each.last_seen, each.epoch)
                for each in read_servers(connection)
            )

    def say(self, server: str, rank: int, after: float | None, unfit: list[str]) -> None:
        said, mine = t.takeover_standby, t.takeover_standby.c.server == server
        with self._database.transaction() as connection:
            values = {"rank": rank, "after": after, "unfit": unfit, "at": clock(connection)}
            if connection.execute(update(said).where(mine).values(values)).rowcount == 0:
                connection.execute(delete(said).where(said.c.server.not_in(select(t.server.c.name))))
                connection.execute(insert(said).values(server=server, **values))

    def take_over(self, server: str, seen: Situation, reason: str, lost_at: float) -> int | None:
        """Make `server` the master instead of the lost one in `seen`. Returns the new epoch. If there have now been too many
        takeovers, also begins a pause.

        Returns None and changes nothing if there is a pause, or if the database has changed since `seen`: the lost master has
        confirmed its mastership again, or the master or the secret has changed. The confirmations of an unfit master do not count.
        """
        with self._database.transaction() as connection:
            found = read_environment(connection, lock=True)
            now = clock(connection)
            if (seen.master, seen.epoch, seen.key_id, seen.holder.id) != (
                found.master,
                found.epoch,
                _key_id(found),
                found.holder.id,
            ):
                return None
            if seen.holder.at != found.holder.at and not seen.is_master_unfit:
                return None
            if lasting(_pauses(connection), now):
                return None
            epoch = make_master(connection, self._database.instance, server, max(found.epoch, seen.newest_epoch) + 1)
            takeover = Takeover(epoch, server, str(found.master or seen.newest_master), reason, lost_at, now)
            # Delete takeovers of this epoch or a later one. They are from before somebody restored an older copy of the database.
            connection.execute(delete(t.takeover).where(t.takeover.c.epoch >= epoch))
            connection.execute(insert(t.takeover).values(takeover._asdict()))
            if sum(is_recent(each, now) for each in _newest(connection)) == MOST_TAKEOVERS:
                _put_pause(connection, Pause(TOO_MANY, ITSELF, now, None))
            return epoch

    def acted(self, epoch: int) -> Takeover | None:
        """After the takeover that began `epoch`, record that the new master has started to work. Returns the takeover, which shows
        how long there was no master.
        """
        mine = t.takeover.c.epoch == epoch
        with self._database.transaction() as connection:
            connection.execute(update(t.takeover).where(mine, t.takeover.c.acted_at.is_(None)).values(acted_at=clock(connection)))
            row = connection.execute(select(t.takeover).where(mine)).one_or_none()
        return _takeover(row) if row is not None else None

    def pause(self, reason: str, by: str, seconds: float | None) -> Pause:
        """Pause takeovers for `seconds`. If `seconds` is None, the pause lasts until somebody ends it. If there is a pause with the
        same reason, replace it.
        """
        with self._database.transaction() as connection:
            read_environment(connection, lock=True)  # a takeover locks this too, so the two run one after the other
            now = clock(connection)
            pause = Pause(reason, by, now, now + seconds if seconds is not None else None)
            _put_pause(connection, pause)
            return pause

    def resume(self, reason: str | None) -> tuple[Pause, ...]:
        """End the pause with this reason, or all pauses if it is None. Returns the pauses that were still active."""
        with self._database.transaction() as connection:
            read_environment(connection, lock=True)
            now = clock(connection)
            ended = tuple(each for each in lasting(_pauses(connection), now) if reason in {None, each.reason})
            over = t.takeover_pause.c.reason == reason if reason is not None else t.takeover_pause.c.reason.is_not(None)
            connection.execute(delete(t.takeover_pause).where(or_(over, t.takeover_pause.c.until <= now)))
            return ended


def _put_pause(connection: Connection, pause: Pause) -> None:
    connection.execute(delete(t.takeover_pause).where(t.takeover_pause.c.reason == pause.reason))
    connection.execute(insert(t.takeover_pause).values(pause._asdict()))
