"""Checks regularly for events, such as a lost master, and sends messages about them to the configured webhook and program."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from ssod.alerts import exec_sink
from ssod.alerts.delivery import DeliveryQueue
from ssod.alerts.repository import AlertRepository
from ssod.alerts.service import AlertService
from ssod.alerts.webhook_sink import WebhookSink
from ssod.common.executor import BlockingExecutor, disk_timeout_error
from ssod.config import EventsConfig, TlsConfig
from ssod.core.alerts.alertmanager import AlertEvent, AlertSource, encode_message
from ssod.core.alerts.kinds import Thresholds
from ssod.db.environment import Database
from ssod.node.state import Node
from ssod.system import log

# Seconds between two checks for events. By default, an event must last for at least three checks before it is sent.
CHECK_INTERVAL = 5.0


class AlertMonitor:
    """Does nothing if no receiver is configured."""

    def __init__(
        self,
        config: EventsConfig,
        tls: TlsConfig,
        address: str,
        node: Node,
        database: Database,
        executor: BlockingExecutor,
        count: Callable[[bool], None],
    ) -> None:
        self._origin = AlertSource(config.environment, address, config.runbooks)
        self._queues: list[DeliveryQueue] = []
        if config.webhook is not None:
            webhook = WebhookSink(config.webhook, config.webhook_ca, (tls.certificate, tls.key))
            self._queues.append(DeliveryQueue("webhook", webhook, count))
        if config.program is not None:
            self._program_executor = BlockingExecutor(1, exec_sink.TIMEOUT + 5, disk_timeout_error)
            self._program = exec_sink.ExecSink(config.program)
            self._queues.append(DeliveryQueue(config.program, self._run_program, count))
            unsafe = exec_sink.find_unsafe_reason(config.program)
            if unsafe is not None:
                log.error("the program for events will not be started", why=unsafe)
        thresholds = Thresholds(config.master_lost_after, config.certificate_days, config.secret_days)
        self._alerts = AlertService(node, AlertRepository(database), executor, thresholds, self._send)

    def loops(self) -> list[Callable[[], Awaitable[None]]]:
        return [self._check, *(queue.deliver_next for queue in self._queues)] if self._queues else []

    async def _check(self) -> None:
        await self._alerts.check()
        await asyncio.sleep(CHECK_INTERVAL)

    async def _run_program(self, body: bytes) -> None:
        await self._program_executor(self._program, body)

    def _send(self, occurrence: AlertEvent) -> None:
        body = encode_message(occurrence, self._origin)
        for queue in self._queues:
            queue.put(occurrence.event, body)
