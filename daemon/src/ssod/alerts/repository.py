"""Records in the SSO database which events were sent to people. Several servers may see the same event, but only the one that
records it first may send it.

Times are by the database's clock.
"""

from sqlalchemy import ColumnElement, Connection, delete, func, insert, select, update

from ssod.core.alerts.conditions import EnvironmentAlertFacts, LastServerReport
from ssod.core.alerts.kinds import ALERT_HOLD_OFF_SECONDS, AlertNotification, SentAlert
from ssod.db import schema as t
from ssod.db.bulk import delete_some
from ssod.db.clock import read_database_clock
from ssod.db.database import Repository
from ssod.db.environment import read_environment
from ssod.db.expiry import read_expiry_time
from ssod.db.servers import read_servers
from ssod.errors import VersionConflict
from ssod.failover.repository import read_standby_reports

# Delete an event this long after its end (seconds). This must be longer than ALERT_HOLD_OFF_SECONDS.
ENDED_ALERT_RETENTION_SECONDS = 86_400.0

# Until an event has arrived, the table also has a copy of its row, with this prefix in the name.
_UNSENT_PREFIX = "unsent "
_IS_UNSENT = t.told_event.c.event.startswith(_UNSENT_PREFIX)


def _read_rows(connection: Connection, condition: ColumnElement[bool]) -> tuple[SentAlert, ...]:
    rows = connection.execute(select(t.told_event).where(condition))
    return tuple(
        SentAlert(row.event.removeprefix(_UNSENT_PREFIX), row.subject, row.value, row.began_at, row.ended_at) for row in rows
    )


def _read_sent(connection: Connection) -> tuple[SentAlert, ...]:
    return _read_rows(connection, ~_IS_UNSENT)


def _unsent_row_of(alert: SentAlert) -> ColumnElement[bool]:
    return (t.told_event.c.event == _UNSENT_PREFIX + alert.event) & (t.told_event.c.subject == alert.subject)


def _add_unsent(connection: Connection, alert: SentAlert) -> SentAlert:
    connection.execute(delete(t.told_event).where(_unsent_row_of(alert)))
    connection.execute(insert(t.told_event).values(alert._replace(event=_UNSENT_PREFIX + alert.event)._asdict()))
    return alert


def _is_still_open(sent: SentAlert) -> ColumnElement[bool]:
    """Compare the time of the beginning, because the same event may have ended and begun again in the meantime."""
    event = t.told_event.c
    return (
        (event.event == sent.event) & (event.subject == sent.subject) & (event.began_at == sent.began_at) & event.ended_at.is_(None)
    )


class AlertRepository(Repository):
    def read_sent(self) -> tuple[SentAlert, ...]:
        with self._database.read_only_connection() as connection:
            return _read_sent(connection)

    def read_unsent(self) -> tuple[tuple[SentAlert, ...], float]:
        """The events that have not arrived yet, and the present time."""
        with self._database.read_only_connection() as connection:
            return _read_rows(connection, _IS_UNSENT), read_database_clock(connection)

    def record_delivery(self, alert: SentAlert) -> None:
        """A later message about the same event stays unsent."""
        event = t.told_event.c
        is_same = (event.began_at == alert.began_at) & (event.ended_at == alert.ended_at)
        with self._database.transaction() as connection:
            connection.execute(delete(t.told_event).where(_unsent_row_of(alert), is_same))

    def read_environment_view(self, servers: bool) -> EnvironmentAlertFacts:
        """Read what is needed to check the events. `servers` says whether to read the enrolled servers too."""
        with self._database.read_only_connection() as connection:
            environment = read_environment(connection)
            reported = None
            if servers:
                reported = tuple(
                    LastServerReport(each.name, each.may_become_master, each.key_id, each.sealed_key_id, each.last_seen, each.epoch)
                    for each in read_servers(connection)
                )
            standby_reports = read_standby_reports(connection) if servers else ()
            sent = _read_sent(connection)
            now = read_database_clock(connection)  # read the clock last, so that nothing in the rows above has happened after `now`
        current = next((key for key in environment.keys if key.key_id == environment.current_key_id), None)
        return EnvironmentAlertFacts(
            now,
            environment.master,
            environment.epoch,
            environment.confirmation,
            current.key_id.hex() if current is not None else None,
            current.created_at if current is not None else None,
            environment.backup is not None,
            reported,
            sent,
            standby_reports,
        )

    def record(self, notification: AlertNotification) -> SentAlert | None:
        """If this returns an event, the caller must send it."""
        condition, sent = notification
        if sent is None:
            return self.record_start(condition.event, condition.subject, condition.value)
        return self._record_repetition(sent, condition.value) if condition.is_active else self.record_end(sent)

    def _record_repetition(self, sent: SentAlert, value: str) -> SentAlert | None:
        with self._database.transaction() as connection:
            now = read_database_clock(connection)
            repeated = connection.execute(
                update(t.told_event).where(_is_still_open(sent)).values(value=value, began_at=now)
            ).rowcount
            return _add_unsent(connection, sent._replace(value=value, began_at=now)) if repeated == 1 else None

    def record_start(self, event: str, subject: str, value: str) -> SentAlert | None:
        """Record the beginning of an event. If this returns an event, the caller must send it. If this returns None, another server
        sends it, or the same event ended less than ALERT_HOLD_OFF_SECONDS ago.
        """
        same = (t.told_event.c.event == event, t.told_event.c.subject == subject)
        try:
            with self._database.transaction() as connection:
                now = read_database_clock(connection)
                expired = read_expiry_time(connection).timestamp() - ENDED_ALERT_RETENTION_SECONDS
                delete_some(connection, t.told_event, t.told_event.c.ended_at < expired)
                reopen = (
                    update(t.told_event)
                    .where(*same, func.abs(t.told_event.c.ended_at - now) >= ALERT_HOLD_OFF_SECONDS)
                    .values(value=value, began_at=now, ended_at=None)
                )
                sent = SentAlert(event, subject, value, now, None)
                if connection.execute(reopen).rowcount == 1:
                    return _add_unsent(connection, sent)
                if connection.execute(select(t.told_event.c.event).where(*same)).first():
                    return None
                connection.execute(insert(t.told_event).values(sent._asdict()))
                return _add_unsent(connection, sent)
        except VersionConflict:  # another server has recorded the event at the same moment
            return None

    def record_end(self, sent: SentAlert) -> SentAlert | None:
        """Record the end of an event. If this returns an event, the caller must send its end. If this returns None, another server
        does so.
        """
        with self._database.transaction() as connection:
            now = read_database_clock(connection)
            ended = connection.execute(update(t.told_event).where(_is_still_open(sent)).values(ended_at=now)).rowcount
            return _add_unsent(connection, sent._replace(ended_at=now)) if ended == 1 else None
