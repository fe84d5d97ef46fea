"""Writes an event, such as a lost master, in the format of Alertmanager's webhook messages (version 4).

The message contains names, times and texts, but no secret and no key.
"""

import json
from datetime import UTC, datetime
from typing import NamedTuple

import msgspec

from ssod.core.alerts.kinds import ALERT_KINDS, ALERT_SNAPSHOTS_OVERDUE, ALERT_VALUE_EXPIRES, SentAlert
from ssod.core.durations import format_precise_timestamp

ALERT_RECEIVER_NAME = "ssod"

# The end of an event that is still active. Alertmanager writes a missing time like this.
_ALERTMANAGER_ZERO_TIME = "0001-01-01T00:00:00Z"

_SUBJECT_LABELS = {ALERT_SNAPSHOTS_OVERDUE: "place", ALERT_VALUE_EXPIRES: "entry"}

_FNV_OFFSET, _FNV_PRIME = 0xCBF29CE484222325, 0x100000001B3


class AlertEvent(NamedTuple):
    """An event that began at `began_at`. `ended_at` is None while it is active. `detail` is a sentence for the description in the
    message.
    """

    event: str
    subject: str
    value: str
    began_at: datetime
    ended_at: datetime | None
    detail: str = ""

    @classmethod
    def of(cls, sent: SentAlert, detail: str) -> "AlertEvent":
        ended_at = None if sent.ended_at is None else datetime.fromtimestamp(sent.ended_at, UTC)
        # The row of a value that expires has its date, and the number of days of the last warning.
        value = sent.value.partition(" ")[0] if sent.event == ALERT_VALUE_EXPIRES else sent.value
        return cls(sent.event, sent.subject, value, datetime.fromtimestamp(sent.began_at, UTC), ended_at, detail)


class AlertSource(NamedTuple):
    """The environment of the event, the server that sends it (HOST:PORT), and the location of the runbooks."""

    environment: str
    address: str
    runbooks: str


class AlertmanagerAlert(msgspec.Struct, frozen=True, rename="camel"):
    status: str
    labels: dict[str, str]
    annotations: dict[str, str]
    starts_at: str
    ends_at: str
    generator_url: str = msgspec.field(name="generatorURL")
    fingerprint: str


class AlertmanagerMessage(msgspec.Struct, frozen=True, rename="camel"):
    receiver: str
    status: str
    alerts: list[AlertmanagerAlert]
    group_labels: dict[str, str]
    common_labels: dict[str, str]
    common_annotations: dict[str, str]
    external_url: str = msgspec.field(name="externalURL")
    version: str
    group_key: str
    truncated_alerts: int


def encode_alertmanager_message(alert_event: AlertEvent, origin: AlertSource) -> bytes:
    """The body of the webhook request, which a hook program reads from its standard input."""
    kind = ALERT_KINDS[alert_event.event]
    group = {"alertname": alert_event.event, "environment": origin.environment}
    subject = {_SUBJECT_LABELS.get(alert_event.event, "server"): alert_event.subject}
    if alert_event.event == ALERT_VALUE_EXPIRES:  # so that a receiver can route it to the team
        subject["application"] = alert_event.subject.partition("/")[0]
    labels = dict(sorted({**group, "severity": kind.severity.value, **(subject if alert_event.subject else {})}.items()))
    annotations = {
        "description": f"{alert_event.detail} {kind.description}".strip(),
        "runbook_url": f"{origin.runbooks.rstrip('/')}/{kind.runbook}.md",
        "summary": kind.summary.format(environment=origin.environment, value=alert_event.value, **subject),
    }
    status = "firing" if alert_event.ended_at is None else "resolved"
    ends_at = format_precise_timestamp(alert_event.ended_at) if alert_event.ended_at is not None else _ALERTMANAGER_ZERO_TIME
    url = f"https://{origin.address}"
    alert = AlertmanagerAlert(
        status,
        labels,
        annotations,
        format_precise_timestamp(alert_event.began_at),
        ends_at,
        f"{url}/metrics",
        alert_fingerprint(labels),
    )
    key = "{}:{" + ", ".join(f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in group.items()) + "}"
    return msgspec.json.encode(
        AlertmanagerMessage(ALERT_RECEIVER_NAME, status, [alert], group, labels, annotations, url, "4", key, 0)
    )


def alert_fingerprint(labels: dict[str, str]) -> str:
    """The fingerprint that Prometheus computes for these labels: an FNV-1a hash of the names and values, sorted by name. The byte
    0xff follows each name and each value.
    """
    total = _FNV_OFFSET
    for name in sorted(labels):
        for byte in f"{name}\0{labels[name]}\0".encode().replace(b"\0", b"\xff"):
            total = ((total ^ byte) * _FNV_PRIME) & 0xFFFFFFFFFFFFFFFF
    return f"{total:016x}"
