"""Checks regularly for events, such as a lost master, and sends messages about them to the configured webhook and program."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from ssod.alerts import exec_sink
from ssod.alerts.delivery import Courier
from ssod.alerts.repository import EventRepository
from ssod.alerts.service import Events
from ssod.alerts.webhook_sink import Webhook
from ssod.common.executor import Offload, disk_silent
from ssod.config import EventsConfig, TlsConfig
from ssod.core.alerts.alertmanager import Occurrence, Origin, message
from ssod.core.alerts.kinds import Thresholds
from ssod.db.environment import Database
from ssod.node.sync import Membership
from ssod.system import log

# Seconds between two checks for events. By default, an event must last for at least three checks before it is sent.
PAUSE = 5.0


class Hook:
    """Does nothing if no receiver is configured."""

    def __init__(
        self,
        config: EventsConfig,
        tls: TlsConfig,
        address: str,
        membership: Membership,
        database: Database,
        looks: Offload,
        count: Callable[[bool], None],
    ) -> None:
        self._origin = Origin(config.environment, address, config.runbooks)
        self._couriers: list[Courier] = []
        if config.webhook is not None:
            webhook = Webhook(config.webhook, config.webhook_ca, (tls.certificate, tls.key))
            self._couriers.append(Courier("webhook", webhook, count))
        if config.program is not None:
            self._programs = Offload(1, exec_sink.SECONDS + 5, disk_silent)
            self._program = exec_sink.Program(config.program)
            self._couriers.append(Courier(config.program, self._start, count))
            unsafe = exec_sink.problem(config.program)
            if unsafe is not None:
                log.error("the program for events will not be started", why=unsafe)
        thresholds = Thresholds(config.master_lost_after, config.certificate_days, config.secret_days)
        self._events = Events(membership, EventRepository(database), looks, thresholds, self._send)

    def loops(self) -> list[Callable[[], Awaitable[None]]]:
        return [self._look, *(courier.once for courier in self._couriers)] if self._couriers else []

    async def _look(self) -> None:
        await self._events.look()
        await asyncio.sleep(PAUSE)

    async def _start(self, body: bytes) -> None:
        await self._programs(self._program, body)

    def _send(self, occurrence: Occurrence) -> None:
        body = message(occurrence, self._origin)
        for courier in self._couriers:
            courier.take(occurrence.event, body)
