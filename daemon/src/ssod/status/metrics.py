"""Creates the Prometheus metrics of this server. Each request reads the present state."""

from collections.abc import Callable, Iterator
from datetime import UTC, datetime

from prometheus_client import CollectorRegistry, Counter, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, InfoMetricFamily
from prometheus_client.exposition import CONTENT_TYPE_PLAIN_0_0_4
from prometheus_client.openmetrics import exposition as openmetrics
from prometheus_client.registry import Collector

from ssod import __version__
from ssod.core.ha.health_messages import days_until_expiry
from ssod.core.ha.takeover import summarize_takeovers
from ssod.errors import SsodError
from ssod.node.state import Node
from ssod.rotation.progress import ROTATION_PHASES, ReEncryptionCounter
from ssod.schemas.local_copy import LocalCopy
from ssod.snapshots.monitor import SnapshotMonitor


class _NodeMetricsCollector(Collector):
    def __init__(self, node: Node, certificate_expires: Callable[[], float]) -> None:
        self._node = node
        self._certificate_expires = certificate_expires

    def collect(self) -> Iterator[GaugeMetricFamily | InfoMetricFamily]:
        node, state = self._node, self._node.state
        now = node.clock.monotonic()
        for name, text, value in (
            ("ssod_attached", "Whether this server reached the master within its last refresh.", node.is_attached),
            ("ssod_can_encrypt", "Whether this server may encrypt now.", node.health.can_encrypt),
            ("ssod_can_decrypt", "Whether this server may decrypt now.", node.health.can_decrypt),
            (
                "ssod_audit_writable",
                "Whether the audit log can be written: without it nothing is done.",
                not node.health.is_audit_down,
            ),
            ("ssod_memory_protected", "Whether keys stay out of swap and core dumps.", node.memory.problem is None),
            ("ssod_may_become_master", "Whether this server may become the master.", node.settings.may_become_master),
            (
                "ssod_fit_as_master",
                "Whether this server is the active master, or could be promoted now.",
                node.mastership == "active" or not node.takeover.problems,
            ),
            (
                "ssod_sealed_copy_current",
                "Whether the sealed copy on this server's disk holds the current secret.",
                node.key_id is not None and node.seal.key_id == node.key_id,
            ),
            ("ssod_master_active", "Whether this server is the active master.", node.mastership == "active"),
            ("ssod_epoch", "Newest epoch that this server has seen.", state.epoch),
            ("ssod_database_reachable", "Whether the SSO database answered last.", state.database_error is None),
            (
                "ssod_database_losses",
                "How many changes the SSO database has lost in a rollback.",
                len(node.view.lost_changes.losses) + len(node.rights.holds),
            ),
            (
                "ssod_secrets_missing",
                "How many master secrets this server lacks.",
                len(node.view.lost_changes.missing_key_ids(node.keyring)),
            ),
            ("ssod_rights_checked", "Always 1: every server checks the signatures of rights.", True),
            ("ssod_rows_rejected", "How many rows of the SSO database this server rejects.", len(node.rights.problems)),
            (
                "ssod_backed_up",
                "Whether the current secret has a verified backup.",
                bool(node.keyring and node.keyring.backed_up),
            ),
            (
                "ssod_certificate_expiry_timestamp_seconds",
                "When this server's certificate expires, or a CA above it that expires earlier.",
                self._certificate_expires(),
            ),
            (
                "ssod_certificate_days_left",
                "Whole days until this server's certificate expires, or a CA above it that expires earlier; negative when it has.",
                days_until_expiry(datetime.fromtimestamp(self._certificate_expires(), UTC), node.clock.now()),
            ),
            (
                "ssod_certificate_expires_soon",
                "Whether this server's certificate is overdue for its renewal.",
                node.health.certificate_warning() is not None,
            ),
            (
                "ssod_certificate_not_renewed",
                "Whether a certificate of your own CA was not renewed: this server's or, on the master, that of PostgreSQL.",
                node.certificate.renewal_problem is not None,
            ),
            (
                "ssod_certificate_revoked",
                "Whether this server was removed: its certificate is refused.",
                node.certificate.removal_message is not None,
            ),
        ):
            yield GaugeMetricFamily(name, text, value=float(value))
        text = "How long the SSO database took for this step the last time, if that was within a minute."
        response = GaugeMetricFamily("ssod_database_response_seconds", text, labels=["step"])
        for step, seconds in node.view.response_times.latest().items():
            response.add_metric([step], seconds)
        yield response
        yield from _takeover_metrics(node)
        if node.keyring is not None:
            yield GaugeMetricFamily(
                "ssod_secret_created_timestamp_seconds",
                "When the current master secret was generated.",
                value=datetime.fromisoformat(node.keyring.current.created_at).timestamp(),
            )
        if node.view.environment is not None and node.view.environment.backup is not None:
            yield GaugeMetricFamily(
                "ssod_backup_verified_timestamp_seconds",
                "When the newest backup of the current secret was verified.",
                value=node.view.environment.backup.verified_at.timestamp(),
            )
        if state.last_seen is not None:
            age = now - state.last_seen.monotonic
            yield GaugeMetricFamily("ssod_last_refresh_age_seconds", "Seconds since the master last answered.", value=age)
        certificate = "Always 1. The label names the CA that expires before this server's certificate; it is empty if none does."
        yield InfoMetricFamily("ssod_certificate", certificate, {"expiring_authority": node.certificate.expiring_ca or ""})
        labels = {"server": state.server, "version": __version__, "key_id": node.key_id or "", "master": state.master or ""}
        yield InfoMetricFamily("ssod", "This server: always 1.", labels)


def _takeover_metrics(node: Node) -> Iterator[GaugeMetricFamily]:
    # Data about takeovers is read regularly only on servers that can become the master. On other servers, it may be days old, so do
    # not show it.
    takeover_state = node.takeover.state if node.settings.may_become_master else None
    takeovers = summarize_takeovers(takeover_state)
    last = takeover_state.takeovers[0] if takeover_state is not None and takeover_state.takeovers else None
    took_over = last is not None and last.server == node.state.server
    for name, text, value in (
        ("ssod_takeover_automatic", "Whether standbys replace a lost master by themselves.", node.settings.promotion.is_automatic),
        ("ssod_takeover_paused", "Whether somebody has paused takeovers.", takeovers.paused),
        ("ssod_takeover_stopped", "Whether there were too many takeovers, so that a person has to look first.", takeovers.stopped),
        ("ssod_takeover_timestamp_seconds", "When a standby last took over; 0 if none did.", last.at if last else 0),
        ("ssod_took_over", "Whether this server was the last one that took over.", took_over),
        ("ssod_takeover_duration_seconds", "For how long no master acted then.", (last.seconds_without_master or 0) if last else 0),
    ):
        yield GaugeMetricFamily(name, text, value=float(value))


class _CryptoOperationsCollector(Collector):
    def __init__(self, values: dict[str, int]) -> None:
        self._values = values

    def collect(self) -> Iterator[CounterMetricFamily]:
        family = CounterMetricFamily("ssod_values", "Values encrypted and decrypted.", labels=["operation"])
        for operation, count in self._values.items():
            family.add_metric([operation], count)
        yield family


class _RotationMetricsCollector(Collector):
    def __init__(self, counter: ReEncryptionCounter) -> None:
        self._counter = counter

    def collect(self) -> Iterator[GaugeMetricFamily | CounterMetricFamily]:
        counter = self._counter
        re_encrypted = "Values that this server has re-encrypted under another master secret."
        yield CounterMetricFamily("ssod_rotation_values_renewed", re_encrypted, value=counter.re_encrypted)
        if counter.phase is not None:
            phase = GaugeMetricFamily("ssod_rotation_phase", "Which step a rotation is in: 1 for that one.", labels=["phase"])
            for each in ROTATION_PHASES:
                phase.add_metric([each], float(each == counter.phase))
            yield phase
        if counter.remaining is not None:
            yield GaugeMetricFamily(
                "ssod_rotation_values_remaining", "Values under a retired master secret.", value=counter.remaining
            )
            damaged = "Values that did not open when this server last went through them, and were left as they were."
            yield GaugeMetricFamily("ssod_rotation_values_damaged", damaged, value=counter.damaged)


class _SnapshotMetricsCollector(Collector):
    def __init__(self, monitor: SnapshotMonitor) -> None:
        self._monitor = monitor

    def collect(self) -> Iterator[GaugeMetricFamily]:
        status = self._monitor.status
        if status is None:
            return
        unsaved, overdue, failing, removal_failing, taken = families = [
            GaugeMetricFamily(name, text, labels=["place"])
            for name, text in (
                ("ssod_snapshot_unsaved_seconds", "Age of the oldest change that this place has not saved; 0 if there is none."),
                ("ssod_snapshot_overdue", "Whether this place has waited too long for a snapshot."),
                ("ssod_snapshot_failing", "Whether the last attempt to save a snapshot in this place has failed."),
                ("ssod_snapshot_removal_failing", "Whether the last attempt to remove old snapshots in this place has failed."),
                ("ssod_snapshot_timestamp_seconds", "When the newest snapshot in this place was taken; 0 if there is none."),
            )
        ]
        for place in status.places:
            unsaved.add_metric([place.name], place.unsaved_seconds or 0)
            overdue.add_metric([place.name], place.overdue)
            failing.add_metric([place.name], place.error is not None)
            removal_failing.add_metric([place.name], place.removal_error is not None)
            taken.add_metric([place.name], datetime.fromisoformat(place.taken_at).timestamp() if place.taken_at else 0)
        yield from families
        vanished = "Whether values have vanished from the SSO database without ssod, and nobody has accepted that."
        yield GaugeMetricFamily("ssod_values_vanished", vanished, value=status.loss is not None)


class _CopyMetricsCollector(Collector):
    def __init__(self, describe: Callable[[], LocalCopy | None]) -> None:
        self._describe = describe

    def collect(self) -> Iterator[GaugeMetricFamily]:
        copy = self._describe()
        if copy is None:
            return
        current_at = datetime.fromisoformat(copy.current_at).timestamp() if copy.current_at else 0
        for name, text, value in (
            ("ssod_offline_ready", "Whether this server would serve after a start without the SSO database.", copy.works),
            (
                "ssod_local_copy_timestamp_seconds",
                "When the local copy was last known to be current; 0 if it never was.",
                current_at,
            ),
            (
                "ssod_local_copy_newer_rows",
                "Lost changes about which nobody has decided.",
                copy.newer_rows,
            ),
        ):
            yield GaugeMetricFamily(name, text, value=float(value))


class _ExpiryMetricsCollector(Collector):
    def __init__(self, counts: Callable[[], dict[int, int] | None]) -> None:
        self._counts = counts

    def collect(self) -> Iterator[GaugeMetricFamily]:
        if (counts := self._counts()) is not None:
            family = GaugeMetricFamily(
                "ssod_values_expiring", "Values that expire within this many days, or have expired.", labels=["days"]
            )
            for days, count in counts.items():
                family.add_metric([str(days)], count)
            yield family


class Metrics:
    def __init__(
        self,
        node: Node,
        certificate_expires: Callable[[], float],
        counter: ReEncryptionCounter,
        snapshots: SnapshotMonitor,
        describe_copy: Callable[[], LocalCopy | None],
        expiring_counts: Callable[[], dict[int, int] | None],
    ) -> None:
        self._registry = CollectorRegistry()
        self._registry.register(_NodeMetricsCollector(node, certificate_expires))
        self._registry.register(_RotationMetricsCollector(counter))
        self._registry.register(_SnapshotMetricsCollector(snapshots))
        self._registry.register(_CopyMetricsCollector(describe_copy))
        self._registry.register(_ExpiryMetricsCollector(expiring_counts))
        # Use plain numbers, because only one thread counts. A Counter has a lock, and takes ten times as long.
        self._values = {"encrypt": 0, "decrypt": 0}
        self._registry.register(_CryptoOperationsCollector(self._values))
        self._refusals = Counter("ssod_refusals", "Requests refused, by problem.", ["problem"], registry=self._registry)
        self._events_delivered = Counter(
            "ssod_events_told", "Events delivered to the webhook or the program.", registry=self._registry
        )
        self._events_failed = Counter("ssod_events_failed", "Failed attempts to deliver an event.", registry=self._registry)

    def count_crypto_operations(self, operation: str, values: int) -> None:
        self._values[operation] += values

    def count_refusal(self, error: SsodError) -> None:
        self._refusals.labels(error.problem).inc()

    def count_event_delivery(self, delivered: bool) -> None:
        (self._events_delivered if delivered else self._events_failed).inc()

    def render(self, accept_header: str) -> tuple[bytes, str]:
        """The metrics as text, and their content type. `accept_header` is the `Accept` header of the request."""
        if prefers_openmetrics(accept_header):
            content: bytes = openmetrics.generate_latest(self._registry)  # type: ignore[no-untyped-call]
            return content, openmetrics.CONTENT_TYPE_LATEST
        return generate_latest(self._registry), CONTENT_TYPE_PLAIN_0_0_4


def prefers_openmetrics(accept_header: str) -> bool:
    """Whether the client wants the format OpenMetrics 1.0.0. Otherwise, it gets Prometheus' text format."""
    weights = {"application/openmetrics-text": 0.0, "text/plain": 0.0}
    for each in accept_header.lower().split(","):
        kind, *rest = (part.strip() for part in each.split(";"))
        parameters = dict(part.replace('"', "").split("=", 1) for part in rest if "=" in part)
        if kind in weights and (kind == "text/plain" or parameters.get("version", "1.0.0") == "1.0.0"):
            weights[kind] = max(weights[kind], _parse_accept_quality(parameters.get("q", "1")))
    return weights["application/openmetrics-text"] > 0 and weights["application/openmetrics-text"] >= weights["text/plain"]


def _parse_accept_quality(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        return 0.0
