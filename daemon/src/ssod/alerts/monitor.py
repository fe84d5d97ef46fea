"""Checks regularly for events, such as a lost master, and sends messages about them to the configured webhook and program."""

from collections.abc import Callable, Iterator
from functools import partial

from ssod.alerts import exec_sink
from ssod.alerts.delivery import AlertDeliveryQueue, AlertKey
from ssod.alerts.expiry_notifier import ExpiryNotifier
from ssod.alerts.repository import AlertRepository
from ssod.alerts.service import AlertService
from ssod.alerts.webhook_sink import WebhookSink
from ssod.common.executor import BlockingExecutor, disk_timeout_error
from ssod.config import Config
from ssod.core.alerts.alertmanager import AlertEvent, AlertSource, encode_alertmanager_message
from ssod.core.alerts.conditions import SnapshotAlertFacts
from ssod.core.alerts.kinds import AlertThresholds
from ssod.db.database import Database
from ssod.expiring.service import CHECK_INTERVAL, ExpiringService
from ssod.node.state import Node
from ssod.system import log
from ssod.system.tasks import BackgroundLoop, repeat_every, repeat_forever, spawn_background_task

# Seconds between two checks for events. By default, an event must last for at least three checks before it is sent.
ALERT_CHECK_INTERVAL = 5.0


class AlertMonitor:
    """Implements `AlertReceivers`. Does nothing if no receiver is configured."""

    def __init__(  # noqa: PLR0913  the last three are the sources and the counter of events
        self,
        config: Config,
        node: Node,
        database: Database,
        executor: BlockingExecutor,
        count: Callable[[bool], None],
        snapshots: Callable[[], SnapshotAlertFacts],
        expiring: ExpiringService,
    ) -> None:
        events = config.events
        self._source = AlertSource(events.environment, config.server.address, events.runbooks)
        self._count = count
        self._queues: list[AlertDeliveryQueue] = []
        if events.webhook is not None:
            webhook = WebhookSink(events.webhook, events.webhook_ca, (config.tls.certificate, config.tls.key))
            self._queues.append(AlertDeliveryQueue("webhook", webhook, self._note_attempt))
        if events.program is not None:
            program_executor = BlockingExecutor(1, exec_sink.ALERT_PROGRAM_TIMEOUT + 5, disk_timeout_error)
            self._queues.append(
                AlertDeliveryQueue(
                    events.program, partial(program_executor, exec_sink.AlertProgramSink(events.program)), self._note_attempt
                )
            )
            unsafe = exec_sink.find_unsafe_program_reason(events.program)
            if unsafe is not None:
                log.error("the program for events will not be started", why=unsafe)
        thresholds = AlertThresholds(events.master_lost_after, events.certificate_days, events.secret_days)
        self._alerts = AlertService(node, AlertRepository(database), executor, thresholds, self, snapshots)
        self._expiry = ExpiryNotifier(expiring, AlertRepository(database), executor, self._alerts.outbox)

    def background_loops(self) -> Iterator[BackgroundLoop]:
        if self._queues:
            yield repeat_every(ALERT_CHECK_INTERVAL, self._alerts.check_and_notify)
            yield repeat_every(ALERT_CHECK_INTERVAL, self._alerts.outbox.sync)
            yield repeat_every(CHECK_INTERVAL, self._expiry.check_and_notify)
        yield from (repeat_forever(queue.deliver_all) for queue in self._queues)

    def _note_attempt(self, is_delivered: bool) -> None:
        self._count(is_delivered)
        if is_delivered:
            spawn_background_task(self._alerts.outbox.sync())

    def send(self, event: AlertEvent) -> None:
        body = encode_alertmanager_message(event, self._source)
        for queue in self._queues:
            queue.put((event.event, event.subject), body)

    def is_pending(self, key: AlertKey) -> bool:
        return any(key in queue for queue in self._queues)

    def cancel(self, key: AlertKey) -> None:
        for queue in self._queues:
            queue.discard(key)
