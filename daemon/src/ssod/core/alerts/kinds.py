"""Defines the events that ssod reports to people, such as a lost master, and decides which of them to send now.

The Prometheus alerts in roles/monitoring/templates/rules.yml.j2 report the same events. A test compares the two.
core/alerts/conditions.py decides which events are active.
"""

from collections.abc import Iterable, Mapping
from enum import StrEnum
from typing import NamedTuple

# After an event has ended, it is not sent again for this many seconds. So a flapping event does not cause many messages.
ALERT_HOLD_OFF_SECONDS = 60.0


class AlertSeverity(StrEnum):
    CRITICAL = "critical"
    WARNING = "warning"


class AlertKind(NamedTuple):
    """`min_duration` is how many seconds the event must be active before it is sent. `summary` may contain {environment}, {value},
    and {server}, {place} or {entry}.
    """

    severity: AlertSeverity
    min_duration: float
    summary: str
    description: str
    runbook: str


ALERT_MASTER_LOST = "SsoMasterLost"
ALERT_SERVER_DOWN = "SsoServerDown"
ALERT_SERVER_DETACHED = "SsoServerDetached"
ALERT_NO_KEYRING = "SsoNoKeyring"
ALERT_AUDIT_UNAVAILABLE = "SsoAuditUnavailable"
ALERT_DATABASE_UNREACHABLE = "SsoDatabaseUnreachable"
ALERT_NO_STANDBY = "SsoNoPromotableStandby"
ALERT_NOT_BACKED_UP = "SsoNotBackedUp"
ALERT_SNAPSHOTS_OVERDUE = "SsoSnapshotsOverdue"
ALERT_VALUES_VANISHED = "SsoValuesVanished"
ALERT_KEY_IDS_DIFFER = "SsoKeyIdsDiffer"
ALERT_ROLLED_BACK = "SsoRolledBack"
ALERT_ROWS_REJECTED = "SsoRowsRejected"
ALERT_CERTIFICATE_EXPIRES = "SsoCertificateExpires"
ALERT_CERTIFICATE_NOT_RENEWED = "SsoCertificateNotRenewed"
ALERT_SECRET_OLD = "SsoSecretOld"  # noqa: S105  the name of an event
ALERT_VALUE_EXPIRES = "SsoValueExpires"
ALERT_MASTER_REPLACED = "SsoMasterReplaced"
ALERT_TAKEOVERS_PAUSED = "SsoTakeoversPaused"
ALERT_TAKEOVERS_STOPPED = "SsoTakeoversStopped"

# The alert SsoTwoMasters has no event here. ssod reads the master from the database, which names only one. Only a monitoring system
# that asks every server can find two masters.
ALERT_KINDS = {
    ALERT_MASTER_LOST: AlertKind(
        AlertSeverity.CRITICAL,
        15,
        "{environment} has no master: encryption stops unless a takeover is due",
        "Servers that have the keyring can still decrypt. Run ssoctl status on any server. It says why, and what to do.",
        "master-lost",
    ),
    ALERT_SERVER_DOWN: AlertKind(
        AlertSeverity.CRITICAL,
        60,
        "the SSO server {server} of {environment} does not answer",
        "If ssod is down, programs on that host cannot encrypt or decrypt. If only the network is down, they can still decrypt.",
        "server-down",
    ),
    ALERT_SERVER_DETACHED: AlertKind(
        AlertSeverity.WARNING,
        120,
        "{server} of {environment} does not reach the master",
        "If it has the keyring, it still decrypts. By default, it refuses to encrypt. Run ssoctl status there.",
        "server-detached",
    ),
    ALERT_NO_KEYRING: AlertKind(
        AlertSeverity.CRITICAL,
        60,
        "{server} of {environment} can decrypt nothing",
        "It has neither the SSO database nor a local copy. Or no master, standby or sealed copy has given it the keyring.",
        "server-detached",
    ),
    ALERT_AUDIT_UNAVAILABLE: AlertKind(
        AlertSeverity.CRITICAL,
        30,
        "{server} of {environment} cannot write its audit log: it refuses to encrypt and decrypt",
        "Its disk is full, read-only or silent. The server does nothing that it cannot audit.",
        "disk-full",
    ),
    ALERT_DATABASE_UNREACHABLE: AlertKind(
        AlertSeverity.CRITICAL,
        60,
        "{server} of {environment} does not reach the SSO database",
        "It still decrypts, and serves from its cache and its local copy. Run ssoctl status there.",
        "database-unreachable",
    ),
    ALERT_NO_STANDBY: AlertKind(
        AlertSeverity.WARNING,
        300,
        "no standby of {environment} could be promoted now",
        "None that answers is fit as master. `ssoctl status` on a standby says why.",
        "no-standby",
    ),
    ALERT_NOT_BACKED_UP: AlertKind(
        AlertSeverity.CRITICAL,
        300,
        "the master secret of {environment} has no verified backup",
        "Nothing is encrypted under it until there is one.",
        "not-backed-up",
    ),
    ALERT_SNAPSHOTS_OVERDUE: AlertKind(
        AlertSeverity.WARNING,
        10,
        "snapshots of {environment} are overdue in {place}",
        "A recovery from that place would lose changes. `ssoctl snapshot status` says since when, and why.",
        "snapshots-overdue",
    ),
    ALERT_VALUES_VANISHED: AlertKind(
        AlertSeverity.CRITICAL,
        10,
        "values have vanished from the SSO database of {environment}",
        "The last snapshot from before is kept. `ssoctl snapshot status` names it, and says what is missing.",
        "values-vanished",
    ),
    ALERT_KEY_IDS_DIFFER: AlertKind(
        AlertSeverity.CRITICAL,
        180,
        "servers of {environment} hold different master secrets",
        "One of them has missed a rotation or a restore.",
        "key-ids-differ",
    ),
    ALERT_ROLLED_BACK: AlertKind(
        AlertSeverity.CRITICAL,
        60,
        "the SSO database or a server of {environment} was rolled back",
        "`ssoctl status` says what is lost. `ssoctl database repair` writes it back.",
        "rolled-back",
    ),
    ALERT_ROWS_REJECTED: AlertKind(
        AlertSeverity.CRITICAL,
        10,
        "{server} of {environment} rejects rows of the SSO database",
        "Somebody may have written to the database to get a secret. Run `ssoctl rights check` on that server.",
        "rows-rejected",
    ),
    ALERT_CERTIFICATE_EXPIRES: AlertKind(
        AlertSeverity.WARNING,
        300,
        "the certificate of {server} of {environment} expires in {value} days",
        "After that, all other servers refuse it.",
        "certificate-expires",
    ),
    ALERT_CERTIFICATE_NOT_RENEWED: AlertKind(
        AlertSeverity.WARNING,
        300,
        "{server} of {environment} reports a certificate that was not renewed",
        "The old certificate is used until it expires. `ssoctl status` on that server says what is wrong.",
        "certificate-not-renewed",
    ),
    ALERT_SECRET_OLD: AlertKind(
        AlertSeverity.WARNING,
        3600,
        "the master secret of {environment} is older than {value} days",
        "Rotate it when it suits you. Everything works meanwhile.",
        "secret-old",
    ),
    ALERT_VALUE_EXPIRES: AlertKind(
        AlertSeverity.WARNING,
        10,
        "{entry} of {environment} expires at {value}",
        "Holdfast still serves an expired value, but its target may refuse it. `ssoctl expiring` lists all that are due.",
        "value-expires",
    ),
    ALERT_MASTER_REPLACED: AlertKind(
        AlertSeverity.WARNING,
        10,
        "{server} of {environment} has taken over from a master that was lost",
        "Find out what happened to the old master. Until it is back as a standby, there is one standby less.",
        "old-master-returns",
    ),
    ALERT_TAKEOVERS_PAUSED: AlertKind(
        AlertSeverity.WARNING,
        900,
        "takeovers of {environment} are paused: a lost master would not be replaced",
        "`ssoctl status` says who paused them, and what for. `ssoctl master resume` ends it.",
        "no-standby",
    ),
    ALERT_TAKEOVERS_STOPPED: AlertKind(
        AlertSeverity.CRITICAL,
        60,
        "{environment} had three masters lost within ten minutes: the next one would not be replaced",
        "Find out why they were lost, then run `ssoctl master resume`.",
        "no-standby",
    ),
}


class AlertThresholds(NamedTuple):
    """`master_lost_after` is in seconds. The others are in days."""

    master_lost_after: float = 15
    certificate_days: int = 21
    secret_days: int = 365

    def min_active_seconds(self, event: str) -> float:
        return self.master_lost_after if event == ALERT_MASTER_LOST else ALERT_KINDS[event].min_duration


# The name of an event, and the server that the event is about. The server is "" for an event of the whole environment.
AlertKey = tuple[str, str]


class AlertCondition(NamedTuple):
    """Whether an event is active now (`is_active`). If a server cannot know this, it makes no finding.

    `active_for` is how many seconds the event has certainly been active. `value` is for the summary, and `detail` is a sentence for
    the description.
    """

    event: str
    subject: str
    is_active: bool
    active_for: float = 0.0
    value: str = ""
    detail: str = ""

    @property
    def key(self) -> AlertKey:
        return self.event, self.subject


class SentAlert(NamedTuple):
    """An event that was sent. `began_at` and `ended_at` are by the database's clock (seconds since 1970). `ended_at` is None while
    the event is active. `value` is the value in its summary.
    """

    event: str
    subject: str
    value: str
    began_at: float
    ended_at: float | None

    @property
    def key(self) -> AlertKey:
        return self.event, self.subject


AlertStartTimes = Mapping[AlertKey, float]


def debounce_alerts(
    since: AlertStartTimes, conditions: Iterable[AlertCondition], now: float, thresholds: AlertThresholds
) -> tuple[AlertStartTimes, tuple[AlertCondition, ...]]:
    """Select the findings that may cause a message now: events that are not active (they may have ended), and events that have been
    active for long enough. Also return when each active event began (monotonic seconds), as `since` for the next call.

    An active event is selected only if it was also active in the previous call. Just after an outage of the database, for example,
    the master seems lost until it confirms its mastership again.
    """
    active_since: dict[AlertKey, float] = {}
    stable = []
    for condition in conditions:
        if not condition.is_active:
            stable.append(condition)
            continue
        started = active_since[condition.key] = min(since.get(condition.key, now), now - condition.active_for)
        if condition.key in since and now - started >= thresholds.min_active_seconds(condition.event):
            stable.append(condition._replace(active_for=0.0))
    return active_since, tuple(stable)


class AlertNotification(NamedTuple):
    """A message to send. If `sent` is None, an event has begun. Otherwise, the event in `sent` has ended, or is repeated."""

    condition: AlertCondition
    sent: SentAlert | None


def due_alert_notifications(stable: Iterable[AlertCondition], sent: Iterable[SentAlert], now: float) -> list[AlertNotification]:
    """The messages that must be sent now. `now` is by the database's clock."""
    known = {each.key: each for each in sent}
    notifications = []
    for condition in stable:
        last = known.get(condition.key)
        is_open = last is not None and last.ended_at is None
        # An end in the future was recorded while the clock was ahead. It must not silence the event until then.
        if condition.is_active and not is_open and (last is None or abs(now - (last.ended_at or 0.0)) >= ALERT_HOLD_OFF_SECONDS):
            notifications.append(AlertNotification(condition, None))
        elif not condition.is_active and is_open:
            notifications.append(AlertNotification(condition, last))
    return notifications


def are_all_alerts_sent(stable: Iterable[AlertCondition], sent: Iterable[SentAlert]) -> bool:
    """Whether nothing is left to send, now or after ALERT_HOLD_OFF_SECONDS."""
    known = {each.key for each in sent if each.ended_at is None}
    return all(condition.is_active == (condition.key in known) for condition in stable)
