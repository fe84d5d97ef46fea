"""Decides which events to send about values that expire. Times are in seconds since 1970."""

import hashlib
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ssod.core.alerts.kinds import ALERT_VALUE_EXPIRES, AlertCondition, AlertNotification, SentAlert, due_alert_notifications
from ssod.core.config_notes import Expiry
from ssod.core.durations import format_unix_time
from ssod.core.field_dates import SECONDS_PER_DAY

WARNING_DAYS = (1, 7, 30)
# The limit of the column `subject`.
_MAX_SUBJECT_LENGTH = 253


class ExpiringValue(NamedTuple):
    application: str
    config: str
    field: str
    contact: str
    expiry: Expiry

    @property
    def subject(self) -> str:
        name = f"{self.application}/{self.config}/{self.field}"
        if len(name) <= _MAX_SUBJECT_LENGTH:
            return name
        return f"{name[: _MAX_SUBJECT_LENGTH - 17]}~{hashlib.sha256(name.encode()).hexdigest()[:16]}"


def warning_days(expiry: Expiry, now: float) -> int | None:
    """The last warning that is due. A value that is changed every week gets none for 7 or 30 days, because it would never end."""
    periods = [days for days in WARNING_DAYS if days == 1 or not expiry.lifetime or days * SECONDS_PER_DAY < expiry.lifetime]
    return next((days for days in periods if expiry.at - now <= days * SECONDS_PER_DAY), None)


def count_warnings(values: Iterable[ExpiringValue], now: float) -> dict[int, int]:
    """For each warning, how many values have reached it. 0 stands for those that have expired."""
    reached = [0 if each.expiry.at <= now else warning_days(each.expiry, now) for each in values]
    return {days: sum(each is not None and each <= days for each in reached) for days in (0, *WARNING_DAYS)}


def due_expiry_notifications(values: Iterable[ExpiringValue], sent: Iterable[SentAlert], now: float) -> Iterator[AlertNotification]:
    """A notification with an active condition and a `sent` event repeats that event, for a nearer warning or another date."""
    known = [each for each in sent if each.event == ALERT_VALUE_EXPIRES]
    still_open = {each.subject: each for each in known if each.ended_at is None}
    active = {each.subject: _condition(each, days, now) for each in values if (days := warning_days(each.expiry, now))}
    ended = [AlertCondition(ALERT_VALUE_EXPIRES, subject, is_active=False) for subject in sorted(still_open.keys() - active.keys())]
    for subject, condition in active.items():
        if subject in still_open and still_open[subject].value != condition.value:
            yield AlertNotification(condition, still_open[subject])
    yield from due_alert_notifications([*active.values(), *ended], known, now)


def _condition(value: ExpiringValue, days: int, now: float) -> AlertCondition:
    when = "has expired" if value.expiry.at <= now else f"expires within {days} day{'s' * (days != 1)}"
    detail = (
        f"The field {value.field} of the configuration {value.config} of the application {value.application} {when}."
        f" Contact: {value.contact or 'none'}."
    )
    return AlertCondition(
        ALERT_VALUE_EXPIRES, value.subject, True, value=f"{format_unix_time(value.expiry.at)} {days}", detail=detail
    )
